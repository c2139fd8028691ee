package convert

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/timing"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// Many scripts log one time and a duration for each operation. This file turns these into a call and a return.
// Package timing chooses how to read them if the names of the fields leave that open.

// operationWithDuration is like operation for the rest of a record that has one time and a duration.
func (f *file) operationWithDuration() (n int, err error) {
	call := &f.now[0]
	done := &f.now[1]
	l := f.layout
	at, err := f.requiredStamp(l.StampRole)
	if err != nil {
		return 0, err
	}
	if !call.Process.IsClient() && vocab.NamedEvents[call.F] != nil {
		return f.eventInRow(at, at)
	}
	took, err := cell.ParseDuration(f.cols.Get(layout.DurationRole))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", l.FirstField("duration"), err)
	}
	if err := f.completeOperation(took.Known, layout.DurationRole); err != nil {
		return 0, err
	}
	if err := f.setTime(call, at); err != nil {
		return 0, err
	}
	if f.trial != nil {
		if took.Known && !layout.IsOfFaults(f.cols) {
			f.trial.timed = append(f.trial.timed, timing.TimedOperation{Client: call.Process, At: at, Took: took, Succeeded: done.Type == histories.OK})
		}
		return 2, nil
	}
	length, fits := f.timings.Chosen.LengthOf(took)
	if !fits {
		return 0, fmt.Errorf("expected a duration of less than 146 years, found %d; check --duration-unit", took.Whole)
	}
	done.Time = call.Time
	switch {
	case !f.timings.Chosen.StampIsEnd:
		done.Time += length
	case !took.Known && call.Process != histories.Nemesis:
		call.Time = timeline.UnknownStart
		f.timeline.HasUnknownStarts = true
	default:
		f.moveEarlier(call, length)
	}
	if done.Time == histories.UnknownTime {
		done.Time++
	}
	return 2, nil
}

func (f *file) stampedSide() timeline.StampedSide {
	switch {
	case !f.cols.HasDurations:
		return timeline.BothStamped
	case f.timings.Chosen.StampIsEnd:
		return timeline.EndStamped
	}
	return timeline.StartStamped
}

// moveEarlier moves an event back in time, perhaps to before the origin of the clock.
func (f *file) moveEarlier(it *timeline.Item, by int64) {
	it.Time -= max(by, 0)
	if it.Time == histories.UnknownTime {
		it.Time--
	}
	f.clock.earliest = min(f.clock.earliest, it.Time)
}

// askAboutTiming notes a guess about times and durations, and asks if there are other choices. q may be nil.
func (f *file) askAboutTiming(q *mapping.Question) {
	if q == nil {
		return
	}
	q.Example = mapping.Example{File: f.name, Line: f.raw[0].Line, Fields: f.layout.UsedFields().Quotable(f.raw[0].Fields)}
	f.addNote("assumed that %s", q.Choices[0].Text)
	if len(q.Choices) > 1 {
		f.questions.Add(q)
	}
}
