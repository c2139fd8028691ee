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
// If a read returns a write before any acknowledgement, the write counts from that read: see sightings.go.

// provenWrite is an operation that shows a write, and the proof of what is said about it.
type provenWrite struct {
	*histories.Operation
	proof Assumptions
}

// firstWrites returns the first write that is known to be under a later leader, and then each later one that needs
// fewer assumptions. The first gives the longest overlap. But if the overlap from a later one breaks the limit too, the
// answer need not name the assumptions of the first.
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
		if proof := a.isUnderLaterLeader(t, write, a.done(&t.replaced, a.returned(write))); a.isBetter(proof, best) {
			best = proof
			found = append(found, provenWrite{write, proof})
		}
		// No proof is better than a fact. And once there is some proof, the search ends with the successor's term.
		if a.toName(best) == fact || (a.accepts(best) && write.Completed > t.ReplacedBy.nextOfKey.recordedAt()) {
			break
		}
	}
	if len(found) > 0 {
		until = found[0].Completed
	}
	if sighted := a.firstSightingUnderLaterLeader(t, until); sighted.Operation != nil {
		found = slices.Insert(found, 0, sighted)
	}
	return found
}

// firstWrite returns the first of the firstWrites, or nil.
func firstWrite(writes []provenWrite) *histories.Operation {
	if len(writes) == 0 {
		return nil
	}
	return writes[0].Operation
}

// isUnderLaterLeader proves that an acknowledged write came after a term. replaced proves that the term was over at the
// acknowledgement.
func (a *Account) isUnderLaterLeader(t *Term, write *histories.Operation, replaced Assumptions) Assumptions {
	n := t.node.of.nodes[a.nodeOf(write)]
	switch {
	case n == t.node || !a.accepts(replaced):
		return unproven
	case a.isSystemsOwn(write):
		return replaced
	case write.Node == 0:
		// The write names no node, so the old leader may have taken it. Each example follows "a leads; b leads; write 2":
		//
		//	read 2 at a                 unproven: only a is seen to have the write
		//	read 2 at a; read 2 at b    rightful-writes
		//	read 1 at a                 rightful-writes
		seemsOldLeaders := a.returnsAtNextRead(t, write) && !a.returnsAtNextRead(t.ReplacedBy, write)
		return provenIf(!seemsOldLeaders, replaced|rightfulWrites)
	case lastOf(recordedBy(n.terms, write.Invoked)).isAfter(t):
		return replaced // the node is a later leader, even if it has been deposed in turn
	}
	// The node had no later term when the write was sent. The write counts unless the node acted on an older term.
	own := n.tenureAt(write.Invoked)
	b := a.blameNode(n, write)
	if b.IsCleared() {
		return replaced | b.Assumes
	}
	seemsDeposed := b.Deposed != nil || (own.isReplaced() && a.seemsToLead(own, write))
	return provenIf(!seemsDeposed, replaced|rightfulWrites)
}

// returnsAtNextRead reports whether the node of a term returned a write at its next read of that key, without having
// resigned.
func (a *Account) returnsAtNextRead(t *Term, write *histories.Operation) bool {
	for _, op := range t.operationsAfter(write.Completed) {
		for read := range written.Accesses(a.h, op) {
			for change := range written.Accesses(a.h, write) {
				if op.Outcome == histories.Happened && !read.Changes() && read.Key == change.Key {
					source := a.values.Source(op, read)
					return source != nil && source.Invoked == write.Invoked && !a.hadResigned(t.node, op)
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

// likelyWrite returns the first write that may be under a later leader if no node took over unnoticed. Without that
// assumption, any write through a follower might be the first of a leader that nobody has recorded.
func (a *Account) likelyWrite(t *Term) provenWrite {
	possible := a.possibleWrite(t)
	isDated := t.isComplete && t.ReplacedBy != nil && t.ReplacedBy.dated
	if isDated || !a.accepts(allTakeovers) {
		return provenWrite{possible, fact}
	}
	from := lastNotYet(&t.replaced)
	likely := cmp.Or(t.likelyFirstWrite, a.firstWriteElsewhere(t.node, t, from))
	likely = cmp.Or(a.firstSightingElsewhere(t.node, t, from, likely), likely)
	if likely != possible {
		return provenWrite{likely, allTakeovers}
	}
	return provenWrite{possible, fact}
}

// firstWriteElsewhere returns the first acknowledgement or read after an instant that may show a write under a later
// leader than the node n in its term t. t may be nil.
func (a *Account) firstWriteElsewhere(n *node, t *Term, after instant) (first *histories.Operation) {
	l := n.of
	for _, write := range l.acks[sort.Search(len(l.acks), func(i int) bool { return after.before(a.returned(l.acks[i])) }):] {
		if a.mayBeUnderLaterLeader(n, t, write) {
			first = write
			break
		}
	}
	return cmp.Or(a.firstSightingElsewhere(n, t, after, first), first)
}

// mayBeUnderLaterLeader is false for a write at the node n itself, and for one at a node that surely acted on an older
// term than t.
func (a *Account) mayBeUnderLaterLeader(n *node, t *Term, write *histories.Operation) bool {
	if write.Node != 0 && a.nodeOf(write) == n.name {
		return false
	}
	b := a.blameNode(n.of.nodes[a.nodeOf(write)], write)
	return b.Deposed == nil || b.Deposed.isAfter(t) || b.Assumes != fact
}
