package verify

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An overlap is the time for which an old leader goes on answering after a later leader has begun to take writes. This
// file finds where an overlap begins: at the first operation that shows a write under a later leader.
//
//	history                                            the overlap begins at
//	n1 leads; n2 leads; write 2 at n2                  the acknowledgement of the write
//	n1 leads; n1 is cut off; write 2 at n2; n2 leads   the same, although the takeover is recorded later
//	n1 leads; n2 leads; write 2 times out; read 2      the read

// shownWrite is a write, and an operation which shows that it took effect: the write itself, or a read of its value.
type shownWrite struct{ write, shown *histories.Operation }

// keyAndValue identifies a state of a register.
type keyAndValue struct {
	key   int32
	value histories.Datum
}

// findShownWrites returns the writes of each leadership, in the order in which they were shown.
func (l *Leaders) findShownWrites() map[*Leadership][]shownWrite {
	all := map[*Leadership][]shownWrite{}
	for _, early := range findEarlyReads(l.h) {
		for led := range l.leaderships.Of(early.write) {
			all[led] = append(all[led], early)
		}
	}
	for i := range l.h.Operations {
		op := &l.h.Operations[i]
		if !wasAnswered(op) || l.of(op) != writeService {
			continue
		}
		for led := range l.leaderships.Of(op) {
			if l.changesKeyOf(led, op) {
				all[led] = append(all[led], shownWrite{op, op})
			}
		}
	}
	for _, writes := range all {
		slices.SortFunc(writes, func(a, b shownWrite) int { return cmp.Compare(a.shown.Completed, b.shown.Completed) })
	}
	return all
}

// changesKeyOf reports whether a write changes a key of one of its leaderships. A transaction may only read the keys of some.
func (l *Leaders) changesKeyOf(led *Leadership, write *histories.Operation) bool {
	if write.F != histories.Txn || len(l.leaderships.All) == 1 {
		return true
	}
	for key, isChanged := range keysIn(l.h, write) {
		if isChanged && cmp.Or(l.leaderships.byKey[key], l.leaderships.All[0]) == led {
			return true
		}
	}
	return false
}

// findEarlyReads returns each slow or unanswered write of a register with the first read that returned it before any
// acknowledgement. It leaves out values that were written twice, since a read does not show which write it returned.
func findEarlyReads(h *histories.History) (found []shownWrite) {
	slow := map[keyAndValue]*shownWrite{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Write && op.Outcome != histories.Failed && op.Return-op.Call > reactionTime {
			slow[keyAndValue{op.Key, op.Argument}] = &shownWrite{write: op, shown: op}
		}
	}
	for i := 0; len(slow) > 0 && i < len(h.Operations); i++ {
		op := &h.Operations[i]
		value := keyAndValue{op.Key, op.Result}
		if written, isWrite := valueWrittenBy(h, op); isWrite {
			value.value = written
		}
		switch w := slow[value]; {
		case w == nil || w.write == op || op.Outcome == histories.Failed:
		case op.F != histories.Read:
			delete(slow, value)
		case wasAnswered(op) && op.Completed < w.shown.Completed && !op.Precedes(w.write):
			w.shown = op
		}
	}
	for _, w := range slow {
		if w.shown != w.write {
			found = append(found, *w)
		}
	}
	return found
}

// firstWriteAfter returns the first operation that shows a write under a later leader than an office's, or nil.
func (l *Leaders) firstWriteAfter(o *office) *histories.Operation {
	if o.successor == nil {
		return nil
	}
	if first, isKnown := l.firstWrites[o]; isKnown {
		return first
	}
	overFrom := l.earliestTakeover(o)
	isOverAt := func(position int32, at int64) bool { return position >= o.successor.Began.Position || at > overFrom }
	writes := l.shownWrites()[o.led]
	writes = writes[sort.Search(len(writes), func(i int) bool { return writes[i].shown.Completed > o.began }):]
	var first *histories.Operation
	for _, w := range writes {
		if o.reelection != nil && w.shown.Completed >= o.reelection.Began.Position {
			break
		}
		// A write that only a read shows may have taken effect as soon as it was sent.
		isInTime := isOverAt(w.shown.Completed, w.shown.Return) && (w.shown == w.write || isOverAt(w.write.Invoked, w.write.Call))
		if isInTime && l.wentToLaterLeader(w.write, o) {
			first = w.shown
			break
		}
	}
	l.firstWrites[o] = first
	return first
}

// hasUnansweredWriteAfter reports whether a write with an unknown outcome was sent to the leadership of an office after its
// term had begun. Such a write may have taken effect under a later leader.
func (l *Leaders) hasUnansweredWriteAfter(o *office) bool {
	return l.lastUnanswered()[o.led] > o.began
}

// findLastUnanswered returns the position at which each leadership was last sent a write with an unknown outcome.
func (l *Leaders) findLastUnanswered() map[*Leadership]int32 {
	last := map[*Leadership]int32{}
	for i := range l.h.Operations {
		if op := &l.h.Operations[i]; op.Outcome == histories.Unknown && l.of(op) == writeService {
			for led := range l.leaderships.Of(op) {
				last[led] = op.Invoked
			}
		}
	}
	return last
}

// earliestTakeover returns the time from which the successor of an office may have led before that was shown, or OpenTime.
// It goes by the field "earliest", and by the fault that took the old leader out.
func (l *Leaders) earliestTakeover(o *office) int64 {
	const takesOut = histories.Cuts | histories.Pauses | histories.Kills
	fault := l.faults.atTakeover(o, o.successor, takesOut)
	isDated := o.successor.isDated || (l.functions.ValuesAreLeaders && o.successor.Began.Earliest > 0)
	if o.successor.Began.Latest == histories.UnknownTime || (fault == nil && !isDated) {
		return histories.OpenTime
	}
	earliest := int64(0)
	if isDated {
		earliest = o.successor.Began.Earliest
	}
	if fault != nil {
		earliest = max(earliest, fault.From+fault.Beginning+reactionTime)
	}
	return earliest
}

// wentToLaterLeader reports whether a write after the term of an office was committed neither by that leader, nor by an
// even older one.
func (l *Leaders) wentToLaterLeader(write *histories.Operation, o *office) bool {
	node := l.h.Nodes[write.Node]
	epoch, hasEpoch := l.h.RoleAnswerOf(write).Epoch.Get()
	own, hasOwn := o.epoch.Get()
	isEpochShared := o.next != nil && o.next.Epoch == histories.Version{}
	isEpochAmbiguous := epoch == own && isEpochShared
	if hasEpoch && hasOwn && !isEpochAmbiguous {
		return epoch > own
	}
	if node == "" {
		return true
	}
	t := l.tenures[o.led].at(node, write.Completed)
	showsRole := t.claimedUntil >= write.Call || l.isLeadersAnswer(write)
	keptOlderRole := t.began < o.began && !t.hadEnded(write.Invoked, write.Call) && showsRole
	return node != o.node && !keptOlderRole
}
