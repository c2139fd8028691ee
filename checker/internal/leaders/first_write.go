package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// An overlap begins with the first write under any later leader. That is the first write which another node
// acknowledges after the takeover, unless that node acts on an even older term:
//
//	a leads
//	b leads
//	c leads
//	write 1 at a    under no later leader
//	write 2 at c    the overlaps of both a and b begin
//
// A write of unknown outcome counts from the first read that returns it.

// provenWrite is an operation that shows a write, and the proof of what is said about it.
type provenWrite struct {
	*histories.Operation
	proof Assumptions
}

// firstWrites returns the first write that is known to be under a later leader, and then each later one that needs
// fewer assumptions.
func (a *Account) firstWrites(t *Term) (found []provenWrite) {
	if t.ReplacedBy == nil {
		return nil
	}
	l := t.node.of
	from := t.ReplacedBy.Began.Position
	if t.likelyFirstWrite != nil {
		from = min(from, t.likelyFirstWrite.Completed-1)
	}
	until := t.nextOfNode.recordedAt()
	best := unproven
	for _, write := range l.acksBetween(from, until) {
		if proof := a.isUnderLaterLeader(t, write); a.isBetter(proof, best) {
			best = proof
			found = append(found, provenWrite{write, proof})
		}
		if a.toName(best) == fact || (a.accepts(best) && write.Completed > t.ReplacedBy.nextOfKey.recordedAt()) {
			break
		}
	}
	if len(found) > 0 {
		until = found[0].Completed
	}
	for _, write := range sentBetween(l.unacknowledged, t.Began.Position, until) {
		proof := a.wasSentToLaterLeader(t, write)
		if !a.accepts(proof) {
			continue
		}
		if read := a.values.ShownBy(write); read != nil && read.Completed < until && a.WasReplaced(t, read) {
			until = read.Completed
			found = slices.Insert(found, 0, provenWrite{read, proof | a.done(&t.replaced, a.returned(read))})
		}
	}
	return found
}

// wasSentToLaterLeader proves that a write of unknown outcome went to a leader after a term, or to a follower of
// such a leader.
func (a *Account) wasSentToLaterLeader(t *Term, write *histories.Operation) Assumptions {
	n := t.node.of.nodes[a.nodeOf(write)]
	own := n.tenureAt(write.Invoked)
	switch {
	case n == t.ReplacedBy.node && !a.sent(write).before(t.ReplacedBy.likelyEarliest):
		return fact
	case n == t.node || !a.termOfWrite(n.of, write).isAfter(t):
		return unproven
	case own == nil || own.term.isAfter(t):
		return fact
	}
	return a.done(&own.gaveUp, a.sent(write))
}

// firstWrite returns the first of the firstWrites, or nil.
func firstWrite(writes []provenWrite) *histories.Operation {
	if len(writes) == 0 {
		return nil
	}
	return writes[0].Operation
}

// isUnderLaterLeader proves that an acknowledged write came after a term.
func (a *Account) isUnderLaterLeader(t *Term, write *histories.Operation) Assumptions {
	n := t.node.of.nodes[a.nodeOf(write)]
	replaced := a.done(&t.replaced, a.returned(write))
	switch {
	case n == t.node || !a.accepts(replaced):
		return unproven
	case a.isSystemsOwn(write):
		return replaced
	case write.Node == 0:
		return provenIf(!a.showsNext(t, write) || a.showsNext(t.ReplacedBy, write), replaced|rightfulWrites)
	case lastOf(recordedBy(n.terms, write.Invoked)).isAfter(t):
		return replaced
	}
	own := n.tenureAt(write.Invoked)
	b := a.blameNode(n, write)
	if b.IsCleared() {
		return replaced | b.Assumes
	}
	return provenIf(b.Deposed == nil && (!own.isReplaced() || !a.seemsToLead(own, write)), replaced|rightfulWrites)
}

// showsNext reports whether the node of a term returned a write when it next read that key, without having resigned.
func (a *Account) showsNext(t *Term, write *histories.Operation) bool {
	for _, op := range t.operationsAfter(write.Completed) {
		for read := range written.Accesses(a.h, op) {
			for change := range written.Accesses(a.h, write) {
				if op.Outcome == histories.Happened && !read.Changes() && read.Key == change.Key {
					return a.values.Source(op, read) == write && !a.hadResigned(t.node, op)
				}
			}
		}
	}
	return false
}

// possibleWrite returns the first write that the facts allow to be under a later leader, or nil.
func (a *Account) possibleWrite(t *Term) *histories.Operation {
	return a.firstWriteElsewhere(t.node, t, t.rightfulUntil)
}

// likelyWrite is like possibleWrite if takeovers leave traces.
func (a *Account) likelyWrite(t *Term) provenWrite {
	possible := a.possibleWrite(t)
	isDated := t.isComplete && t.ReplacedBy != nil && t.ReplacedBy.dated
	if isDated || !a.accepts(allTakeovers) {
		return provenWrite{possible, fact}
	}
	if likely := cmp.Or(t.likelyFirstWrite, a.firstWriteElsewhere(t.node, t, lastBound(&t.replaced))); likely != possible {
		return provenWrite{likely, allTakeovers}
	}
	return provenWrite{possible, fact}
}

// firstWriteElsewhere returns the first write that another node than n may have acknowledged after an instant,
// unless that node surely acted on an older term than t. t may be nil.
func (a *Account) firstWriteElsewhere(n *node, t *Term, after instant) *histories.Operation {
	l := n.of
	for _, write := range l.acks[sort.Search(len(l.acks), func(i int) bool { return after.before(a.returned(l.acks[i])) }):] {
		if write.Node != 0 && a.nodeOf(write) == n.name {
			continue
		}
		if b := a.blameNode(l.nodes[a.nodeOf(write)], write); b.Deposed == nil || b.Deposed.isAfter(t) || b.Assumes != fact {
			return write
		}
	}
	return nil
}
