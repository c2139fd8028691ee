package convert

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// unitOf returns the unit of one file's numbers, and whether it is more than the default.
func (r *reading) unitOf(stamps []placedStamp) (unit time.Duration, found bool) {
	var numbers []int64
	fractions := false
	for _, at := range stamps {
		if at.Known && at.Unit == 0 {
			numbers = append(numbers, at.Whole)
			fractions = fractions || at.Part != 0
		}
	}
	unit = vocab.UnixUnit(numbers)
	if r.Unit == 0 && len(numbers) > 0 && (!r.OwnNames || fractions || unit > time.Nanosecond) {
		r.unexplained.TimeUnit = "ns"
	}
	switch {
	case r.Unit != 0 || len(numbers) == 0:
		return r.Unit, true
	case r.timings.GuessedUnit != 0:
		return r.timings.GuessedUnit, true
	case unit > time.Nanosecond:
		r.noteChange("times are %s since 1970; if not, set --time-unit", vocab.UnitNames[unit])
		return unit, true
	case fractions && unit == 0:
		r.changed = true
		r.addNote("times have fractions, and are read as seconds; if not, set --time-unit")
		r.fractions = true
		return time.Second, true
	}
	return time.Nanosecond, unit != 0
}

type placedStamp struct {
	cell.Stamp
	line int
}

// groupedTime returns a time that may have a point between thousands, or nil. The order
// depends on this if the other times are whole numbers below 1000, as in 20, 990, 1.500.
func groupedTime(stamps []placedStamp) (grouped *placedStamp) {
	plain := false
	for i, at := range stamps {
		switch {
		case at.Grouped:
			grouped = cmp.Or(grouped, &stamps[i])
		case at.Part != 0 || at.Whole >= 1000:
			return nil
		default:
			plain = plain || at.Whole > 0
		}
	}
	if !plain {
		return nil
	}
	return grouped
}

// clock says from when the times of a history count. Dates and negative times count from the first.
type clock struct {
	file             string // the first one
	set              bool
	origin, earliest int64
}

// rebaseTimes moves the times of a history whose earliest event came late in the file.
func (c *clock) rebaseTimes(h *histories.History) {
	if c.earliest >= 0 {
		return
	}
	move := func(t *int64) {
		if *t != histories.UnknownTime && *t != histories.OpenTime {
			*t -= c.earliest
		}
	}
	for i := range h.Operations {
		move(&h.Operations[i].Call)
		move(&h.Operations[i].Return)
	}
	for i := range h.Faults {
		move(&h.Faults[i].Time)
	}
}

// setClock finds the unit of a file's times from the first of them.
func (f *file) setClock(stamps []placedStamp) error {
	if len(stamps) == 0 {
		return nil
	}
	at := timeline.Item{File: f.name, Line: stamps[0].line}
	unit, found := f.unitOf(stamps)
	if f.clock.set && found != f.unitKnown {
		return at.Errorf("expected times of the same kind as in %s; set --time-unit", f.clock.file)
	}
	f.unit = unit
	f.unitKnown = found
	if a, b := stamps[0], stamps[len(stamps)-1]; f.Unit == 0 && a.Unit == 0 && unit == time.Second && a.Whole > 40_000 && a.Whole < 55_000 && b.Whole-a.Whole <= 1 {
		return at.Errorf("the times may be a spreadsheet's days since 1900; save them as ISO 8601, or set --time-unit s if they are seconds")
	}
	if s := groupedTime(stamps); s != nil && f.Unit == 0 {
		at.Line = s.line
		return at.Errorf("the point in the time %d.%03d may separate thousands; save the times without separators, or set --time-unit if it begins a fraction", s.Whole, s.Part/1e6)
	}
	first := int64(math.MaxInt64)
	for _, s := range stamps {
		if s.Date {
			f.hasDates = true
			f.noteChange("times are ISO 8601")
		}
		if n, err := f.stampToNanoseconds(s.Stamp); s.Known && err == nil {
			first = min(first, n)
		}
	}
	if !f.clock.set {
		f.clock = (clock{file: f.name, set: true})
		if first < 0 || (first >= 1e18 && first < math.MaxInt64) {
			f.clock.origin = first
		}
	}
	return nil
}

func (f *file) stampToNanoseconds(s cell.Stamp) (int64, error) {
	unit := f.Unit // cmp.Or is too slow here
	if unit == 0 {
		unit = time.Duration(s.Unit)
	}
	if unit == 0 {
		unit = max(f.unit, time.Nanosecond)
	}
	if s.Date {
		unit = time.Second
	} else if s.Part != 0 && s.Unit == 0 && !f.unitKnown {
		return 0, errors.New("expected a whole number as in the first times, found a fraction; set --time-unit")
	}
	n, fits := s.ToNanoseconds(unit)
	if !fits {
		return 0, fmt.Errorf("expected a time of less than 146 years, found %d; check --time-unit", s.Whole)
	}
	return n, nil
}

// setTime sets the time of an event. The trial only collects the times.
func (f *file) setTime(it *timeline.Item, s cell.Stamp) error {
	it.Time = histories.UnknownTime
	if f.trial != nil {
		f.trial.stamps = append(f.trial.stamps, placedStamp{s, it.Line})
	}
	if f.trial != nil || !s.Known {
		return nil
	}
	n, err := f.stampToNanoseconds(s)
	if it.Time = n - f.clock.origin; it.Time < 0 {
		it.Time-- // so that it is not UnknownTime
		f.clock.earliest = min(f.clock.earliest, it.Time)
	}
	return err
}
