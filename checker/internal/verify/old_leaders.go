package verify

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds out what happened to each leader after it was replaced: when that first showed, when the node went down,
// and when it was up to date again. leaders.go compares the node's answers with that.

// UpToDateAnswer cites a read at an old leader that returned a write of a later leader.
type UpToDateAnswer struct{ Read, Write int32 }

// OldLeaders has what happened to each tenure after its term.
type OldLeaders struct {
	*Leaders
	all   []*oldLeader
	stale staleReadTable
}

// oldLeader is what happened to one tenure. Its int32 fields are positions, or Open for what never happened.
type oldLeader struct {
	*tenure
	// firstWrite first showed a write that is surely under a later leader. It may be nil.
	firstWrite *histories.Operation
	// replaced is the takeover, or firstWrite if that came earlier.
	replaced int32
	// wentDown is when the node was killed or refused a request, and upToDate when it returned a later leader's write.
	wentDown, upToDate int32
	// claimedUntil is the time of its last claim, and partition what cut it off at the takeover, or nil.
	claimedUntil int64
	partition    *histories.FaultSpan
}

// Replaced returns the old leaders. NoStaleLeader needs all stale reads, and OverlapsWithin uses the ones it is given.
func (l *Leaders) Replaced(stale []StaleRead, cited []UpToDateAnswer) *OldLeaders {
	o := &OldLeaders{Leaders: l, stale: newStaleReadTable(l.h, stale)}
	citedAt := map[int16][]UpToDateAnswer{} // by the node that answered
	for _, c := range cited {
		if l.hasOperations(c.Read, c.Write) {
			node := l.h.Operations[c.Read].Node
			citedAt[node] = append(citedAt[node], c)
		}
	}
	for _, t := range l.tenures {
		o.all = append(o.all, o.oldLeaderOf(t, citedAt[t.node]))
	}
	return o
}

// oldLeaderOf finds out what happened to a tenure. cited has the citations of reads at its node.
func (l *OldLeaders) oldLeaderOf(t *tenure, cited []UpToDateAnswer) *oldLeader {
	old := &oldLeader{
		tenure:       t,
		firstWrite:   l.firstWriteAfter(t.term),
		replaced:     t.successor.At.Position,
		upToDate:     l.firstUpToDateAnswer(t, cited),
		claimedUntil: t.lastClaim(),
		partition:    t.faultAtTakeover(histories.Cuts),
	}
	if old.firstWrite != nil {
		old.replaced = min(old.replaced, old.firstWrite.Completed)
	}
	old.wentDown = l.firstKillOrRefusal(old)
	return old
}

// firstKillOrRefusal returns the position at which an old leader was killed or refused a request, or histories.Open.
// It needs old.partition.
func (l *Leaders) firstKillOrRefusal(old *oldLeader) int32 {
	position := histories.Open
	// A node that serves after its restart, and then resigns, did not come back as a follower.
	resignsAfterRestart := old.resignation != nil && !old.resignation.Dated && len(old.claims) == 0
	if kill := old.firstKill(); kill != nil && !resignsAfterRestart {
		position = kill.Start
	}
	for i, end := l.sentBetween(old.from, old.until()); i < end && l.h.Operations[i].Invoked < position; i++ {
		op := &l.h.Operations[i]
		isRefusal := op.Node == old.node && op.Outcome == histories.Failed && !op.Declined
		// A node that is cut off may refuse requests, and still take itself for the leader.
		if isRefusal && old.mayBeOverAt(op, l.h) && !old.wasCutOffAt(op) {
			position = min(position, op.Completed)
		}
	}
	return position
}

// firstUpToDateAnswer returns the position at which the first of the citations that fit a tenure was answered, or
// histories.Open.
func (l *OldLeaders) firstUpToDateAnswer(t *tenure, cited []UpToDateAnswer) int32 {
	position := histories.Open
	for _, c := range cited {
		if completed := l.h.Operations[c.Read].Completed; completed < position && l.returnsLaterWrite(t, c) {
			position = completed
		}
	}
	return position
}

// returnsLaterWrite reports whether a citation fits a tenure. A stale read has not returned the write that it lacks.
func (l *OldLeaders) returnsLaterWrite(t *tenure, cited UpToDateAnswer) bool {
	read := &l.h.Operations[cited.Read]
	write := &l.h.Operations[cited.Write]
	if write.Node == t.node || !t.mayBeOverAt(read, l.h) || !t.mayBeOverAt(write, l.h) {
		return false
	}
	return l.missedElsewhere(cited.Read) != write && l.mayHaveReturned(read, write) && !l.mayBeOwnDelete(read, write)
}

// mayBeOwnDelete reports whether the node of a read that found nothing had itself deleted the key since another write.
func (l *Leaders) mayBeOwnDelete(read, since *histories.Operation) bool {
	first, end := l.sentBetween(since.Invoked, read.Invoked)
	if read.Result != nilDatum || first >= end {
		return false
	}
	return slices.ContainsFunc(l.h.Operations[first:end], func(op histories.Operation) bool {
		isSameCopy := op.Node == read.Node && op.Key == read.Key
		return isSameCopy && l.h.Functions[op.F] == "delete" && wasAnswered(&op)
	})
}

// wasCutOffAt reports whether the partition at the takeover was in force when an operation returned.
func (old *oldLeader) wasCutOffAt(op *histories.Operation) bool {
	f := old.partition
	return f != nil && f.Start < op.Completed && op.Return < f.To-f.Healing
}

// missedElsewhere returns the operation at another node that makes a read stale, or nil.
func (l *OldLeaders) missedElsewhere(read int32) *histories.Operation {
	missed := l.stale.missedBy(read)
	if missed == none || l.h.Operations[missed].Node == l.h.Operations[read].Node {
		return nil
	}
	return &l.h.Operations[missed]
}

// staleReadTable has 1 + StaleRead.Missed for each stale read, and 0 for other operations. It is nil if no read is stale.
type staleReadTable []int32

func newStaleReadTable(h *histories.History, stale []StaleRead) staleReadTable {
	if len(stale) == 0 {
		return nil
	}
	table := make(staleReadTable, len(h.Operations))
	for _, s := range stale {
		table[s.Read] = 1 + s.Missed
	}
	return table
}

// missedBy returns the operation that makes a read stale, or none.
func (table staleReadTable) missedBy(read int32) int32 {
	if table == nil || table[read] == 0 {
		return none
	}
	return table[read] - 1
}
