package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// An overlap is a time in which two nodes act as leader. A short overlap shows that a system stays
// within a limit on overlaps only if the system itself ended the overlap. If the test ended it, its
// length says more about the test than about the system. We then say that the overlap was cut short,
// and the answer is undecided. In each example, n1 is partitioned at 2 s, and n2 takes over at 4 s:
//
//	n1 resigns at 4.6 s, and the partition heals at 8 s      n1 stopped by itself, after 600 ms
//	the partition heals at 4.5 s, and n1 resigns at 4.6 s    cut short: the heal may have stopped n1
//	n1 is killed at 4.5 s                                    cut short: n1 might have gone on
//	the history ends at 4.5 s                                cut short: n1 might have gone on
//
// The checks of stores and of elections share this rule. Each describes the end of an overlap in an
// overlapEnd, and calls findTruncation. A time that never comes is histories.OpenTime.

// overlapEnd is what a history shows about the end of an overlap.
type overlapEnd struct {
	// stoppedBy is the time by which a leader was seen to have stopped, or histories.OpenTime.
	stoppedBy int64
	// sustaining are the faults that may have kept either leader from noticing the other.
	sustaining []*recorded.Fault
	// interruptedAt is when a kill or a pause hit a leader that may still have been acting, or
	// histories.OpenTime.
	interruptedAt int64
	// recordEnd is the time of the last event of the history.
	recordEnd int64
}

// truncation says how and when the test cut an overlap short. It is the zero value if the system ended
// the overlap.
type truncation struct {
	by verdicts.Cut
	at int64
	// fault is the fault that would have had to last longer, or nil.
	fault *recorded.Fault
}

// findTruncation returns the first thing that the test did which may have ended the overlap. It returns
// the zero value if a leader was seen to stop before that.
func (e overlapEnd) findTruncation() truncation {
	// The 1 is added so that a leader which stops at the very last event has stopped in time.
	first := truncation{by: verdicts.CutByEnd, at: e.recordEnd + 1}
	for _, f := range e.sustaining {
		isEarlierHeal := mayEndOverlapByHeal(f) && healingFrom(f) < first.at
		lastsToEnd := !stopsProcess(f) && f.To == histories.OpenTime
		switch {
		case isEarlierHeal:
			first = truncation{by: verdicts.CutByHeal, at: healingFrom(f), fault: f}
		case lastsToEnd && first.fault == nil:
			// The fault was never healed, so the end of the history remains the cause. The fault is
			// noted only so that the advice can say how long it has to last.
			first.fault = f
		}
	}
	if e.interruptedAt < first.at {
		first = truncation{by: verdicts.CutByFault, at: e.interruptedAt}
	}
	if e.stoppedBy < first.at {
		return truncation{}
	}
	return first
}

// mayEndOverlapByHeal reports whether the healing of a fault may end an overlap, as the healing of a
// partition does. The end of a pause or a kill cannot: the old leader runs again, so an overlap may
// only begin then. A fault that loses one message is never healed.
func mayEndOverlapByHeal(f *recorded.Fault) bool {
	return !stopsProcess(f) && !f.OfMessage() && f.To != histories.OpenTime
}

// faultAgeMS returns for how long the fault had lasted at a time, or nil if there is no fault.
func (c truncation) faultAgeMS(at int64) *float64 {
	if c.fault == nil {
		return nil
	}
	return new(words.MS(max(0, at-c.fault.From)))
}
