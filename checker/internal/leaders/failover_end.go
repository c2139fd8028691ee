package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// An overlap is the time in which a replaced leader goes on answering as leader, counted from the first
// write under a later leader. A short overlap shows that a store stays within a limit only if the old
// leader stopped by itself. If the test healed the fault, killed or paused the node, or ended before
// that, the overlap was cut short, and might have been longer. This file finds in the operations of a
// store when the old leader was seen to stop, and which faults may have stopped it.

// findTruncation says whether the test cut short the overlap of the old leader of the term t. The
// overlap began with firstWrite, and last is the last operation that the node may have answered as
// leader.
func (m *FailoverMeter) findTruncation(t *Term, firstWrite, last *histories.Operation) truncation {
	end := overlapEnd{
		stoppedBy:     m.seenToStopAt(t.node, firstWrite, last),
		interruptedAt: histories.OpenTime,
		recordEnd:     m.lastEventTime(),
	}
	// A fault may sustain the overlap if it hit the old or the new leader at any time from the
	// takeover on.
	from := min(t.ReplacedBy.Began.Position, firstWrite.Completed)
	if t.Fault != nil { // the fault that caused the takeover counts even if it ended just before
		from = min(from, t.Fault.Stop-1)
	}
	// The successor may have been replaced in turn.
	current := cmp.Or(m.blamer.takeovers.termAt(t.node.leadership, m.returned(last)), t.ReplacedBy)
	faults := m.faults.around(from, last.Completed)
	for i := range faults {
		f := &faults[i]
		hitsLeader := f.MayHit(t.Node) || f.Hits(t.ReplacedBy.Node) || f.Hits(current.Node)
		if hitsLeader && f.Acted() && f.Overlaps(from, last.Completed) {
			end.sustaining = append(end.sustaining, f)
		}
	}
	interrupts := func(f *recorded.Fault) bool { return f.Start > firstWrite.Completed && stopsProcess(f) }
	if f := m.faults.findFirst(t.node, last.Completed, t.nextOfNode.recordedAt(), interrupts); f != nil {
		end.interruptedAt = f.From
	}
	return end.findTruncation()
}

// seenToStopAt returns the time by which a node had shown that it no longer served requests like last
// as leader, or histories.OpenTime if it never did. A node shows that by giving up the role, by
// being elected again, or by failing a later request or leaving it unanswered.
//
// The silence of a node that gets no requests shows nothing. A right answer shows nothing either,
// unless it contains a later leader's write, which is already among the evidence that the node gave
// up the role.
func (m *FailoverMeter) seenToStopAt(n *node, firstWrite, last *histories.Operation) int64 {
	stopped := histories.OpenTime
	t := m.blamer.tenures.at(n, last.Invoked)
	if t == nil {
		return stopped
	}
	// Each bound says that the node had given up the role by some instant, under the assumptions of its
	// proof. A mere assumption does not count if the node answered again afterwards.
	for _, gaveUp := range m.blamer.ends.of(t).gaveUp.done {
		if m.blamer.prover.accepts(gaveUp.proof) && (gaveUp.proof == fact || gaveUp.at.time >= last.Return) {
			stopped = min(stopped, gaveUp.at.time)
		}
	}
	if t.next != nil && !t.next.isResumed { // the node was elected again, and so was no longer deposed
		stopped = min(stopped, t.next.term.Began.Latest)
	}
	// A request is like last if both are writes, or reads of the same path. A failed compare-and-set does
	// not count, since a leader fails it too.
	isLikeLast := func(op *histories.Operation) bool {
		mayBeConflict := op.Outcome == histories.Failed && !m.isUnconditional(op)
		return m.serviceOf(op) == m.serviceOf(last) && !mayBeConflict
	}
	// A node that has failed requests and then answered again may do so once more, so its next failure
	// counts only maxHealthySilence (1 s) after last.
	notBefore := last.Return
	failedEarlier := func(op *histories.Operation) bool { return isLikeLast(op) && op.Outcome != histories.Happened }
	if slices.ContainsFunc(sentBetween(n.operations, firstWrite.Completed, last.Invoked), failedEarlier) {
		notBefore += maxHealthySilence
	}
	// A request counts as unanswered once it has taken twice as long as last did, and at least
	// busyRequestInterval (200 ms).
	answerTimeout := max(busyRequestInterval, 2*(last.Return-last.Call))
	for _, op := range sentBetween(t.operations(), last.Invoked+1, histories.Open) {
		if op.Call > stopped {
			break
		}
		overdue := max(op.Call, last.Return) + answerTimeout
		wasServed := op.Outcome == histories.Happened && op.Return <= overdue
		if isLikeLast(op) && op.Completed > last.Completed && !wasServed {
			failedAt := min(op.Return, overdue)
			stopped = min(stopped, max(failedAt, notBefore))
		}
	}
	return stopped
}

// findLastEventTime returns the time of the last event of a history, plus the error of its clocks.
func findLastEventTime(h *histories.History) (end int64) {
	for i := range h.Operations {
		op := &h.Operations[i]
		end = max(end, op.Call)
		if op.Return != histories.OpenTime {
			end = max(end, op.Return)
		}
	}
	for i := range h.Faults {
		end = max(end, h.Faults[i].Time)
	}
	return end + int64(h.ClockError)
}
