package infer

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A timing has what the files may leave open about their times.
type timing struct {
	// unit and durationUnit apply to the numbers that have no unit.
	unit, durationUnit time.Duration
	// isEnd says whether a time beside a duration is the end.
	isEnd bool
}

func (t timing) stampsEnd(shape lineShape) bool {
	return shape == endAndDuration || (shape == timeAndDuration && t.isEnd)
}

func unitOfStamp(at cell.Stamp, otherwise time.Duration) time.Duration {
	if at.Unit != 0 { // cmp.Or is too slow here
		return time.Duration(at.Unit)
	}
	return otherwise
}

// inNanoseconds returns plan.NoTime for a missing time, and reports whether the number fits.
func inNanoseconds(at cell.Stamp, unit time.Duration) (n int64, fits bool) {
	if !at.Known {
		return plan.NoTime, true
	}
	return at.ToNanoseconds(unitOfStamp(at, unit))
}

// spanOfRow returns the start and the end that a row has, and reports whether the numbers fit.
func (w *writtenTimes) spanOfRow(row int, shape lineShape, t timing) (start, end int64, fits bool) {
	at, fits := inNanoseconds(w.first[row], t.unit)
	if shape < startAndEnd || at == plan.NoTime {
		return at, at, fits
	}
	if shape == startAndEnd {
		end, endFits := inNanoseconds(w.second[row], t.unit)
		return at, end, fits && endFits
	}
	length, lengthFits := inNanoseconds(w.second[row], t.durationUnit)
	fits = fits && lengthFits
	switch isEnd := t.stampsEnd(shape); {
	case length == plan.NoTime && isEnd:
		return timeline.UnknownStart, at, fits
	case length == plan.NoTime:
		return at, plan.NoTime, fits
	case isEnd:
		return at - length, at, fits
	}
	return at, at + length, fits
}

// toClock converts all times.
func (w *writtenTimes) toClock(p *plan.Plan, t timing) (plan.Clock, error) {
	c := plan.Clock{IsSet: true, Unit: t.unit, IsUnitKnown: w.plainRow == plan.NoRow, Stamped: map[string]timeline.StampedSide{}}
	c.Starts = slices.Repeat([]int64{plan.NoTime}, p.Table.Len())
	c.Ends = slices.Clone(c.Starts)
	for _, f := range w.files {
		hasEnds := w.functionsWithEnds(p, f)
		for _, r := range f.requests {
			shape := f.shape
			// A message that was consumed, or a marker beside durations, has one time.
			isInstant := (p.Kind != vocab.Requests && !hasEnds[r.Name]) || (r.IsMarker() && t.stampsEnd(shape) && !w.second[r.Call].Known)
			if isInstant {
				shape = oneTime
			}
			for _, row := range [...]int{int(r.Call), r.Last()} {
				var fits bool
				if c.Starts[row], c.Ends[row], fits = w.spanOfRow(row, shape, t); !fits {
					return plan.Clock{}, p.Table.Errorf(row, "expected a time or duration of less than 146 years, found more; check --time-unit and --duration-unit")
				}
			}
		}
		file := p.Table.Files[p.Table.FileOf(f.requests[0].Last())]
		switch {
		case t.stampsEnd(f.shape):
			c.Stamped[file] = timeline.EndStamped
		case f.hasDurations():
			c.Stamped[file] = timeline.StartStamped
		}
	}
	c.Rounding = w.rounding(p, t)
	return c, nil
}

// functionsWithEnds returns the functions for which some line has an end or a duration. In a log of requests all need one.
func (w *writtenTimes) functionsWithEnds(p *plan.Plan, f fileLayout) map[string]bool {
	if p.Kind == vocab.Requests || f.shape < startAndEnd {
		return nil
	}
	names := map[string]bool{}
	for _, r := range f.requests {
		if w.second[r.Call].Known {
			names[r.Name] = true
		}
	}
	return names
}

