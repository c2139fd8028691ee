package convert

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/timing"
)

// Times and durations are used as they are written. This file finds out how coarse they are, and doubts a violation
// that rounding could explain.

// measurePrecision adds what the first records of a file show to the precision.
func (f *file) measurePrecision(t *trial) {
	isOperation := func(it timeline.Item) bool { return it.Process != histories.Nemesis && it.Process != histories.Cluster }
	if !slices.ContainsFunc(t.items, isOperation) {
		return // a file of faults does not order operations
	}
	p := &f.precision
	if step := f.stepOfTimes(t); step != 0 {
		timing.WidenRange(&p.FinestTime, &p.CoarsestTime, step)
	}
	if len(t.timed) == 0 {
		return
	}
	timing.WidenRange(&p.FinestDuration, &p.CoarsestDuration, f.stepOfDurations(t.timed))
	// An operation of 10 ms reaches into the next second with a chance of 1 %. It then overlaps an operation of
	// that second only if one begins within 5 ms, on average.
	seconds := map[int64]bool{}
	sum := 0.0
	for _, op := range t.timed {
		seconds[f.timings.Chosen.TimeOf(op.At)/int64(time.Second)] = true
		length, _ := f.timings.Chosen.LengthOf(op.Took)
		took := time.Duration(length).Seconds()
		sum += took * took / 2
	}
	p.HiddenOverlaps += sum * float64(len(t.timed)) / float64(len(seconds))
}

// stepOfTimes returns the largest of 1 s, 1 ms, 1 µs and 1 ns that fits the times of a file, or 0 if it has none.
func (f *file) stepOfTimes(t *trial) (step time.Duration) {
	for _, s := range t.stamps {
		at, err := f.stampToNanoseconds(s.Stamp)
		if !s.Known || err != nil {
			continue
		}
		if step == 0 {
			unit, _ := f.stampToNanoseconds(cell.Stamp{Whole: 1, Unit: s.Unit, Date: s.Date})
			step = time.Duration(unit)
		}
		for at%int64(step) != 0 {
			step /= 1000
		}
	}
	// A script that acts once a second may log 12.000 and 13.000, and mean it.
	showsFraction := slices.ContainsFunc(t.stamps, func(s placedStamp) bool { return s.ShowsFraction })
	if step == time.Second && showsFraction && !timing.RepeatsTime(t.timed) {
		return time.Millisecond
	}
	return step
}

// stepOfDurations returns 1 s if all durations are written as whole seconds, and otherwise at most 1 ms.
func (f *file) stepOfDurations(operations []timing.TimedOperation) time.Duration {
	step := cmp.Or(f.timings.Chosen.DurationUnit, time.Second)
	for _, op := range operations {
		length, _ := f.timings.Chosen.LengthOf(op.Took)
		if op.Took.ShowsFraction {
			step = min(step, time.Millisecond)
		}
		for length%int64(step) != 0 {
			step = min(step/10, time.Millisecond)
		}
	}
	return step
}
