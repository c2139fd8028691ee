package nemesis

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// Window is when a fault is to be in force, counted from the start of the load.
type Window struct {
	Fault      Fault
	Start, End time.Duration
}

// Schedule defines how often faults occur.
type Schedule struct {
	// Total is the duration of the load.
	Total time.Duration
	// Every is the length of a period; each has one fault, at a random time.
	Every time.Duration
	// For is the duration of a fault.
	For time.Duration
	// Healthy is the minimum time for which the cluster is left alone before and after
	// each fault.
	Healthy time.Duration
}

// Windows chooses at random when each fault is in force. Every fault is used before one
// is used again. The windows lie entirely within the load, so that the consequences of a
// fault are observed as well.
func (s Schedule) Windows(faults []Fault, rng *rand.Rand) ([]Window, error) {
	if len(faults) == 0 {
		return nil, nil
	}
	need := s.Healthy + s.For + s.Healthy
	switch {
	case s.For <= 0:
		return nil, fmt.Errorf("faults of %v: expected a positive duration", s.For)
	case s.Every < need:
		return nil, fmt.Errorf("faults of %v every %v leave no time to recover: expected an interval of at least %v", s.For, s.Every, need)
	case s.Total < need:
		return nil, fmt.Errorf("a run of %v is too short for a fault of %v: expected at least %v; raise --time, or lower --fault-for", s.Total, s.For, need)
	}
	var (
		windows []Window
		order   []int
	)
	for begin := time.Duration(0); s.Total-begin >= need; begin += s.Every {
		if len(order) == 0 {
			order = shuffleFaultOrder(faults, rng)
		}
		room := min(s.Every, s.Total-begin) - need
		start := begin + s.Healthy + time.Duration(rng.Int64N(int64(room)+1))
		windows = append(windows, Window{Fault: faults[order[0]], Start: start, End: start + s.For})
		order = order[1:]
	}
	return windows, nil
}
