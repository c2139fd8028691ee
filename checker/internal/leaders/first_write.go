package leaders

import (
	"cmp"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds when the overlap of a replaced leader begins. The overlap is the time for which that
// leader goes on answering although its answers can be stale. They can be stale as soon as any later
// leader has committed a write. We say that such a write is "under" the later leader:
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
// So there are three answers:
//
//   - possibleWrite returns write 1. No fact rules out that n2 already led at 1 s.
//   - likelyWrite returns write 2. It assumes that a takeover leaves a trace in the history, such as a
//     fault, and there was none before 2 s.
//   - provenWrites, in first_write_proven.go, has the writes that can be shown to be under a later
//     leader, such as write 3.
//
// An earlier start makes a longer overlap. So to show that an overlap exceeds a limit, measure from a
// proven write. To show that it stays within a limit, measure from the possible or the likely write.

// firstWriteFinder finds the first write after a Term, which is one leader's time from its recorded
// takeover to the next takeover.
type firstWriteFinder struct {
	*indexedHistory
	blamer     *Blamer
	takeovers  *takeoverTable
	prover     prover
	firstReads *FirstReadIndex
}

// provenWrite is a write under a later leader, together with the assumptions that this claim needs.
// Operation is the acknowledged write or its first read. The field proof has the assumptions, and is the
// constant NoAssumptions if there are none.
type provenWrite struct {
	*histories.Operation
	proof verdicts.Assumptions
}

// possibleWrite returns the first write that the facts allow to be under a later leader than t, or nil.
// It searches from rightfulUntil, the last instant at which t had certainly not been replaced.
func (f *firstWriteFinder) possibleWrite(t *Term) *histories.Operation {
	return f.firstWriteElsewhere(t.node, t, f.takeovers.boundsOf(t).rightfulUntil)
}

// likelyWrite returns the first write that may be under a later leader than t, assuming that no
// node took over without a trace (all-takeovers). Without that assumption, any write through a
// follower might be the first write of a leader that nobody recorded.
//
// If the result is the same as possibleWrite's, it needs no assumption, and its proof is NoAssumptions. The
// result's Operation is nil if there is no such write.
func (f *firstWriteFinder) likelyWrite(t *Term) provenWrite {
	possible := f.possibleWrite(t)
	// The assumption is not needed if the facts already date the takeover. They do if no term can be
	// missing after t, and the event that records the successor also gives the earliest time of the
	// takeover (isDated). And the assumption must not be used if the history contradicts it.
	isBoundedByFacts := f.blamer.gaps.coverageOf(t).isComplete && t.ReplacedBy != nil && t.ReplacedBy.isDated
	if isBoundedByFacts || !f.prover.accepts(verdicts.AssumeAllTakeovers) {
		return provenWrite{possible, verdicts.NoAssumptions}
	}
	bounds := f.takeovers.boundsOf(t)
	from := bounds.replaced.lastNotYet() // up to here, the assumption shows that t was not replaced
	// Use the write that the takeover's bounds already name, or else search from that instant on. Then
	// check whether a read returned a write of a later leader even earlier.
	likely := cmp.Or(bounds.likelyFirstWrite, f.firstWriteElsewhere(t.node, t, from))
	likely = cmp.Or(f.firstReadElsewhere(t.node, t, from, likely), likely)
	if likely != possible {
		return provenWrite{likely, verdicts.AssumeAllTakeovers}
	}
	return provenWrite{possible, verdicts.NoAssumptions}
}

// firstWriteElsewhere returns the first acknowledgement or first read after an instant that may show a
// write under a later leader than the node n, or nil. t is the term of n, or nil for the time before
// its first term.
func (f *firstWriteFinder) firstWriteElsewhere(n *node, t *Term, after instant) (first *histories.Operation) {
	// Find the first acknowledgement that fits. A first read wins if it completed earlier.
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

// mayBeUnderLaterLeader reports whether a later leader may have committed a write. n is the old leader,
// and t is its term. Only three things rule that out:
//
//   - The write was sent to n itself.
//   - The write was acknowledged in the epoch of t, or in a lower one.
//   - The write's node served it as a deposed leader, whose term was no later than t. This must be a
//     fact that needs no assumptions.
func (f *firstWriteFinder) mayBeUnderLaterLeader(n *node, t *Term, write *histories.Operation) bool {
	if (write.Node != 0 && f.nodeName(write) == n.name) || f.isAnsweredUpTo(t, write) {
		return false
	}
	blame := f.blamer.blameOperation(f.nodeIn(n.leadership, write), write)
	return blame.Deposed == nil || blame.Deposed.isAfter(t) || blame.Assumes != verdicts.NoAssumptions
}
