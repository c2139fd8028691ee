package leaders

import (
	"fmt"
	"math"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// An overlap is a time in which two nodes act as leader. A short overlap shows that a system keeps a
// limit only if the system itself ended the overlap. If the test ended it, its length says more about
// the test than about the system, and the answer is undecided. We call that a cutoff. Each example
// follows "2 s a is cut off; 4 s b leads":
//
//	4.6 s a resigns; 8 s the fault ends      a stopped by itself, after 600 ms
//	4.5 s the fault ends; 4.6 s a resigns    a longer fault might have given a longer overlap
//	4.5 s a is killed                        a might have gone on
//	4.5 s the history ends                   likewise
//
// Stores and elections share this rule. They differ only in what shows that a leader has stopped: see
// failover_end.go and election_jobs.go.

// Cut is what the test did that ended an overlap before the leaders ended it.
type Cut string

// The constants of checker.Cut explain these values.
const (
	CutByHeal  Cut = "heal"
	CutByFault Cut = "fault"
	CutByEnd   Cut = "end"
)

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

// cutoff says how the test ended an overlap. It is the zero value if the system did.
type cutoff struct {
	by Cut
	at int64
	// fault is the fault that would have had to last longer, or nil.
	fault *recorded.Fault
}

// findCutoff returns the first thing that the test did which may have ended the overlap. It returns the
// zero value if a leader was seen to stop before that.
func (e overlapEnd) findCutoff() cutoff {
	first := cutoff{by: CutByEnd, at: e.recordEnd + 1}
	for _, f := range e.sustaining {
		if mayEndOverlapByHeal(f) && healingFrom(f) < first.at {
			first = cutoff{by: CutByHeal, at: healingFrom(f), fault: f}
		} else if first.fault == nil && !stopsProcess(f) && f.To == histories.OpenTime {
			first.fault = f
		}
	}
	if e.interruptedAt < first.at {
		first = cutoff{by: CutByFault, at: e.interruptedAt}
	}
	if e.stoppedBy < first.at {
		return cutoff{}
	}
	return first
}

// mayEndOverlapByHeal reports whether the healing of a fault may end an overlap. The end of a pause
// or a kill cannot, since it only lets an overlap begin. The loss of one message is never healed.
func mayEndOverlapByHeal(f *recorded.Fault) bool {
	return !stopsProcess(f) && !f.OfMessage() && f.To != histories.OpenTime
}

// faultAgeMS returns for how long the fault had lasted at a time, or nil if there is no fault.
func (c cutoff) faultAgeMS(at int64) *float64 {
	if c.fault == nil {
		return nil
	}
	return new(words.MS(max(0, at-c.fault.From)))
}

// faultLengthToExceed returns how long a fault has to last for an overlap to exceed a limit.
// faultAgeMS is for how long the fault had lasted when the overlap began. The result is 0 if that is
// not known.
func faultLengthToExceed(limitMS float64, faultAgeMS *float64) float64 {
	if faultAgeMS == nil {
		return 0
	}
	return *faultAgeMS + limitMS
}

const spreadFaults = "leave more time between the faults"

// undecidedByCut returns the answer about an overlap that is within its limit, but was cut short.
// overlap is a clause that describes it. neededFaultMS is how long the fault would have had to last
// to decide the matter, or 0 if that is not known.
func undecidedByCut(overlap string, by Cut, neededFaultMS float64) Answer {
	remedy := longerFaultRemedy(neededFaultMS)
	switch by {
	case CutByHeal:
		return undecided(overlap+". The overlap was not seen to end before the fault ended, so a longer fault may give a longer overlap", remedy)
	case CutByFault:
		return undecided(overlap+". A kill or a pause ended that, so it could have lasted longer", spreadFaults)
	case CutByEnd:
		if neededFaultMS == 0 {
			remedy = "record for longer"
		}
		return undecided(overlap+". The overlap was not seen to end before the history ended, so it may have lasted longer", remedy+", and watch the old leader until it stops")
	}
	return undecided(overlap+". That went on until the fault or the run ended", remedy) // earlier releases did not record which
}

// longerFaultRemedy advises a fault that lasts longer than neededMS, which is 0 if it is not known. The
// advice adds LongestElection, because the election in the next run may take longer than this one did.
func longerFaultRemedy(neededMS float64) string {
	if neededMS == 0 {
		return "let the fault last longer, with --fault-for"
	}
	seconds := math.Ceil((neededMS + words.MS(LongestElection)) / 1000)
	return fmt.Sprintf("let the fault last for %.0f s (--fault-for %.0fs)", seconds, seconds)
}
