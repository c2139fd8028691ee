package formats

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// Times and durations are used as they are written. This file finds out how coarse they are, and doubts a violation
// that rounding could explain.

// precision describes the steps in which the times and the durations of all files are written.
type precision struct {
	coarsestTime, finestTime time.Duration
	// coarsestDuration is 0 if no file has durations.
	coarsestDuration, finestDuration time.Duration
	// hiddenOverlaps estimates how many pairs of operations overlapped although times in whole seconds order them.
	hiddenOverlaps float64
}

// maxError returns by how much two operations that seem to follow each other may have overlapped.
func (p precision) maxError() time.Duration {
	if p.coarsestDuration == 0 && p.coarsestTime == p.finestTime {
		return 0 // rounding all times alike keeps their order, or makes them equal
	}
	// The errors add up. But if no number is finer than the smaller step, all differences are multiples of that
	// step, and the sum is never reached.
	if min(p.coarsestTime, p.coarsestDuration) <= min(p.finestTime, p.finestDuration) {
		return max(p.coarsestTime, p.coarsestDuration)
	}
	return p.coarsestTime + p.coarsestDuration
}

// widenRange makes a range of steps include another. Zeros are an empty range.
func widenRange(finest, coarsest *time.Duration, step time.Duration) {
	if *finest == 0 || step < *finest {
		*finest = step
	}
	*coarsest = max(*coarsest, step)
}

// measurePrecision adds what the first records of a file show to the precision.
func (f *file) measurePrecision(t *trial) {
	isOperation := func(it item) bool { return it.Process != histories.Nemesis && it.Process != histories.Cluster }
	if !slices.ContainsFunc(t.items, isOperation) {
		return // a file of faults does not order operations
	}
	p := &f.precision
	if step := f.stepOfTimes(t); step != 0 {
		widenRange(&p.finestTime, &p.coarsestTime, step)
	}
	if len(t.timed) == 0 {
		return
	}
	widenRange(&p.finestDuration, &p.coarsestDuration, f.stepOfDurations(t.timed))
	// An operation of 10 ms reaches into the next second with a chance of 1 %. It then overlaps an operation of
	// that second only if one begins within 5 ms, on average.
	seconds := map[int64]bool{}
	sum := 0.0
	for _, op := range t.timed {
		seconds[f.timing.timeOf(op.at)/int64(time.Second)] = true
		length, _ := f.timing.lengthOf(op.took)
		took := time.Duration(length).Seconds()
		sum += took * took / 2
	}
	p.hiddenOverlaps += sum * float64(len(t.timed)) / float64(len(seconds))
}

// stepOfTimes returns the largest of 1 s, 1 ms, 1 µs and 1 ns that fits the times of a file, or 0 if it has none.
func (f *file) stepOfTimes(t *trial) (step time.Duration) {
	for _, s := range t.stamps {
		at, err := f.stampToNanoseconds(s.stamp)
		if !s.known || err != nil {
			continue
		}
		if step == 0 {
			unit, _ := f.stampToNanoseconds(stamp{whole: 1, unit: s.unit, date: s.date})
			step = time.Duration(unit)
		}
		for at%int64(step) != 0 {
			step /= 1000
		}
	}
	// A script that acts once a second may log 12.000 and 13.000, and mean it.
	showsFraction := slices.ContainsFunc(t.stamps, func(s placedStamp) bool { return s.showsFraction })
	if step == time.Second && showsFraction && !repeatsTime(t.timed) {
		return time.Millisecond
	}
	return step
}

// repeatsTime reports whether some client has two operations with the same time.
func repeatsTime(operations []timedOperation) bool {
	last := map[histories.Process]stamp{}
	for _, op := range operations {
		if op.client != nobody && last[op.client] == op.at {
			return true
		}
		last[op.client] = op.at
	}
	return false
}

// stepOfDurations returns 1 s if all durations are written as whole seconds, and otherwise at most 1 ms.
func (f *file) stepOfDurations(operations []timedOperation) time.Duration {
	step := time.Second
	if f.timing.durationUnit != 0 {
		step = f.timing.durationUnit
	}
	for _, op := range operations {
		length, _ := f.timing.lengthOf(op.took)
		if op.took.showsFraction {
			step = min(step, time.Millisecond)
		}
		for length%int64(step) != 0 {
			step = min(step/10, time.Millisecond)
		}
	}
	return step
}

// askAboutRounding doubts a violation that depends on the last digit of a time. A write that is logged with the
// start 100 ms and the duration 0 ms may have run from 100.9 ms to 101.8 ms. A read with the start 101 ms then need
// not see it. With logged ends this cannot happen, since the end would be 101 ms too, unless the read is in a file
// with finer times.
func (r *reading) askAboutRounding(h *histories.History, file string) {
	if !r.hasCloseOperations || r.ClockError > 0 {
		return
	}
	const negligibleOverlaps = 0.02
	p := r.precision
	rounded := choice{text: fmt.Sprintf("they are rounded to %v", max(p.coarsestTime, p.coarsestDuration)), Mapping: Mapping{clockError: p.maxError()}, support: excuse}
	hasOnlyCoarseTimes := p.finestTime == time.Second && p.coarsestDuration < time.Second
	if hasOnlyCoarseTimes && p.hiddenOverlaps < negligibleOverlaps && len(h.Operations) <= sampleSize {
		rounded.support = unlikelyExcuse
	}
	r.addQuestion(&question{
		id: "rounding", example: example{file: file},
		text:    fmt.Sprintf("some operations begin within %v after the computed end of another", p.maxError()),
		choices: []choice{{text: "times and durations are exact", Mapping: Mapping{clockError: time.Nanosecond}}, rounded},
	})
}

// hasCallSoonAfterReturn reports whether some operation is called at most a time after another returned.
func (t *timeline) hasCallSoonAfterReturn(edges []edge, within time.Duration) bool {
	var last, earlier *edge // the last return, and the last one before its time
	for i := range edges {
		e := &edges[i]
		switch {
		case e.id < 0:
		case e.id%2 == 1:
			if last != nil && last.time < e.time {
				earlier = last
			}
			last = e
		default:
			for _, done := range []*edge{last, earlier} {
				if done != nil && done.time < e.time && e.time-done.time <= int64(within) {
					return true
				}
			}
		}
	}
	return false
}
