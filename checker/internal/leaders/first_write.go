package leaders

import (
	"cmp"
	"sort"

	"github.com/stalemate-io/stalemate/histories"
)

// This file finds when the overlap of a replaced leader begins. The overlap is the time for which
// that leader goes on answering although its answers can be stale. They can be stale as soon as a
// write has succeeded under any later leader:
//
//	n1 leads
//	n2 leads
//	n3 leads
//	write 1 at n1    n1 accepted this as an old leader, so no overlap begins
//	write 2 at n3    the overlaps of both n1 and n2 begin
//
// A write usually counts from its acknowledgement. If a read returns the write earlier, the write
// counts from that read, which is called its first read.
//
// The history often does not show exactly when a takeover happened, and so which write was the
// first:
//
//	1 s    write 1 at n2    n2 may have forwarded this to n1, or may already lead
//	2 s    n1 is cut off
//	3 s    write 2 at n2    n2 has probably taken over
//	4 s    "n2 leads" is recorded
//	5 s    write 3 at n2    n2 has surely taken over
//
// So there are three answers. possibleWrite is the earliest write that the facts allow. likelyWrite
// is the earliest if no node took over without a trace. provenWrites are the writes that can be
// shown to be under a later leader. To show that an overlap exceeds a limit, measure from a proven
// write. To show that it stays within a limit, measure from one of the other two.
// provenWrites is in first_write_proven.go.

// firstWriteFinder finds the first write after a Term, which is one leader's time from its recorded
// takeover to the next takeover.
type firstWriteFinder struct {
	*indexedHistory
	blamer     *Blamer
	takeovers  *takeoverTable
	prover     prover
	firstReads *FirstReadIndex
}

func newFirstWriteFinder(b *Blamer, firstReads *FirstReadIndex) *firstWriteFinder {
	return &firstWriteFinder{b.indexedHistory, b, b.takeovers, b.prover, firstReads}
}

// provenWrite is a write under a later leader. Operation is the acknowledged write or its first
// read. proof has the assumptions that the result needs, and is the constant noAssumptions if it needs none.
type provenWrite struct {
	*histories.Operation
	proof Assumptions
}

// possibleWrite returns the first write that the facts allow to be under a later leader than t, or nil.
func (f *firstWriteFinder) possibleWrite(t *Term) *histories.Operation {
	return f.firstWriteElsewhere(t.node, t, f.takeovers.boundsOf(t).rightfulUntil)
}

// likelyWrite returns the first write that may be under a later leader than t, assuming that no
// node took over without a trace (allTakeovers). Without that assumption, any write through a
// follower might be the first write of a leader that nobody recorded.
//
// If the result is the same as possibleWrite's, it needs no assumption, and its proof is noAssumptions. The
// result's Operation is nil if there is no such write.
func (f *firstWriteFinder) likelyWrite(t *Term) provenWrite {
	possible := f.possibleWrite(t)
	// The assumption adds nothing if no term can be missing, and the successor's event says when the
	// takeover happened at the earliest.
	isBoundedByFacts := f.blamer.gaps.coverageOf(t).isComplete && t.ReplacedBy != nil && t.ReplacedBy.isDated
	if isBoundedByFacts || !f.prover.accepts(allTakeovers) {
		return provenWrite{possible, noAssumptions}
	}
	bounds := f.takeovers.boundsOf(t)
	from := bounds.replaced.lastNotYet() // up to here, the assumption shows that t was not replaced
	likely := cmp.Or(bounds.likelyFirstWrite, f.firstWriteElsewhere(t.node, t, from))
	likely = cmp.Or(f.firstReadElsewhere(t.node, t, from, likely), likely)
	if likely != possible {
		return provenWrite{likely, allTakeovers}
	}
	return provenWrite{possible, noAssumptions}
}

// firstWriteElsewhere returns the first acknowledgement or first read after an instant that may show a
// write under a later leader than the node n, or nil. t is the term of n, or nil for the time before
// its first term.
func (f *firstWriteFinder) firstWriteElsewhere(n *node, t *Term, after instant) (first *histories.Operation) {
	acks := n.leadership.acks
	for _, write := range acks[sort.Search(len(acks), func(i int) bool { return after.before(f.returned(acks[i])) }):] {
		if f.mayBeUnderLaterLeader(n, t, write) {
			first = write
			break
		}
	}
	return cmp.Or(f.firstReadElsewhere(n, t, after, first), first)
}

// firstReadElsewhere is like firstWriteElsewhere, but considers only first reads. If before is not nil,
// they must have completed earlier than it.
func (f *firstWriteFinder) firstReadElsewhere(n *node, t *Term, after instant, before *histories.Operation) *histories.Operation {
	until := histories.Open
	if before != nil {
		until = before.Completed
	}
	for _, first := range f.firstReads.between(n.leadership, after, until) {
		for _, write := range first.Writes {
			if f.mayBeUnderLaterLeader(n, t, asAcknowledgedAt(first.Read, write.Operation)) {
				return first.Read
			}
		}
	}
	return nil
}

// mayBeUnderLaterLeader reports whether a leader later than the term t of the node n may have
// committed a write. Only two things rule that out: the write was sent to n itself, or it is a fact
// that the write's node served it as the deposed leader of t or of an earlier term.
func (f *firstWriteFinder) mayBeUnderLaterLeader(n *node, t *Term, write *histories.Operation) bool {
	if write.Node != 0 && f.nodeName(write) == n.name {
		return false
	}
	blame := f.blamer.blameOperation(f.nodeIn(n.leadership, write), write)
	return blame.Deposed == nil || blame.Deposed.isAfter(t) || blame.Assumes != noAssumptions
}
