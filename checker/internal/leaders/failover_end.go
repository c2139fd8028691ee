package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// An overlap is the time in which a replaced leader goes on answering as leader. It begins with the first
// write under a later leader. For example:
//
//	2.0 s  n1, the leader, is cut off
//	4.0 s  the successor n2 acknowledges a write    firstWrite
//	4.4 s  n1 answers a read as leader              lastAnswer
//	4.6 s  n1 refuses a read                        n1 is seen to stop
//	8.0 s  the partition heals
//
// Here n1 stopped by itself. Had the partition healed at 4.5 s, the heal might have stopped n1, and a
// longer fault might have given a longer overlap. cut_short.go has the rule that tells these cases apart.
// This file finds the input for that rule: when the old leader was seen to stop, and which faults may
// have stopped it.

// findTruncation says whether the test cut short the overlap of the old leader of the term t. lastAnswer
// is the last operation that the node may have answered as leader.
func (m *FailoverMeter) findTruncation(t *Term, firstWrite, lastAnswer *histories.Operation) truncation {
	end := overlapEnd{
		stoppedBy:     m.seenToStopAt(t.node, firstWrite, lastAnswer),
		interruptedAt: histories.OpenTime,
		recordEnd:     m.lastEventTime(),
	}
	// Collect the faults that may have kept the two leaders from noticing each other. These are the faults
	// that hit either leader between the takeover and lastAnswer.
	from := min(t.ReplacedBy.Began.Position, firstWrite.Completed)
	if t.Fault != nil { // the fault that caused the takeover counts even if it ended just before
		from = min(from, t.Fault.Stop-1)
	}
	// The successor may have been replaced in turn.
	current := cmp.Or(m.blamer.takeovers.termAt(t.node.leadership, m.returned(lastAnswer)), t.ReplacedBy)
	faults := m.faults.around(from, lastAnswer.Completed)
	for i := range faults {
		f := &faults[i]
		hitsLeader := f.MayHit(t.Node) || f.Hits(t.ReplacedBy.Node) || f.Hits(current.Node)
		if hitsLeader && f.Acted() && f.Overlaps(from, lastAnswer.Completed) {
			end.sustaining = append(end.sustaining, f)
		}
	}
	// A kill or a pause of the old leader also cuts the overlap short. Find the first one, up to the
	// node's next election.
	interrupts := func(f *recorded.Fault) bool { return f.Start > firstWrite.Completed && stopsProcess(f) }
	if f := m.faults.findFirst(t.node, lastAnswer.Completed, t.nextOfNode.recordedAt(), interrupts); f != nil {
		end.interruptedAt = f.From
	}
	return end.findTruncation()
}

// seenToStopAt returns the time by which a node had shown that it no longer served as leader, or
// histories.OpenTime if it never did. There are three such signs: the node gave up the role, it was
// elected again, or it did not serve a later request.
//
// Silence is no sign, since the node may have got no requests. A fresh answer is no sign in itself,
// since the key may not have changed.
func (m *FailoverMeter) seenToStopAt(n *node, firstWrite, lastAnswer *histories.Operation) int64 {
	stopped := histories.OpenTime
	t := m.blamer.tenures.at(n, lastAnswer.Invoked)
	if t == nil {
		return stopped
	}
	// Each entry says that the node had given up the role by some instant, and its field proof has the
	// assumptions that this rests on. Use an entry only if the history does not contradict them. Unless
	// the entry is a fact, also ignore it if the node still answered as leader at or after that instant.
	for _, gaveUp := range m.blamer.ends.of(t).gaveUp.done {
		if m.blamer.prover.accepts(gaveUp.proof) && (gaveUp.proof == verdicts.NoAssumptions || m.returned(lastAnswer).before(gaveUp.at)) {
			stopped = min(stopped, gaveUp.at.time)
		}
	}
	if t.next != nil && !t.next.isResumed { // the node was elected again, and so was no longer deposed
		stopped = min(stopped, t.next.term.Began.Latest)
	}
	return m.firstUnservedRequestAt(n, t, firstWrite, lastAnswer, stopped)
}

// firstUnservedRequestAt returns the time at which a node first failed a request after lastAnswer, or
// left one unanswered for too long. t is the node's tenure. stopped is the time of the other signs that
// the node had stopped, and is returned if it is earlier.
func (m *FailoverMeter) firstUnservedRequestAt(n *node, t *tenure, firstWrite, lastAnswer *histories.Operation, stopped int64) int64 {
	// Only requests of the same kind as lastAnswer count: writes, or reads on the same read path. A
	// failed compare-and-set does not count, since a leader fails it too.
	isSameKind := func(op *histories.Operation) bool {
		mayBeConflict := op.Outcome == histories.Failed && !m.isUnconditional(op)
		return m.serviceOf(op) == m.serviceOf(lastAnswer) && !mayBeConflict
	}
	// A node that has failed requests and then answered again may do so once more, so its next failure
	// counts only maxHealthySilence (1 s) after lastAnswer.
	notBefore := lastAnswer.Return
	failedEarlier := func(op *histories.Operation) bool { return isSameKind(op) && op.Outcome != histories.Happened }
	if slices.ContainsFunc(sentBetween(n.operations, firstWrite.Completed, lastAnswer.Invoked), failedEarlier) {
		notBefore += maxHealthySilence
	}
	// A request counts as unanswered once it has taken twice as long as lastAnswer did, and at least
	// busyRequestInterval (200 ms).
	answerTimeout := max(busyRequestInterval, 2*(lastAnswer.Return-lastAnswer.Call))
	for _, op := range sentBetween(t.operations(), lastAnswer.Invoked+1, histories.Open) {
		if op.Call > stopped {
			break
		}
		overdue := max(op.Call, lastAnswer.Return) + answerTimeout
		wasServed := op.Outcome == histories.Happened && op.Return <= overdue
		if isSameKind(op) && op.Completed > lastAnswer.Completed && !wasServed {
			failedAt := min(op.Return, overdue)
			stopped = min(stopped, max(failedAt, notBefore))
		}
	}
	return stopped
}

// overlapIfAsked returns how long an overlap might have been if clients had gone on sending requests:
//
//	4.0 s   the first write under n2
//	4.3 s   n1 answers as leader, and gets no further request
//	30 s    n1 still claims to lead, so it might have answered 26 s after the write
//
// The result is 0 unless there was an overlap, after which the node kept its role for over maxHealthySilence (1 s)
// without a request.
func (m *FailoverMeter) overlapIfAsked(tally *failoverTally) int64 {
	first := firstOf(tally.provenWrites)
	last := tally.writes.last
	for _, row := range tally.readsByPath {
		last = lastToReturn(last, row.last)
	}
	if first == nil || last == nil || last.Completed < first.Completed {
		return 0
	}
	t := m.blamer.tenures.at(tally.term.node, last.Invoked)
	unaskedUntil := m.blamer.ends.of(t).gaveUp.lastNotYet().time
	if later := sentBetween(t.operations(), last.Invoked+1, histories.Open); len(later) > 0 {
		unaskedUntil = min(unaskedUntil, later[0].Call)
	}
	if unaskedUntil <= last.Return+maxHealthySilence {
		return 0
	}
	return unaskedUntil - first.Return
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
