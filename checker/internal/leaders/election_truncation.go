package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// In an application's election, an overlap of two leaders may end only because of the test:
//
//	at 1 s  the leader n1 is cut off
//	at 3 s  n2 takes over
//	at 5 s  the partition heals, and n1 resigns
//
// The overlap lasted 2 s, but a longer partition might have made it longer. So the history does not
// show that overlaps stay below any limit. We call that a truncation. A kill, a pause or the end of
// the history can truncate an overlap too.
//
// A pair of leaders has sure periods, in which both certainly led, and possible periods, in which
// both may have led (see election_overlap.go).

// findTruncation says whether the test cut the overlap short, before either leader was seen to
// stop. recordEnd is when the history ends.
//
// This function collects the times that matter, and overlapEnd.findTruncation compares them.
func (pair *leaderPair) findTruncation(faults electionFaults, recordEnd int64) truncation {
	if pair.sure == nil && pair.possible == nil {
		return truncation{}
	}
	// The overlap is over as soon as one of the two is seen to stop.
	seenToStop := min(pair.old.seenToStopAt(), pair.next.seenToStopAt())
	// The overlap is open-ended if it may go on beyond the history. But a period can involve more
	// than two instances, and may be endless only because of the others. So an endless period is
	// ignored if these two never surely overlapped, and one of them was seen to stop.
	hasEndlessPeriod := len(pair.possible) > 0 && pair.possible[len(pair.possible)-1].to == histories.OpenTime
	isOpenEnded := hasEndlessPeriod && (pair.sure != nil || seenToStop > recordEnd)
	if pair.sure == nil {
		if isOpenEnded {
			return truncation{by: verdicts.CutByEnd, at: recordEnd}
		}
		// Even a clean handover has a brief possible overlap, because its events are noticed late.
		// A heal at that moment has cut nothing short.
		if lengthUntil(pair.possible, recordEnd) <= verdicts.MaxUnseenOverlapMS {
			return truncation{}
		}
	}
	overlap := pair.knownSpan()
	end := overlapEnd{stoppedBy: min(seenToStop, recordEnd), interruptedAt: histories.OpenTime, recordEnd: recordEnd}
	// These are the faults whose heal may have let a leader notice the other.
	end.sustaining = faults.findSustaining(pair, span{overlap.from, end.stoppedBy})
	if pair.sure != nil {
		// A heal may be recorded up to verdicts.Reaction after its first effects. So a leader that
		// stopped just before the recorded heal may have stopped because of it. Add that margin to
		// the last time at which both surely led.
		lastedUntil := max(overlap.from, min(pair.old.lastedUntil(), pair.next.lastedUntil()))
		end.stoppedBy = min(recordEnd, max(seenToStop, lastedUntil+verdicts.Reaction))
		// A kill or a pause ended the overlap if it came after the sure part, and before a leader was
		// seen to stop.
		unseen := span{overlap.to, seenToStop}
		end.interruptedAt = min(pair.old.firstStopIn(unseen), pair.next.firstStopIn(unseen))
	}
	if isOpenEnded {
		end.stoppedBy = histories.OpenTime
	}
	return end.findTruncation()
}

// faultLengthUntilOverdue returns for how many milliseconds the truncation's fault would have had
// to last to show that t had stopped working. That is shown once the job after lastJob is overdue.
// The result is 0 if it is not known.
func (pair *leaderPair) faultLengthUntilOverdue(t *instanceTenure, lastJob int64) float64 {
	overdue := t.overdueAt(lastJob)
	if overdue == histories.OpenTime || pair.truncation.fault == nil {
		return 0
	}
	return *pair.truncation.faultAgeMS(overdue)
}
