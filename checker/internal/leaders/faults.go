package leaders

import (
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// LongestElection is how long an election may take. A fault that was healed this long before a takeover may still
// have caused it.
const LongestElection = int64(time.Second)

// faultsAround returns a part of the faults that has all that were in force between two positions.
func (a *Account) faultsAround(from, to int32) []recorded.Fault {
	faults := a.faults[sort.Search(len(a.faults), func(i int) bool { return a.faults[i].Reach > from }):]
	return faults[:sort.Search(len(faults), func(i int) bool { return faults[i].Start >= to })]
}

// firstFault returns the first fault that fits, among those that may have acted on a node between two positions. It
// may return nil.
func (a *Account) firstFault(n *node, from, to int32, fits func(*recorded.Fault) bool) *recorded.Fault {
	faults := a.faultsAround(from, to)
	for i := range faults {
		if f := &faults[i]; f.Overlaps(from, to) && f.Acted() && f.MayHit(n.name) && fits(f) {
			return f
		}
	}
	return nil
}

// faultThatEnded returns the fault that cost a replaced leader the lead, or nil if none can have.
func (a *Account) faultThatEnded(t *Term) *recorded.Fault {
	takeover := t.ReplacedBy.Began
	election := stretch{t.Began.Position, takeover.Position, takeover.Earliest - LongestElection, takeover.Latest}
	return mostFeltFault(a.faultsAround(election.from, election.to), t.Node, election, func(f *recorded.Fault) bool {
		return f.MayHit(t.Node) && f.Overlaps(election.from, election.to) && f.To >= election.since
	})
}

// takesOut reports whether a fault kills, pauses or cuts off its targets.
func takesOut(f *recorded.Fault) bool { return f.Acted() && !f.Leaked && f.Verb() != "" }

func stopsProcess(f *recorded.Fault) bool { return f.Kills() || f.Traits.Any(histories.Pauses) }

// feltAt returns the time from which the targets of a fault surely felt it.
func feltAt(f *recorded.Fault) int64 { return f.From + f.Beginning + recorded.Reaction }

// healingFrom returns the time up to which a fault was surely in force.
func healingFrom(f *recorded.Fault) int64 { return f.To - f.Healing }

// LostToFault reports whether the term ended after a fault had hit its node.
func (t *Term) LostToFault() bool { return t.Fault != nil && t.Fault.Hits(t.Node) }

// wasTakenOut reports whether the term ended after its node was killed, paused or cut off. A fault from before the term
// cannot have done that, even if its end is not recorded.
func (t *Term) wasTakenOut() bool {
	return t.LostToFault() && takesOut(t.Fault) && t.Fault.Start > t.Began.Position
}

// CutOffUntilReplaced reports whether a partition kept the node from its successor until the successor took over.
func (t *Term) CutOffUntilReplaced() bool {
	return t.wasCutOff() && t.ReplacedBy.Began.Position < t.Fault.Stop
}

func (t *Term) wasCutOff() bool {
	return t.LostToFault() && t.Fault.Traits.Any(histories.Cuts) && !t.Fault.Leaked && !t.Fault.Hits(t.ReplacedBy.Node)
}

// wasCutOffAt reports whether the partition that ended the term was in force when an operation returned.
func (t *Term) wasCutOffAt(op *histories.Operation) bool {
	f := t.Fault
	return t.wasTakenOut() && t.wasCutOff() && f.Overlaps(op.Completed, op.Completed) && op.Return <= healingFrom(f)
}

// bypassed reports whether a write succeeded without the targets of a fault that took them out.
func (a *Account) bypassed(f *recorded.Fault, write *histories.Operation) bool {
	isInForce := write.Invoked > f.Start && write.Completed < f.Stop &&
		(!a.timed || (write.Call > feltAt(f) && write.Return < healingFrom(f)))
	return isInForce && takesOut(f) && !f.Hits(a.nodeOf(write))
}

// killAt returns the kill that had left a node dead at a position, or nil.
func (a *Account) killAt(n *node, position int32) *recorded.Fault {
	return a.firstFault(n, position, position, func(f *recorded.Fault) bool {
		return f.Kills() && f.Hits(n.name) && f.DeadFrom() <= position
	})
}

// interruption returns the pause or kill that began while an operation was under way at a node, or nil. The node may
// have served the operation long before its answer arrived.
func (a *Account) interruption(n *node, op *histories.Operation) *recorded.Fault {
	return a.firstFault(n, op.Invoked, op.Completed, func(f *recorded.Fault) bool {
		wasSentBefore := op.Invoked < f.Start || op.Call < f.From+f.Beginning
		return wasSentBefore && f.DeadFrom() < op.Completed && f.Hits(n.name) && stopsProcess(f)
	})
}

// sleptThrough reports whether an operation waited out the pause that ended a term. A paused node cannot give up its
// role, unless another fault has made it do so before.
func (a *Account) sleptThrough(t *Term, op *histories.Operation) bool {
	f := t.Fault
	if !t.LostToFault() || !f.Traits.Any(histories.Pauses) || f.Stop == histories.Open || op.Invoked > f.Stop {
		return false
	}
	woke := healingFrom(f)
	// The end of a pause may be recorded a little late. But a quick answer before it came from the client's cache.
	cameAtEnd := op.Completed > f.Stop || op.Return > min(woke, max(woke-recorded.Reaction, op.Call+recorded.Reaction))
	hitsNode := func(other *recorded.Fault) bool { return other.Hits(t.Node) }
	return op.Call <= woke && cameAtEnd && a.firstFault(t.node, f.Start, f.Start, hitsNode) == nil
}
