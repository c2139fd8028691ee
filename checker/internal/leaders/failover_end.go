package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// findCutoff says whether the test ended the overlap of an old leader in a store. The overlap began with firstWrite, and
// last is the last operation that the node may have answered as leader.
func (a *Account) findCutoff(t *Term, firstWrite, last *histories.Operation) cutoff {
	end := overlapEnd{stoppedBy: a.seenToStopAt(t.node, firstWrite, last), interruptedAt: histories.OpenTime, recordEnd: a.recordEnd()}
	takeover := min(t.ReplacedBy.Began.Position, firstWrite.Completed)
	if t.Fault != nil { // which may have ended just before the takeover
		takeover = min(takeover, t.Fault.Stop-1)
	}
	latest := cmp.Or(a.termAt(t.node.of, a.returned(last)), t.ReplacedBy) // the successor may have been replaced in turn
	faults := a.faultsAround(takeover, last.Completed)
	for i := range faults {
		f := &faults[i]
		hitsLeader := f.MayHit(t.Node) || f.Hits(t.ReplacedBy.Node) || f.Hits(latest.Node)
		if hitsLeader && f.Acted() && f.Overlaps(takeover, last.Completed) {
			end.sustaining = append(end.sustaining, f)
		}
	}
	interrupts := func(f *recorded.Fault) bool { return f.Start > firstWrite.Completed && stopsProcess(f) }
	if f := a.firstFault(t.node, last.Completed, t.nextOfNode.recordedAt(), interrupts); f != nil {
		end.interruptedAt = f.From
	}
	return end.findCutoff()
}

// seenToStopAt returns the time by which a node had shown that it no longer served requests like last as leader, or
// histories.OpenTime. It shows that by giving up the role, by refusing a later request, or by leaving one unanswered. The
// silence of a node that nobody asks shows nothing. Nor does a right answer, unless it has a later leader's write, and
// so is among the evidence that the node gave up.
func (a *Account) seenToStopAt(n *node, firstWrite, last *histories.Operation) int64 {
	stopped := histories.OpenTime
	t := n.tenureAt(last.Invoked)
	if t == nil {
		return stopped
	}
	for _, b := range t.gaveUp.done {
		if a.accepts(b.proof) && (b.proof == fact || b.at.time >= last.Return) {
			stopped = min(stopped, b.at.time)
		}
	}
	if t.next != nil && !t.next.isResumed {
		stopped = min(stopped, t.next.term.Began.Latest)
	}
	isAlike := func(op *histories.Operation) bool {
		isConflict := op.Outcome == histories.Failed && !a.isUnconditional(op)
		return a.serviceOf(op) == a.serviceOf(last) && !isConflict
	}
	// A node that has failed requests and then answered again may do so once more.
	notBefore := last.Return
	failedEarlier := func(op *histories.Operation) bool { return isAlike(op) && op.Outcome != histories.Happened }
	if slices.ContainsFunc(sentBetween(n.operations, firstWrite.Completed, last.Invoked), failedEarlier) {
		notBefore += longestLull
	}
	patience := max(nextRequest, 2*(last.Return-last.Call))
	for _, op := range sentBetween(t.operations(), last.Invoked+1, histories.Open) {
		if op.Call > stopped {
			break
		}
		overdue := max(op.Call, last.Return) + patience
		wasServed := op.Outcome == histories.Happened && op.Return <= overdue
		if isAlike(op) && op.Completed > last.Completed && !wasServed {
			stopped = min(stopped, max(min(op.Return, overdue), notBefore))
		}
	}
	return stopped
}

// findRecordEnd returns the time of the last event.
func (a *Account) findRecordEnd() (end int64) {
	for i := range a.h.Operations {
		op := &a.h.Operations[i]
		end = max(end, op.Call)
		if op.Return != histories.OpenTime {
			end = max(end, op.Return)
		}
	}
	for i := range a.h.Faults {
		end = max(end, a.h.Faults[i].Time)
	}
	return end + int64(a.h.ClockError)
}
