package leaders

import (
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file answers questions about the faults of a history: which fault cost a leader the lead, and
// whether a node was dead, paused or cut off during an operation. A fault "takes out" a node if it
// kills it, pauses it or cuts it off from the cluster.
//
// Faults and operations have both times and positions. A position is the index of an event in the
// history, and is known even if the history has no times.
//
//	               positions              times
//	a fault        Start to Stop          From to To
//	an operation   Invoked to Completed   Call to Return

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
		f := &faults[i]
		mayHaveActed := f.Overlaps(from, to) && f.Acted() && f.MayHit(n.name)
		if mayHaveActed && matches(f) {
			return f
		}
	}
	return nil
}

// findCauseOfTakeover returns the fault that cost a replaced leader the lead, or nil if no fault can
// have done so.
func (all faultList) findCauseOfTakeover(t *Term) *recorded.Fault {
	takeover := t.ReplacedBy.Began
	// The fault must have been in force between the start of the term and the takeover. It must also
	// have lasted until election.since, the earliest time at which the election may have begun.
	election := window{from: t.Began.Position, to: takeover.Position, since: takeover.Earliest - verdicts.LongestElection, until: takeover.Latest}
	return mostDisruptiveFault(all.around(election.from, election.to), t.Node, election, func(f *recorded.Fault) bool {
		return f.MayHit(t.Node) && f.Overlaps(election.from, election.to) && f.To >= election.since
	})
}

// findKillAt returns the kill that had left a node dead at a position, or nil. A node that is being
// shut down is alive until it exits, so a kill counts from DeadFrom and not from Start.
func (all faultList) findKillAt(n *node, position int32) *recorded.Fault {
	return all.findFirst(n, position, position, func(f *recorded.Fault) bool {
		return f.Kills() && f.Hits(n.name) && f.DeadFrom() <= position
	})
}

// mayCutOffSuccessorAt reports whether a fault that may be a partition had the successor of a replaced term among its
// targets, but not the old leader, from before the takeover until a position.
func (all faultList) mayCutOffSuccessorAt(t *Term, position int32) bool {
	successor := t.ReplacedBy
	separates := func(f *recorded.Fault) bool {
		mayBePartition := (f.Traits == 0 || f.Traits.Any(histories.Cuts)) && !f.Leaked
		hitsOnlySuccessor := f.Hits(successor.Node) && !f.Hits(t.Node)
		return mayBePartition && hitsOnlySuccessor && f.Start < successor.Began.Position
	}
	return all.findFirst(successor.node, position, position, separates) != nil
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
		// The request may have reached the node until the injection of the fault was complete.
		wasSentBefore := op.Invoked < f.Start || op.Call < f.From+f.Beginning
		wasUnderWay := wasSentBefore && f.DeadFrom() < op.Completed
		return wasUnderWay && f.Hits(n.name) && stopsProcess(f)
	})
}

// waitedOutPause reports whether an operation was answered by a leader that had just woken from a
// pause:
//
//	n1 leads, and is paused
//	n2 takes over
//	a read is sent to n1, and waits
//	the pause ends, and n1 answers
//
// A paused node cannot give up its role, so n1 wakes up as leader. The result is false if another
// fault was already acting on n1 when the pause began, since that fault may have made n1 step down.
func (all faultList) waitedOutPause(t *Term, op *histories.Operation) bool {
	f := t.Fault
	if !t.LostToFault() || !f.Traits.Any(histories.Pauses) {
		return false
	}
	if f.Stop == histories.Open || op.Invoked > f.Stop { // the pause never ended, or was over already
		return false
	}
	woke := healingFrom(f)
	// The response must have come when the pause ended, or later. But the end of the pause may be
	// recorded up to verdicts.Reaction too late. So a response just before the recorded end counts
	// too, if it was slow. A quick response did not wait for the node, and so came from the client's
	// cache.
	isSlowAndNearEnd := op.Return > woke-verdicts.Reaction && op.Return > op.Call+verdicts.Reaction
	cameAtEnd := op.Completed > f.Stop || op.Return > woke || isSlowAndNearEnd
	hitsNode := func(other *recorded.Fault) bool { return other.Hits(t.Node) }
	wasSentBeforeWaking := op.Call <= woke
	return wasSentBeforeWaking && cameAtEnd && all.findFirst(t.node, f.Start, f.Start, hitsNode) == nil
}

// succeededWithoutTargets reports whether a write succeeded without the help of a fault's targets.
// That is so if the fault had taken them out for the whole duration of the write, and the write went
// to another node. The targets cannot have committed such a write.
func (x *indexedHistory) succeededWithoutTargets(f *recorded.Fault, write *histories.Operation) bool {
	isBetweenEvents := write.Invoked > f.Start && write.Completed < f.Stop
	// Injecting and healing take time, in which the targets may still, or again, take part.
	isInForce := isBetweenEvents && (!x.hasTimes || wasFeltThroughout(f, write))
	return isInForce && takesOut(f) && !f.Hits(x.nodeName(write))
}

// wasFeltThroughout reports whether a fault had its full effect from the call of an operation to its return.
func wasFeltThroughout(f *recorded.Fault, op *histories.Operation) bool {
	return op.Call > feltAt(f) && op.Return < healingFrom(f)
}

// takesOut reports whether a fault really killed, paused or cut off its targets. A fault that did
// nothing (not Acted) does not count, and nor does a partition that let traffic through (Leaked).
// Verb is the word for the fault in reports, and is empty for all other kinds of faults.
func takesOut(f *recorded.Fault) bool { return f.Acted() && !f.Leaked && f.Verb() != "" }

// stopsProcess reports whether a fault kills or pauses its targets.
func stopsProcess(f *recorded.Fault) bool { return f.Kills() || f.Traits.Any(histories.Pauses) }

// feltAt returns the time from which a fault surely affected its targets. It allows for the duration
// of the injection (Beginning), and for a short delay after that.
func feltAt(f *recorded.Fault) int64 { return f.From + f.Beginning + verdicts.Reaction }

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
	lostToPartition := t.LostToFault() && t.Fault.Traits.Any(histories.Cuts)
	return lostToPartition && !t.Fault.Leaked && !t.Fault.Hits(t.ReplacedBy.Node)
}

// wasCutOffAt reports whether the partition that ended the term was in force when an operation
// returned.
func (t *Term) wasCutOffAt(op *histories.Operation) bool {
	if !t.wasTakenOut() || !t.wasCutOff() {
		return false
	}
	return t.Fault.Overlaps(op.Completed, op.Completed) && op.Return <= healingFrom(t.Fault)
}