// rounding returns by how much two requests that seem to follow each other may have overlapped. A write that is logged
// with the start 100 ms and the duration 0 ms may have run from 100.9 ms to 101.8 ms. A read with the start 101 ms then
// need not see it.
func (w *writtenTimes) rounding(p *plan.Plan, t timing) time.Duration {
	var timeSteps, durationSteps []time.Duration
	for _, f := range w.files {
		if !slices.ContainsFunc(f.requests, func(r plan.Request) bool { return !r.IsMarker() }) {
			continue
		}
		timeSteps = append(timeSteps, w.stepOfTimes(p, f, t))
		if f.hasDurations() {
			durationSteps = append(durationSteps, w.stepOfDurations(f, t))
		}
	}
	if len(timeSteps) == 0 {
		return 0
	}
	coarsestTime := slices.Max(timeSteps)
	finest := slices.Min(slices.Concat(timeSteps, durationSteps))
	coarsestDuration := slices.Max(append(durationSteps, 0))
	switch {
	case coarsestDuration == 0 && coarsestTime == finest:
		return 0 // rounding all times alike keeps their order, or makes them equal
	case min(coarsestTime, coarsestDuration) <= finest:
		// All differences are multiples of the smaller step, so the sum of the errors is never reached.
		return max(coarsestTime, coarsestDuration)
	}
	return coarsestTime + coarsestDuration
}

// stepOfTimes returns the largest of 1 s, 1 ms, 1 µs and 1 ns that fits the times of a file.
func (w *writtenTimes) stepOfTimes(p *plan.Plan, f fileLayout, t timing) time.Duration {
	step := time.Second
	showsFraction := false
	w.eachTime(f, func(_ int, at *cell.Stamp) {
		n, _ := inNanoseconds(*at, t.unit)
		step = min(step, unitOfStamp(*at, t.unit))
		showsFraction = showsFraction || at.ShowsFraction
		for n%int64(step) != 0 {
			step /= 1000
		}
	})
	// A script that acts once a second may log 12.000 and 13.000, and mean it.
	if step == time.Second && showsFraction && !w.clientRepeatsTime(p, f) {
		return time.Millisecond
	}
	return step
}

func (w *writtenTimes) clientRepeatsTime(p *plan.Plan, f fileLayout) bool {
	last := map[caller]cell.Stamp{}
	return f.hasDurations() && p.Has(vocab.Process) && slices.ContainsFunc(f.requests, func(r plan.Request) bool {
		client := clientOfRequest(p, r)
		before := last[client]
		last[client] = w.first[r.Call]
		return before == w.first[r.Call]
	})
}

// stepOfDurations returns 1 s if all durations are written as whole seconds, and otherwise at most 1 ms.
func (w *writtenTimes) stepOfDurations(f fileLayout, t timing) time.Duration {
	step := time.Second
	for _, r := range f.requests {
		took := w.second[r.Call]
		if !took.Known {
			continue
		}
		length, _ := inNanoseconds(took, t.durationUnit)
		step = min(step, unitOfStamp(took, t.durationUnit))
		if took.ShowsFraction {
			step = min(step, time.Millisecond)
		}
		for length%int64(step) != 0 {
			step = min(step/10, time.Millisecond)
		}
	}
	return step
}

// describeUnit says what the unit of the times is, and why.
func describeUnit(p *plan.Plan, w *writtenTimes, a *plan.Account) {
	name := vocab.UnitNames[p.Clock.Unit]
	switch {
	case w.unitRow != plan.NoRow && w.first[w.unitRow].Date:
		p.Clock.Description = "dates in ISO 8601"
		a.Describe("times are ISO 8601")
	case w.unixUnit != 0:
		p.Clock.Description = name + ", by the look of the numbers"
		a.Describe("times are %s since 1970; if not, set --time-unit", name)
	case lexicon.Units[p.TimeUnit] != 0:
		p.Clock.Description = name + ", as given"
	case p.Clock.IsUnitKnown:
		p.Clock.Description = name + ", by the name of their field"
	case w.hasFractions && p.Clock.Unit == time.Second:
		p.Clock.Description = name + ", by the look of the numbers"
		a.Note("times have fractions, and are read as seconds; if not, set --time-unit")
	default:
		p.Clock.Description = name + ", by default"
	}
	isStandard := p.HasOwnNames && p.Clock.Unit == time.Nanosecond
	isGuess := !isStandard && (w.unixUnit != 0 || !p.Clock.IsUnitKnown)
	if isGuess && (p.Timed || p.ClockError > 0) {
		a.Guessed.TimeUnit = cmp.Or(a.Guessed.TimeUnit, vocab.UnitSymbols[p.Clock.Unit])
	}
}
