package verify

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

const (
	// shortestOutage is the length up to which outages are not looked at. A healthy history then needs no sorting.
	shortestOutage = int64(100 * time.Millisecond)
	// roundingOfClaims allows for claims that were stored as milliseconds.
	roundingOfClaims = int64(time.Microsecond)
)

// Attempts is the operations of a history, as attempts to use a service.
type Attempts struct {
	*serviceTable
	// finalReads is the position from which reads are final. The pause before it is no outage.
	finalReads int32
	// firstWrite is the first call of a write, or OpenTime. Before the final reads, the last call or answer is at
	// stopped, and the last client gives up at gaveUp.
	firstWrite, stopped, gaveUp int64
	// hasTrouble is set if any attempt was slow, or failed as no healthy system does.
	hasTrouble bool
	// successes has the sorted times of the successes of each service, once they are needed.
	successes [3][]int64
}

// AttemptsOf returns the attempts of a history whose operations all have times. It covers only calls that are in the order
// of their times.
func AttemptsOf(h *histories.History, functions Functions) (_ *Attempts, isCovered bool) {
	a := &Attempts{serviceTable: newServiceTable(h, functions), finalReads: histories.Open, firstWrite: histories.OpenTime}
	if i := slices.IndexFunc(h.Faults, func(e histories.Event) bool { return e.F == "final-reads" }); i >= 0 {
		a.finalReads = int32(h.Faults[i].Index)
	}
	previousCall := int64(0)
	for i := range h.Operations {
		op := &h.Operations[i]
		s := a.of(op)
		if s == noService || op.Call < previousCall {
			return nil, false
		}
		previousCall = op.Call
		isSlow := op.Return-op.Call > shortestOutage
		failedUnexpectedly := op.Outcome != histories.Happened && !a.isConditional[op.F]
		if isSlow || failedUnexpectedly {
			a.hasTrouble = true
		}
		if op.Invoked > a.finalReads {
			continue
		}
		if s == writeService {
			a.firstWrite = min(a.firstWrite, op.Call)
		}
		a.stopped = max(a.stopped, op.Call)
		if op.Return == histories.OpenTime {
			a.gaveUp = max(a.gaveUp, a.endOf(op))
		} else if op.Completed <= a.finalReads {
			a.stopped = max(a.stopped, op.Return-int64(h.ClockError))
		}
	}
	return a, true
}

// NoOutageLongerThan confirms that no outage can have been longer than a bound.
func (a *Attempts) NoOutageLongerThan(bound time.Duration) error {
	allowed := max(shortestOutage, int64(bound)+roundingOfClaims)
	if longest := max(a.longestWhileTrying(allowed), a.longestUnderFaults()); longest > allowed {
		return fmt.Errorf("an outage may have lasted %v, and not only %v", time.Duration(longest), bound)
	}
	return nil
}

// longestWhileTrying returns the longest time in which a client tried a service, and nobody succeeded. It skips attempts
// that are no longer than allowed. A client tries until it has an answer, or a later attempt succeeds. After a
// failure, the service may be down until the next success, or until clients stop using it.
func (a *Attempts) longestWhileTrying(allowed int64) (longest int64) {
	laterSuccess := [3]int64{histories.OpenTime, histories.OpenTime, histories.OpenTime}
	var triedUntil [3]int64
	for i := len(a.h.Operations) - 1; i >= 0 && a.hasTrouble; i-- {
		op := &a.h.Operations[i]
		s := a.of(op)
		until := min(a.endOf(op), laterSuccess[s])
		if op.Invoked <= a.finalReads {
			triedUntil[s] = max(triedUntil[s], until)
		}
		isDeclined := op.Outcome == histories.Failed && a.isConditional[op.F]
		if wasAnswered(op) {
			laterSuccess[s] = until
		} else if !isDeclined && min(laterSuccess[s], triedUntil[s])-op.Call > allowed {
			_, nextSuccess := a.successesAround(s, until)
			until = max(until, min(nextSuccess, triedUntil[s]))
		}
		if until-op.Call > allowed {
			longest = max(longest, a.longestWithoutSuccess(s, op.Call, until))
		}
	}
	return longest
}

// longestUnderFaults returns the longest time without a successful write in which a fault was in force. The first such
// time begins with the writes or the fault. The last ends when the clients have stopped, and the fault begins to heal.
func (a *Attempts) longestUnderFaults() (longest int64) {
	if a.firstWrite == histories.OpenTime {
		return 0
	}
	covered := int64(0) // until when the earlier faults were in force
	for _, f := range a.h.FaultSpans() {
		hadEffectUnderLoad := f.NoEffect == "" && f.Start <= a.finalReads
		if !hadEffectUnderLoad || f.From == histories.UnknownTime || f.To <= covered {
			continue
		}
		end := a.stopped
		if f.Stop != histories.Open && f.Stop <= a.finalReads {
			end = max(end, f.To-f.Healing)
		}
		previous, _ := a.successesAround(writeService, max(f.From, covered)+1)
		_, next := a.successesAround(writeService, f.To)
		from := max(previous, min(a.firstWrite, f.From))
		if f.From <= end {
			longest = max(longest, a.longestWithoutSuccess(writeService, from, min(next, end)))
		}
		covered = f.To
	}
	return longest
}

// endOf returns when the client of an operation stopped waiting, by its own clock.
func (a *Attempts) endOf(op *histories.Operation) int64 {
	end := a.h.WaitedUntil(op)
	if end == histories.OpenTime {
		return max(op.Call, a.stopped, a.gaveUp)
	}
	return max(op.Call, end-int64(a.h.ClockError))
}

func (a *Attempts) successesOf(s service) []int64 {
	if a.successes[s] == nil {
		a.successes[s] = []int64{}
		for i := range a.h.Operations {
			if op := &a.h.Operations[i]; wasAnswered(op) && a.of(op) == s {
				a.successes[s] = append(a.successes[s], a.endOf(op))
			}
		}
		slices.Sort(a.successes[s])
	}
	return a.successes[s]
}

// successesAround returns the last success before a time or else 0, and the next success or else OpenTime.
func (a *Attempts) successesAround(s service, at int64) (previous, next int64) {
	successes := a.successesOf(s)
	i, _ := slices.BinarySearch(successes, at)
	if i > 0 {
		previous = successes[i-1]
	}
	if i == len(successes) {
		return previous, histories.OpenTime
	}
	return previous, successes[i]
}

// longestWithoutSuccess returns the longest part of a period in which a service had no success.
func (a *Attempts) longestWithoutSuccess(s service, from, to int64) (longest int64) {
	successes := a.successesOf(s)
	for i, _ := slices.BinarySearch(successes, from); i < len(successes) && successes[i] < to; i++ {
		longest = max(longest, successes[i]-from)
		from = successes[i]
	}
	return max(longest, to-from)
}
