package formats

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// Many scripts log one time and a duration for each operation. This file turns these into a call and a return.
// timing.go chooses how to read them if the names of the fields leave that open.

// findStampRole returns the role of the one time that goes with a duration: callRole, returnRole, or timeRole if
// its name does not say which of the two it is. ok is false if the records have no such pair.
func (l *layout) findStampRole(s *sample) (stampRole role, ok bool) {
	duration := l.bestNameForRole("duration", s.names)
	hasBothTimes := l.bestNameForRole("call", s.names) != "" && l.bestNameForRole("return", s.names) != ""
	if duration == "" || (hasBothTimes && !l.isRoleGiven("duration")) {
		return 0, false
	}
	// If only half of the records have a duration, they may be responses, and the others their requests.
	operations := s.operationRecords(l)
	if !l.isRoleGiven("duration") && 2*len(valuesIn(operations, duration)) <= len(operations) {
		return 0, false
	}
	candidates := []role{callRole, returnRole, timeRole}
	for _, mustBeGiven := range []bool{true, false} {
		for _, r := range candidates {
			if l.bestNameForRole(roleNames[r], s.names) != "" && (l.isRoleGiven(roleNames[r]) || !mustBeGiven) {
				return r, true
			}
		}
	}
	return 0, false
}

// operationWithDuration is like operation for the rest of a record that has one time and a duration.
func (f *file) operationWithDuration() (n int, err error) {
	call := &f.now[0]
	done := &f.now[1]
	l := f.layout
	at, err := f.requiredStamp(l.stampRole)
	if err != nil {
		return 0, err
	}
	if !call.Process.IsClient() && namedEvents[call.F] != nil {
		return f.eventInRow(at, at)
	}
	took, err := parseDuration(f.cols.get(durationRole))
	if err != nil {
		return 0, fmt.Errorf("%s: %w", l.firstField("duration"), err)
	}
	if err := f.completeOperation(took.known, durationRole); err != nil {
		return 0, err
	}
	if err := f.setTime(call, at); err != nil {
		return 0, err
	}
	if f.trial != nil {
		if took.known && !isOfFaults(f.cols) {
			f.trial.timed = append(f.trial.timed, timedOperation{call.Process, at, took, done.Type == histories.OK})
		}
		return 2, nil
	}
	length, fits := f.timing.lengthOf(took)
	if !fits {
		return 0, fmt.Errorf("expected a duration of less than 146 years, found %d; check --duration-unit", took.whole)
	}
	done.Time = call.Time
	switch {
	case !f.timing.stampIsEnd:
		done.Time += length
	case !took.known && call.Process != histories.Nemesis:
		call.Time = unknownStart
		f.timeline.hasUnknownStarts = true
	default:
		f.moveEarlier(call, length)
	}
	if done.Time == histories.UnknownTime {
		done.Time++
	}
	return 2, nil
}

// A stampedSide says which time of an operation is logged, if the other is computed from a duration.
type stampedSide uint8

const (
	bothStamped stampedSide = iota
	startStamped
	endStamped
)

func (f *file) stampedSide() stampedSide {
	switch {
	case !f.cols.hasDurations:
		return bothStamped
	case f.timing.stampIsEnd:
		return endStamped
	}
	return startStamped
}

// unknownStart is the time of a call if the record has only the time at which the client gave up.
const unknownStart = math.MinInt64 / 2

// resolveUnknownStarts moves such calls to the earliest time of all files, since they may have begun at any time.
func (t *timeline) resolveUnknownStarts() {
	earliest := int64(math.MaxInt64)
	for i := range int32(t.n) {
		s := t.span(i)
		if s.events[0].time == unknownStart {
			earliest = min(earliest, s.events[1].time)
		} else {
			earliest = min(earliest, s.events[0].time)
		}
	}
	for i := range int32(t.n) {
		if call := &t.span(i).events[0]; call.time == unknownStart {
			call.time = earliest
		}
	}
}

// moveEarlier moves an event back in time, perhaps to before the origin of the clock.
func (f *file) moveEarlier(it *item, by int64) {
	it.Time -= max(by, 0)
	if it.Time == histories.UnknownTime {
		it.Time--
	}
	f.clock.earliest = min(f.clock.earliest, it.Time)
}

// clockDuration matches what Python and pandas print for a duration: "0:00:00.012" and "0 days 00:00:00.012".
var clockDuration = regexp.MustCompile(`^(?:0 days )?(\d+):(\d\d):(\d\d(?:\.\d+)?)$`)

// parseDuration reads a number, or a text with a unit such as "12ms" or "12 ms". The result has a unit only
// for such a text. It is not known if the operation never returned.
func parseDuration(v histories.Value) (stamp, error) {
	if text, isText := v.Name(); isText {
		if text == "" || slices.Contains([]string{"nan", "nat", "na", "none"}, foldName(text)) || text == "-" {
			return stamp{}, nil
		}
		if strings.Contains(text, ":") {
			text = clockDuration.ReplaceAllString(text, "${1}h${2}m${3}s")
		}
		if text[0] == '.' { // as bc prints it
			text = "0" + text
		}
		v = histories.String(strings.ReplaceAll(text, " ", ""))
	}
	if isNever(v) || v == histories.Int(-1) {
		return stamp{}, nil
	}
	took, err := parseStamp(v, 0)
	if err != nil || took.date || took.whole < 0 || took.part < 0 {
		return stamp{}, fmt.Errorf("expected a duration such as 12 or 2.5ms, found %.40q", wordOf(v))
	}
	return took, nil
}
