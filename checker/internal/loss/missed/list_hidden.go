package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A later read of a set usually shows that its node has caught up. It does not if the element was added again:
//
//	add 1; read {} at n2; add 1; read {1} at n2
//
// The first addition may be lost. Likewise, an addition that timed out may make up for one that a counter has lost. This
// file lists the stale reads that a later read would hide.

// findAddedAgain returns, for each acknowledged addition whose element was added again later, where that began.
func findAddedAgain(adds []written.Entry) map[*histories.Operation]int32 {
	again := map[*histories.Operation]int32{}
	firstAck := map[histories.Datum]*histories.Operation{}
	for _, add := range adds {
		first := firstAck[add.Datum]
		if _, isKnown := again[first]; first != nil && !isKnown && first.Precedes(add.Operation) {
			again[first] = add.Invoked
		} else if !isKnown && add.Outcome == histories.Happened {
			firstAck[add.Datum] = written.FirstToComplete(first, add.Operation)
		}
	}
	return again
}

// entriesBeforeAddedAgain returns the entries among the reads of one copy.
func (g *growingReads) entriesBeforeAddedAgain(reads []written.Entry) (entries []Entry) {
	for n := 0; n < len(g.writes) && len(g.addedAgain) > 0; n++ {
		add := g.writes[n]
		again, exists := g.addedAgain[add.Operation]
		if !exists {
			continue
		}
		from := max(0, len(written.InvokedBetween(reads, 0, again))-maxConcurrentOperations)
		for i := from; i+1 < len(reads); i++ {
			read := reads[i].Operation
			next := reads[i+1].Operation
			if next.Completed < again || !add.Precedes(read) {
				continue
			}
			lacksElement := g.certainlyLacks(read, add)
			if lacksElement && !g.certainlyLacks(next, add) {
				entries = append(entries, Entry{Key: g.key, First: read, Read: read, Missed: add.Operation, Lacked: g.writes[n : n+1], Next: next, source: g})
			} else if !lacksElement && read.Invoked > again {
				break
			}
		}
	}
	return entries
}

// showingBeforeAddedAgain returns the reads that had an element before it was added again.
func (g *growingReads) showingBeforeAddedAgain(add written.Entry) []*histories.Operation {
	again := g.addedAgain[add.Operation]
	entries := written.InvokedBetween(g.Index.Reads(g.key), add.Invoked, again)
	reads := xslices.ConvertAll(entries, func(read written.Entry) *histories.Operation { return read.Operation })
	return slices.DeleteFunc(reads, func(read *histories.Operation) bool { return read.Completed > again || g.certainlyLacks(read, add) })
}

// mayBeMadeUp reports whether a read is of a counter, and may include an addition that timed out.
func (a *accountant) mayBeMadeUp(key written.Key, read *histories.Operation) bool {
	hasTimedOut := func(add written.Entry) bool { return add.Outcome == histories.Unknown }
	return a.Kind == written.Counters && slices.ContainsFunc(written.InvokedBetween(a.Index.Writes(key), 0, read.Completed), hasTimedOut)
}

// entriesOfShortSumsAtLeader returns the entries among the reads of one copy of a counter, before its complete read. In
// each, a node that took the writes returned too small a sum.
func (g *growingReads) entriesOfShortSumsAtLeader(reads []written.Entry, complete *histories.Operation) (entries []Entry) {
	if complete == nil || !g.mayBeMadeUp(g.key, complete) {
		return nil
	}
	for _, read := range written.InvokedBetween(reads, 0, complete.Invoked) {
		if e, isAtLeader := g.entryOfShortSumAtLeader(read, complete); isAtLeader {
			entries = append(entries, e)
		}
	}
	return entries
}

// entryOfLastShortSumAtLeader is for a copy of a counter that ends stale. Its node may have lost the lead by then, which
// does not explain an earlier sum. So the last one that it returned as the leader has an entry of its own.
func (g *growingReads) entryOfLastShortSumAtLeader(reads []written.Entry, end ending) []Entry {
	if g.Kind != written.Counters || end.lastStale == nil {
		return nil
	}
	for _, read := range slices.Backward(written.InvokedBetween(reads, end.firstStale.Invoked, histories.Open)) {
		e, isAtLeader := g.entryOfShortSumAtLeader(read, nil)
		if isAtLeader && e.Read == end.lastStale { // which has the entry of the ending
			break
		}
		if isAtLeader {
			return []Entry{e}
		}
	}
	return nil
}

// entryOfShortSumAtLeader returns the entry of a read, if its sum was too small and its node took the writes.
func (g *growingReads) entryOfShortSumAtLeader(read written.Entry, next *histories.Operation) (_ Entry, isAtLeader bool) {
	e := Entry{Key: g.key, First: read.Operation, Read: read.Operation, Missed: g.missedByValue(read), Next: next, source: g}
	last := g.lastAcknowledgedBefore(read.Operation)
	if e.Missed == nil || last == nil {
		return e, false
	}
	e.Lacked = written.InvokedBetween(g.writes, last.Invoked, last.Invoked+1)
	nodes := g.writers(g.key)
	return e, nodes.SuccessionOf(nodes.HolderOf(last), last, read.Operation, e.until()) == leaders.TakesWrites
}
