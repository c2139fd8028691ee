package formats

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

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
	// A time in whole seconds says nothing about the milliseconds of the other end. If the
	// milliseconds were kept, two operations of one client in the same second would overlap.
	length -= length % f.stampResolution
	done.Time = call.Time
	switch {
	case !f.timing.stampIsEnd:
		done.Time += length
	case !took.known:
		f.moveEarlier(call, call.Time-f.firstStamp) // it may have been called at any time before
	default:
		f.moveEarlier(call, length)
	}
	if done.Time == histories.UnknownTime {
		done.Time++
	}
	return 2, nil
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

// setResolutions notes how coarse the times and the durations of the first operations are.
func (f *file) setResolutions(operations []timedOperation) {
	stamps := int64(time.Second)
	if len(operations) > 0 && !operations[0].at.date {
		stamps = int64(f.timing.stampUnit)
	}
	durations := int64(time.Millisecond)
	if f.timing.durationUnit != 0 {
		durations = int64(f.timing.durationUnit)
	}
	f.firstStamp = 0
	for i, op := range operations {
		at := f.timing.timeOf(op.at)
		if i == 0 || at-f.clock.origin < f.firstStamp {
			f.firstStamp = at - f.clock.origin
		}
		for at%stamps != 0 {
			stamps /= 1000
		}
		length, _ := f.timing.lengthOf(op.took)
		for length%durations != 0 {
			durations /= 10
		}
	}
	if durations < int64(time.Second) {
		durations = min(durations, int64(time.Millisecond))
	}
	f.stampResolution = stamps
	f.rounding = max(f.rounding, time.Duration(stamps), time.Duration(durations))
}

// askAboutRounding doubts a violation that depends on the last digit of a time. A write that is logged with the
// start 100 ms and the duration 0 ms may have run from 100.9 ms to 101.8 ms. A read with the start 101 ms then need
// not see it. With logged ends this cannot happen, since the end would be 101 ms too.
func (r *reading) askAboutRounding(h *histories.History, file string) {
	if !r.hasCloseOperations || r.ClockError > 0 {
		return
	}
	rounded := choice{text: fmt.Sprintf("they are rounded to %v", r.rounding), Mapping: Mapping{clockError: r.rounding}, support: excuse}
	if r.rounding >= time.Second && len(h.Operations) <= sampleSize {
		rounded.support = unlikelyExcuse // few operations are so slow that they reach into the next second
	}
	r.addQuestion(&question{
		id: "rounding", example: example{file: file},
		text:    fmt.Sprintf("some operations begin within %v after the computed end of another", r.rounding),
		choices: []choice{{text: "times and durations are exact", Mapping: Mapping{clockError: time.Nanosecond}}, rounded},
	})
}

// median returns the middle of some numbers, which it sorts, or 0.
func median[T cmp.Ordered](numbers []T) (middle T) {
	if len(numbers) == 0 {
		return middle
	}
	slices.Sort(numbers)
	return numbers[len(numbers)/2]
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
