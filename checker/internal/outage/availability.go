package outage

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Availability counts the outcomes of either the reads or the writes of a history. It also keeps their
// times, to measure for how long none succeeded.
type Availability struct {
	verdicts.Outcomes
	// successTimes has the times at which successful operations returned, from the first to the last invocation.
	successTimes
	// failures has the times at which all other operations were invoked.
	failures []int64
	// Operations after the position end are counted but not timed, because clients pause before the
	// final reads, which would look like an outage.
	end int32
}

// AvailabilityOf returns the availability of the writes and of the reads of a history.
func AvailabilityOf(h *histories.History, roles *recorded.Roles) (writes, reads *Availability) {
	writes = &Availability{end: histories.Open} // Open is later than every position
	reads = &Availability{end: recorded.FinalReads(h)}
	for i := range h.Operations {
		op := &h.Operations[i]
		if roles.Writes(op) {
			writes.add(op)
		} else if roles.Reads(op) {
			reads.add(op)
		}
	}
	slices.Sort(writes.successes)
	slices.Sort(reads.successes)
	return writes, reads
}

// add counts an operation. Operations must be added in order of invocation.
func (s *Availability) add(op *histories.Operation) {
	if s.Outcomes == (verdicts.Outcomes{}) {
		s.first = op.Call
	}
	switch op.Outcome {
	case histories.Happened:
		s.OK++
	case histories.Failed:
		s.Failed++
	default:
		s.Unknown++
	}
	if op.Invoked > s.end {
		return
	}
	s.last = max(s.last, op.Call)
	if op.Outcome == histories.Happened {
		s.successes = append(s.successes, op.Return)
	} else {
		s.failures = append(s.failures, op.Call)
	}
}

// LongestWithoutSuccess returns the longest gap between successes that overlaps a fault, in nanoseconds.
func (s *Availability) LongestWithoutSuccess(f *recorded.Fault) int64 {
	return s.longestGap(f.From, f.To)
}

// TimeAfterLastSuccess returns the period after the last success in which clients went on trying,
// or nil if they did not.
func (s *Availability) TimeAfterLastSuccess(faults []recorded.Fault) *verdicts.Stall {
	since := s.first
	if n := len(s.successes); n > 0 {
		since = s.successes[n-1]
	}
	earlierFailures, _ := slices.BinarySearch(s.failures, since)
	attempts := len(s.failures) - earlierFailures
	if attempts == 0 || since == histories.UnknownTime {
		return nil
	}
	// Add up the time between faults, which are in order of their start. at is the time up to which
	// the period has been covered.
	healthy := int64(0)
	at := since
	for i := range faults {
		healthy += max(0, min(faults[i].From, s.last)-at)
		at = max(at, min(faults[i].To, s.last))
	}
	return &verdicts.Stall{FromMS: words.MS(since), ToMS: words.MS(s.last), Attempts: attempts, HealthyMS: words.MS(healthy + s.last - at)}
}
