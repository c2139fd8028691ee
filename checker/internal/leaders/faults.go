package leaders

import (
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file answers questions about the faults of a history: which fault cost a leader the lead, and
// whether a node was dead, paused or cut off during an operation. A fault "takes out" a node if it
// kills it, pauses it or cuts it off from the cluster.
//
// A position is the index of an event in the history. A fault lasts from the position Start to the
// position Stop, and from the time From to the time To. Stop is histories.Open if its end is not recorded.
// Injecting it takes the duration Beginning, and undoing it the duration Healing. A fault has Acted if it
// did anything at all, and a partition has Leaked if it let some traffic through. Likewise, an operation
// lasts from the position Invoked to Completed, and from the time Call to Return.

// LongestElection is how long an election may take. A fault that was healed this long before a takeover
// may still have caused it.
const LongestElection = int64(time.Second)

// faultList has the faults of a history, in the order in which they began.
type faultList []recorded.Fault

// around narrows the list by binary search. The result has all faults that were in force between two
// positions, and possibly some others.
func (all faultList) around(from, to int32) faultList {
	// Reach is the last Stop among a fault and all earlier ones, so it is sorted.
	faults := all[sort.Search(len(all), func(i int) bool { return all[i].Reach > from }):]
	return faults[:sort.Search(len(faults), func(i int) bool { return faults[i].Start >= to })]
}

// findFirst returns the first matching fault that may have acted on a node between two positions, or
// nil.
func (all faultList) findFirst(n *node, from, to int32, matches func(*recorded.Fault) bool) *recorded.Fault {
	faults := all.around(from, to)
	for i := range faults {
		if f := &faults[i]; f.Overlaps(from, to) && f.Acted() && f.MayHit(n.name) && matches(f) {
			return f
		}
	}
	return nil
}

// findCauseOfTakeover returns the fault that cost a replaced leader the lead, or nil if no fault can
// have done so.
func (all faultList) findCauseOfTakeover(t *Term) *recorded.Fault {
	takeover := t.ReplacedBy.Began
	election := window{from: t.Began.Position, to: takeover.Position, since: takeover.Earliest - LongestElection, until: takeover.Latest}
	return mostDisruptiveFault(all.around(election.from, election.to), t.Node, election, func(f *recorded.Fault) bool {
		return f.MayHit(t.Node) && f.Overlaps(election.from, election.to) && f.To >= election.since
	})
}

// findKillAt returns the kill that had left a node dead at a position, or nil.
func (all faultList) findKillAt(n *node, position int32) *recorded.Fault {
	return all.findFirst(n, position, position, func(f *recorded.Fault) bool {
		return f.Kills() && f.Hits(n.name) && f.DeadFrom() <= position
	})
}

// killsByTarget returns the kills that took effect, by the name of the node that they hit.
func (all faultList) killsByTarget() map[string][]*recorded.Fault {
	kills := map[string][]*recorded.Fault{}
	for i := range all {
		if f := &all[i]; f.Kills() && f.Acted() {
			for _, name := range f.Targets {
				kills[name] = append(kills[name], f)
			}
		}
	}
	return kills
}

// findInterruption returns the pause or kill that hit a node while an operation was under way there, or
// nil. The node may then have served the operation long before the answer arrived.
func (all faultList) findInterruption(n *node, op *histories.Operation) *recorded.Fault {
	return all.findFirst(n, op.Invoked, op.Completed, func(f *recorded.Fault) bool {
		wasSentBefore := op.Invoked < f.Start || op.Call < f.From+f.Beginning
		return wasSentBefore && f.DeadFrom() < op.Completed && f.Hits(n.name) && stopsProcess(f)
	})
}

// waitedOutPause reports whether an operation waited for the end of the pause that ended a term. A
// paused node cannot give up its role, so it wakes up as leader. The result is false if another fault
// was in force when the pause began, since that fault may already have made the node step down.
func (all faultList) waitedOutPause(t *Term, op *histories.Operation) bool {
	f := t.Fault
	if !t.LostToFault() || !f.Traits.Any(histories.Pauses) {
		return false
	}
	if f.Stop == histories.Open || op.Invoked > f.Stop { // the pause never ended, or was over already
		return false
	}
	woke := healingFrom(f)
	// The end of a pause may be recorded a little late, so an answer just before it counts too. But if
	// that answer was quick, it came from the client's cache.
	isSlowAndNearEnd := op.Return > woke-recorded.Reaction && op.Return > op.Call+recorded.Reaction
	cameAtEnd := op.Completed > f.Stop || op.Return > woke || isSlowAndNearEnd
	hitsNode := func(other *recorded.Fault) bool { return other.Hits(t.Node) }
	return op.Call <= woke && cameAtEnd && all.findFirst(t.node, f.Start, f.Start, hitsNode) == nil
}

// succeededWithoutTargets reports whether an acknowledged write ran entirely while a fault had taken
// out other nodes than the write's. Those nodes cannot have committed the write.
func (x *indexedHistory) succeededWithoutTargets(f *recorded.Fault, write *histories.Operation) bool {
	isInForce := write.Invoked > f.Start && write.Completed < f.Stop &&
		(!x.hasTimes || (write.Call > feltAt(f) && write.Return < healingFrom(f)))
	return isInForce && takesOut(f) && !f.Hits(x.nodeName(write))
}

// takesOut reports whether a fault really killed, paused or cut off its targets. Only faults of these
// kinds have a Verb.
func takesOut(f *recorded.Fault) bool { return f.Acted() && !f.Leaked && f.Verb() != "" }

// stopsProcess reports whether a fault kills or pauses its targets.
func stopsProcess(f *recorded.Fault) bool { return f.Kills() || f.Traits.Any(histories.Pauses) }

// feltAt returns the time from which a fault surely affected its targets.
func feltAt(f *recorded.Fault) int64 { return f.From + f.Beginning + recorded.Reaction }

// healingFrom returns when the healing of a fault began. Up to then, the fault was surely in force.
func healingFrom(f *recorded.Fault) int64 { return f.To - f.Healing }

// LostToFault reports whether the term ended after a fault that is known to have hit its node.
func (t *Term) LostToFault() bool { return t.Fault != nil && t.Fault.Hits(t.Node) }

// wasTakenOut reports whether the term ended after its node was killed, paused or cut off. A fault that
// began before the term does not count, even if its end is not recorded, since the node was elected
// in spite of it.
func (t *Term) wasTakenOut() bool {
	return t.LostToFault() && takesOut(t.Fault) && t.Fault.Start > t.Began.Position
}

// CutOffUntilReplaced reports whether a network partition separated the node from its successor until
// the successor took over.
func (t *Term) CutOffUntilReplaced() bool {
	return t.wasCutOff() && t.ReplacedBy.Began.Position < t.Fault.Stop
}

// wasCutOff reports whether the fault that ended the term was a network partition between the node and
// its successor.
func (t *Term) wasCutOff() bool {
	return t.LostToFault() && t.Fault.Traits.Any(histories.Cuts) && !t.Fault.Leaked && !t.Fault.Hits(t.ReplacedBy.Node)
}

// wasCutOffAt reports whether the partition that ended the term was in force when an operation
// returned.
func (t *Term) wasCutOffAt(op *histories.Operation) bool {
	f := t.Fault
	return t.wasTakenOut() && t.wasCutOff() && f.Overlaps(op.Completed, op.Completed) && op.Return <= healingFrom(f)
}
