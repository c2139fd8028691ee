package timing

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// Precision describes the steps in which the times and the durations of all files are written.
type Precision struct {
	CoarsestTime, FinestTime time.Duration
	// CoarsestDuration is 0 if no file has durations.
	CoarsestDuration, FinestDuration time.Duration
	// HiddenOverlaps estimates how many pairs of operations overlapped although times in whole seconds order them.
	HiddenOverlaps float64
}

// MaxError returns by how much two operations that seem to follow each other may have overlapped.
func (p Precision) MaxError() time.Duration {
	if p.CoarsestDuration == 0 && p.CoarsestTime == p.FinestTime {
		return 0 // rounding all times alike keeps their order, or makes them equal
	}
	// The errors add up. But if no number is finer than the smaller step, all differences are multiples of that
	// step, and the sum is never reached.
	if min(p.CoarsestTime, p.CoarsestDuration) <= min(p.FinestTime, p.FinestDuration) {
		return max(p.CoarsestTime, p.CoarsestDuration)
	}
	return p.CoarsestTime + p.CoarsestDuration
}

// WidenRange makes a range of steps include another. Zeros are an empty range.
func WidenRange(finest, coarsest *time.Duration, step time.Duration) {
	if *finest == 0 || step < *finest {
		*finest = step
	}
	*coarsest = max(*coarsest, step)
}

// RepeatsTime reports whether some client has two operations with the same time.
func RepeatsTime(operations []TimedOperation) bool {
	last := map[histories.Process]cell.Stamp{}
	for _, op := range operations {
		if op.Client != cell.Nobody && last[op.Client] == op.At {
			return true
		}
		last[op.Client] = op.At
	}
	return false
}

// AskAboutRounding doubts a violation that depends on the last digit of a time. A write that is logged with the
// start 100 ms and the duration 0 ms may have run from 100.9 ms to 101.8 ms. A read with the start 101 ms then need
// not see it. With logged ends this cannot happen, since the end would be 101 ms too, unless the read is in a file
// with finer times.
//
// If a short log has whole seconds and only a few quick operations, an overlap is very unlikely. The violation then
// stands, and a note says what was assumed.
func (p Precision) AskAboutRounding(isShort bool) *mapping.Question {
	const negligibleOverlaps = 0.02
	rounded := mapping.Choice{Text: fmt.Sprintf("they are rounded to %v", max(p.CoarsestTime, p.CoarsestDuration)), Mapping: mapping.Mapping{ChosenClockError: p.MaxError()}, Support: mapping.Excuse}
	hasOnlyCoarseTimes := p.FinestTime == time.Second && p.CoarsestDuration < time.Second
	if hasOnlyCoarseTimes && p.HiddenOverlaps < negligibleOverlaps && isShort {
		rounded.Support = mapping.UnlikelyExcuse
	}
	return &mapping.Question{
		ID:      "rounding",
		Text:    fmt.Sprintf("some operations begin within %v after the computed end of another", p.MaxError()),
		Choices: []mapping.Choice{{Text: "times and durations are exact", Mapping: mapping.Mapping{ChosenClockError: time.Nanosecond}}, rounded},
	}
}
