package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// LastRead is the last read of a key by one observer, which is a node on a path, or else a client. The read is stale.
type LastRead struct {
	Key  written.Key
	Read *histories.Operation
	// Missed is the first operation that showed a newer state. A replica that is steadily a little behind keeps moving,
	// so its Missed is recent.
	Missed *histories.Operation
	// IsGuess is set if the value does not show that the read is stale, but only a search or one of the possible orders.
	IsGuess bool
	// IsLastOfPath is set if no other observer read the key later on the same path.
	IsLastOfPath bool
	// IsFreshElsewhere is set if another observer's last read of the key had a state at least as new as Missed.
	IsFreshElsewhere bool
}

// findLongStaleLastReads returns the last reads that had been stale for Input.MaxLag or longer.
func (a *accountant) findLongStaleLastReads() (all []LastRead) {
	ops := a.History.Operations
	if a.MaxLag == 0 || ops[len(ops)-1].Call-ops[0].Call < int64(a.MaxLag) {
		return nil
	}
	for key := written.Key(-len(a.History.Data.StepKeys())); key < written.Key(len(a.History.Keys)); key++ {
		if len(a.Index.Writes(key)) > 0 {
			all = append(all, a.longStaleLastReadsOf(key)...)
		}
	}
	return all
}

func (a *accountant) longStaleLastReadsOf(key written.Key) (found []LastRead) {
	isPathSeen := map[int16]bool{}
	newestShown := int32(-1) // the position up to which some observer's last read lacked nothing
	for _, last := range a.lastReadsOf(key) {
		last.IsLastOfPath = !isPathSeen[last.Read.Path]
		isPathSeen[last.Read.Path] = true
		if last.Missed == nil {
			newestShown = max(newestShown, last.Read.Completed)
			continue
		}
		newestShown = max(newestShown, last.Missed.Completed-1)
		if timeBetween(last.Missed.Return, last.Read.Call) >= int64(a.MaxLag) {
			found = append(found, last)
		}
	}
	for i := range found {
		found[i].IsFreshElsewhere = newestShown >= found[i].Missed.Completed
	}
	return found
}

// lastReadsOf returns the last read of each observer, the latest first. Missed is nil if the read is fresh.
func (a *accountant) lastReadsOf(key written.Key) (all []LastRead) {
	missedBy := func(read *histories.Operation) *histories.Operation { return a.certainlyMissedBy(key, read) }
	isOpaque := a.Kind != written.Sets && a.Kind != written.Counters && a.Index.Register(key) == nil
	switch {
	case isOpaque && a.Orders == nil:
		return a.opaqueReads(key).lastReads()
	case isOpaque:
		missedBy = a.newOrderedReads(key).missedBy
	}
	isSeen := map[order.Observer]bool{}
	for _, read := range slices.Backward(a.Index.Reads(key)) {
		if observer := order.ObserverOf(a.History, read.Operation); !isSeen[observer] {
			isSeen[observer] = true
			all = append(all, LastRead{Key: key, Read: read.Operation, Missed: missedBy(read.Operation), IsGuess: isOpaque})
		}
	}
	return all
}

// lastReads is lastReadsOf for a key whose values only a search can interpret.
func (g *growingReads) lastReads() (all []LastRead) {
	for _, end := range g.endings {
		last := LastRead{Key: g.key, Read: end.last}
		if end.lastStale == end.last {
			last.Missed = written.FirstToComplete(end.missedByResult, g.FoundStale(g.key, end.last))
			last.IsGuess = g.FoundStale(g.key, end.last) == nil
		}
		all = append(all, last)
	}
	slices.SortFunc(all, func(a, b LastRead) int { return int(b.Read.Invoked - a.Read.Invoked) })
	return all
}

// certainlyMissedBy returns the first operation before a read that showed a newer state of a key, or nil.
func (a *accountant) certainlyMissedBy(key written.Key, read *histories.Operation) *histories.Operation {
	missed := written.FirstToComplete(a.missedByValueOf(key, read), a.FoundStale(key, read))
	if a.History.HasRoleAnswers() && a.Timeline.Scopes.NamesLeaders(read) {
		missed = written.FirstToComplete(missed, a.firstPollOfLaterEpoch(key, read))
	}
	if missed == nil || !missed.Precedes(read) {
		return nil
	}
	return missed
}
