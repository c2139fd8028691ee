// Package nodeclock translates times that a node recorded into times of clock.Now.
//
// A container in a virtual machine, as under Docker Desktop, and a pod have another kernel than this program. Their
// monotonic clock counts from another start, and their wall clock may be wrong. Both can drift, and the wall clock can
// jump. So a Meter reads the node's clocks throughout a run. Each reading was taken between our request and its
// response, which bounds the offset:
//
//	we send the request at 10.000   the node reads 70.001   we get the response at 10.002
//	so the node's 70.500 is between our 10.499 and 10.501
//
// A translated time is therefore a range, and each caller takes the end that cannot cause a false finding. If the
// nodes turn out to share our kernel, the range is a single time.
package nodeclock

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

const (
	// maxDriftDivisor limits by how much two clocks drift apart where there is no sample: 1 ms in each second.
	maxDriftDivisor = 1000
	// sameKernelTolerance allows for the error with which each process initializes clock.Now. No two kernels start
	// this close together.
	sameKernelTolerance = time.Millisecond
)

// Range is a time of clock.Now that is known only within two bounds.
type Range struct{ Earliest, Latest time.Duration }

func exactRange(at time.Duration) Range { return Range{at, at} }

func (r Range) union(other Range) Range {
	return Range{min(r.Earliest, other.Earliest), max(r.Latest, other.Latest)}
}

// sample is one reading of a node's clocks. It was taken between Sent and Received, which are times of clock.Now.
type sample struct {
	Sent     time.Duration `json:"sent"`
	Received time.Duration `json:"received"`
	Node     clock.Moment  `json:"node"`
}

func (s sample) roundTrip() time.Duration { return s.Received - s.Sent }

// isOfOurKernel reports whether the node's monotonic clock is ours. Its wall clock then is ours too, since Linux has
// only one for all containers.
func (s sample) isOfOurKernel() bool {
	return s.Node.Mono >= s.Sent-sameKernelTolerance && s.Node.Mono <= s.Received+sameKernelTolerance
}

// whichClock selects one of the two clocks of a reading.
type whichClock func(clock.Moment) time.Duration

func monotonicTime(m clock.Moment) time.Duration { return m.Mono }
func wallTime(m clock.Moment) time.Duration      { return time.Duration(m.Wall.UnixNano()) }

// toLocalRange returns when, by the local clock, the node's clock showed a time, if its offset was the
// same as in this sample.
func (s sample) toLocalRange(of whichClock, showed time.Duration) Range {
	elapsed := showed - of(s.Node)
	return Range{s.Sent + elapsed, s.Received + elapsed}
}

// toLocalRangeWithDrift is like toLocalRange, and allows for drift.
func (s sample) toLocalRangeWithDrift(of whichClock, showed time.Duration) Range {
	r := s.toLocalRange(of, showed)
	drift := (showed - of(s.Node)).Abs() / maxDriftDivisor
	return Range{r.Earliest - drift, r.Latest + drift}
}

// interpolate translates a time that the node's clock showed between two samples. The offset may have changed at any
// moment between them, so both offsets count.
func interpolate(before, after sample, of whichClock, showed time.Duration) Range {
	r := before.toLocalRange(of, showed).union(after.toLocalRange(of, showed))
	return Range{max(r.Earliest, before.Sent), min(r.Latest, after.Received)}
}

// samples are in the order in which they were taken. Their methods need at least one.
type samples []sample

func (all samples) areOfOurKernel() bool {
	return !slices.ContainsFunc(all, func(s sample) bool { return !s.isOfOurKernel() })
}

func (all samples) fromMonotonic(showed time.Duration) Range {
	next := sort.Search(len(all), func(i int) bool { return all[i].Node.Mono > showed })
	switch next {
	case 0:
		return all[0].toLocalRangeWithDrift(monotonicTime, showed)
	case len(all):
		return all[next-1].toLocalRangeWithDrift(monotonicTime, showed)
	}
	return interpolate(all[next-1], all[next], monotonicTime, showed)
}

// fromWall returns a range that covers every moment at which the clock can have shown t. A clock that was set back has
// shown some times twice.
func (all samples) fromWall(t time.Time) Range {
	showed := time.Duration(t.UnixNano())
	found := Range{math.MaxInt64, math.MinInt64}
	for i := 1; i < len(all); i++ {
		if mayHaveShown(all[i-1], all[i], showed) {
			found = found.union(interpolate(all[i-1], all[i], wallTime, showed))
		}
	}
	isFound := found.Earliest <= found.Latest
	last := all[len(all)-1]
	sinceLast := showed - wallTime(last.Node)
	switch {
	case sinceLast >= 0 && (!isFound || sinceLast <= 2*sampleInterval):
		return found.union(last.toLocalRangeWithDrift(wallTime, showed))
	case !isFound:
		return all[0].toLocalRangeWithDrift(wallTime, showed)
	}
	return found
}

// mayHaveShown reports whether the wall clock can have shown a time between two samples.
func mayHaveShown(before, after sample, showed time.Duration) bool {
	from, to := wallTime(before.Node), wallTime(after.Node)
	if from <= showed && showed <= to {
		return true
	}
	// If the clock was set back, it ran on from the first reading for a while, and later up to the second.
	length := after.Received - before.Sent
	return (from <= showed && showed <= from+length) || (to-length <= showed && showed <= to)
}

// Offsets translate the times that the nodes of a cluster have recorded.
type Offsets struct {
	// measured is empty if the nodes have our clocks. ours then relates our wall clock to clock.Now.
	measured samples
	ours     clock.Clocks
}

// FromMonotonic returns when clock.Now showed a time on a node.
func (o Offsets) FromMonotonic(showed time.Duration) Range {
	if len(o.measured) == 0 {
		return exactRange(showed)
	}
	return o.measured.fromMonotonic(showed)
}

// FromWall returns when a node's wall clock showed a time.
func (o Offsets) FromWall(showed time.Time) Range {
	if len(o.measured) == 0 {
		return exactRange(o.ours.At(showed))
	}
	return o.measured.fromWall(showed)
}

// MaxMonotonicError returns the width of the widest range that FromMonotonic returns during the run. It is 0 if the
// nodes have our clocks.
func (o Offsets) MaxMonotonicError() (widest time.Duration) {
	for i, s := range o.measured {
		previous := o.measured[max(0, i-1)]
		r := s.toLocalRange(monotonicTime, s.Node.Mono).union(previous.toLocalRange(monotonicTime, s.Node.Mono))
		widest = max(widest, r.Latest-r.Earliest+2*sampleInterval/maxDriftDivisor)
	}
	return widest
}
