package outage

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
)

// successTimes has the times at which a service succeeded. They divide the period from first to last into gaps.
type successTimes struct {
	successes   []int64 // sorted
	first, last int64
}

// longestGap returns the length of the longest gap that overlaps the time between from and to.
func (s *successTimes) longestGap(from, to int64) (longest int64) {
	// i is the first success after from, so the first gap to measure ends there.
	i, _ := slices.BinarySearch(s.successes, from+1)
	isAfterPeriod := i == len(s.successes) && from > s.last
	if to < s.first || isAfterPeriod {
		return 0
	}
	since := s.first
	if i > 0 {
		since = s.successes[i-1]
	}
	for _, at := range s.successes[i:] {
		longest = max(longest, at-since)
		since = at
		if at >= to {
			return longest
		}
	}
	return max(longest, s.last-since)
}

// longestGapUnder returns the length of the longest gap in which one of the faults was in force. It skips the time that
// earlier faults have covered, or else faults that never end would take quadratic time.
func (s *successTimes) longestGapUnder(faults []recorded.Fault) (longest int64) {
	covered := int64(math.MinInt64)
	for i := range faults {
		if f := &faults[i]; f.To > covered {
			longest = max(longest, s.longestGap(max(f.From, covered), f.To))
			covered = f.To
		}
	}
	return longest
}
