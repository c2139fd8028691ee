package verify

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds out what happened to each leader after it was replaced: when that first showed, when the node stopped serving,
// and when it was up to date again. leaders.go compares the node's answers with that. For example:
//
//	n1 leads; cut off n1
//	write 2 at n2      the first write under a later leader, so n1 is replaced from here at the latest
//	read 1 at n1       a stale read at a deposed leader
//	read 2 at n1       n1 is up to date, so it is assumed to follow from here on
//
// A term runs from one event "leads" to the next. A tenure is a time in which a node takes itself for the leader, and may
// outlast the node's term (see tenures.go).

// UpToDateAnswer cites a read at an old leader that returned a write of a later leader. The checks supply these, as
// indexes of operations, and the verifier tests each one.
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
	// firstWrite is the first write that is surely under a later leader, or a read of its value if that ended sooner. It may be nil.
	firstWrite *histories.Operation
	// replaced is when the takeover was recorded, or when firstWrite completed if that came earlier.
	replaced int32
	// stoppedServing is when the node was killed or refused a request, and upToDate when it returned a later leader's write.
	stoppedServing, upToDate int32
	// claimedUntil is the time at which the node last said that it leads, or 0.
	claimedUntil int64
	// partition is the fault that kept the node from its successor at the takeover, or nil.
	partition *histories.FaultSpan
}

// Replaced finds out what happened to each tenure, from the stale reads and the up-to-date answers that the checks cite.
// A caller that goes on to NoStaleLeader must pass all stale reads.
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

// oldLeaderOf finds out what happened to a tenure. cited has the up-to-date answers that the checks cite for its node.
func (o *OldLeaders) oldLeaderOf(t *tenure, cited []UpToDateAnswer) *oldLeader {
	old := &oldLeader{
		tenure:       t,
		firstWrite:   o.firstWriteAfter(t.term),
		replaced:     t.successor.At.Position,
		upToDate:     o.firstUpToDateAnswer(t, cited),
		claimedUntil: t.lastClaim(),
		partition:    t.faultAtTakeover(histories.Cuts),
	}
	if old.firstWrite != nil {
		old.replaced = min(old.replaced, old.firstWrite.Completed)
	}
	old.stoppedServing = o.firstKillOrRefusal(t, old.partition)
	return old
}

// firstKillOrRefusal returns the position at which an old leader was killed or refused a request, or histories.Open.
// partition is what cut it off at the takeover, or nil.
func (l *Leaders) firstKillOrRefusal(t *tenure, partition *histories.FaultSpan) int32 {
	position := histories.Open
	// A killed node is assumed to come back as a follower. But take "n1 is killed; n1 resigns", where n1 never claims the
	// lead, and the resignation does not say how late it was recorded. n1 may have come back as leader, and resigned only
	// then. So the kill does not count.
	mayHaveResumed := t.resignation != nil && !t.resignation.Dated && len(t.claims) == 0
	if kill := t.firstKill(); kill != nil && !mayHaveResumed {
		position = kill.Start
	}
	for i, end := l.sentBetween(t.from, t.until()); i < end && l.h.Operations[i].Invoked < position; i++ {
		op := &l.h.Operations[i]
		isRefusal := op.Node == t.node && op.Outcome == histories.Failed && !op.Declined
		// A node that is cut off may refuse requests, and still take itself for the leader.
		if isRefusal && t.mayBeOverAt(op, l.h) && !isInForceAt(partition, op) {
			position = min(position, op.Completed)
		}
	}
	return position
}

// firstUpToDateAnswer returns the position at which the old leader first returned a later leader's write, or
// histories.Open. Citations that do not show that are ignored.
func (o *OldLeaders) firstUpToDateAnswer(t *tenure, cited []UpToDateAnswer) int32 {
	position := histories.Open
	for _, c := range cited {
		if completed := o.h.Operations[c.Read].Completed; completed < position && o.returnsLaterWrite(t, c) {
			position = completed
		}
	}
	return position
}

// returnsLaterWrite reports whether a cited read at an old leader really returned a write of a later leader.
func (o *OldLeaders) returnsLaterWrite(t *tenure, cited UpToDateAnswer) bool {
	read := &o.h.Operations[cited.Read]
	write := &o.h.Operations[cited.Write]
	// The write must have gone to another node, and both operations must come when the term may be over.
	mayBeOfLaterLeader := write.Node != t.node && t.mayBeOverAt(write, o.h)
	if !mayBeOfLaterLeader || !t.mayBeOverAt(read, o.h) {
		return false
	}
	// Values can repeat, so the value alone is not enough. The checks may have found that the read missed this very write.
	if o.missedElsewhere(cited.Read) == write {
		return false
	}
	return o.mayHaveReturned(read, write) && !o.mayBeOwnDelete(read, write)
}

// mayBeOwnDelete reports whether a read found nothing, and its own node had acknowledged a delete of the key after the
// write named since was sent. The empty result then does not show that the node got that write.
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

// isInForceAt reports whether a fault, which may be nil, had begun when an operation returned, and was not yet being healed.
func isInForceAt(f *histories.FaultSpan, op *histories.Operation) bool {
	if f == nil {
		return false
	}
	healingBegan := f.To - f.Healing // a time, while Start is a position
	return f.Start < op.Completed && op.Return < healingBegan
}

// missedElsewhere returns the operation at another node that makes a read stale, or nil.
func (o *OldLeaders) missedElsewhere(read int32) *histories.Operation {
	missed := o.stale.missedBy(read)
	if missed == none || o.h.Operations[missed].Node == o.h.Operations[read].Node {
		return nil
	}
	return &o.h.Operations[missed]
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
