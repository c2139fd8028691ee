package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Behind is the last read of a key at a node, if that read was stale and came before the final reads.
type Behind struct {
	Read *histories.Operation
	// LooksStuck is set if the node had been behind for longLag, and no fault explains that.
	LooksStuck bool
}

// findBehind takes the entries that end the reads of their nodes. It leaves out the former leaders on paths
// that only leaders serve, since such a node no longer answers there.
func (a *accountant) findBehind(last []*Entry, isLeaderOnly func() []bool) (all []Behind) {
	lastReads := map[written.Key]map[readPlace]int32{}
	for _, e := range last {
		if lastReads[e.Key] == nil {
			lastReads[e.Key] = lastInvocations(a.Index.Reads(e.Key))
		}
		isReadAgainAt := func(node int16) bool { return lastReads[e.Key][readPlace{e.Read.Path, node}] > e.Read.Invoked }
		// A counter may end with sums that are large enough, but do not count as complete.
		isReadAgain := isReadAgainAt(e.Read.Node) || (isReadAgainAt(anyNode) && isLeaderOnly()[e.Read.Path])
		if e.Read.Invoked < a.final && !isReadAgain {
			all = append(all, Behind{Read: e.Read, LooksStuck: a.faultFreeLag(e, missedByLastRead(e)) >= longLag})
		}
	}
	return all
}

// missedByLastRead is e.Missed, except in a counter, where each short sum may have lacked another addition.
func missedByLastRead(e *Entry) *histories.Operation {
	if g, isGrowing := e.source.(*growingReads); isGrowing && g.Kind == written.Counters {
		return g.missedByValue(written.Entry{Operation: e.Read})
	}
	return e.Missed
}

// faultFreeLag returns the longest time after an operation for which the reader was behind while no fault may
// have held it up.
func (a *accountant) faultFreeLag(e *Entry, after *histories.Operation) int64 {
	since := after.Return
	longest := int64(0)
	for i := 0; i < len(a.faults) && a.faults[i].Start < e.Read.Completed; i++ {
		f := &a.faults[i]
		longest = max(longest, timeBetween(since, min(f.From, e.Read.Call)))
		since = max(since, min(a.endOfEffect(f, e), e.Read.Call))
	}
	return max(longest, timeBetween(since, e.Read.Call))
}

// endOfEffect returns the time up to which a fault may have held up the reader. A node that was killed
// or cut off for good does not hold up the others once they acknowledge writes without it. And a killed
// reader has restarted if it answers.
func (a *accountant) endOfEffect(f *recorded.Fault, e *Entry) int64 {
	if f.Stop < e.Read.Invoked || len(f.Targets) == 0 {
		return f.To
	}
	if f.Hits(a.nodeOf(e.Read)) {
		later := written.InvokedBetween(a.Index.Reads(e.Key), f.DeadFrom(), e.Read.Invoked)
		restarted := slices.IndexFunc(later, func(read written.Entry) bool { return read.Node == e.Read.Node })
		if f.Kills() && restarted >= 0 {
			return later[restarted].Call
		}
		return f.To
	}
	if !f.Kills() && !f.Traits.Any(histories.Cuts|histories.Pauses) {
		return f.To
	}
	recovery := f.To
	for node, name := range a.History.Nodes {
		if acks := a.writers(e.Key).Acks(int16(node), f.Start, histories.Open); len(acks) > 0 && name != "" && !f.Hits(name) {
			recovery = min(recovery, acks[0].Return)
		}
	}
	return recovery
}

// readPlace is a path, and a node or anyNode.
type readPlace struct{ path, node int16 }

const anyNode int16 = -1

// lastInvocations returns the position at which the last of some reads was invoked in each place.
func lastInvocations(reads []written.Entry) map[readPlace]int32 {
	last := map[readPlace]int32{}
	for _, read := range reads {
		last[readPlace{read.Path, read.Node}] = read.Invoked
		last[readPlace{read.Path, anyNode}] = read.Invoked
	}
	return last
}
