package convert

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Some logs do not show when a request ran. A collector stamps a line when it arrives, which may be long after the
// response, and a line with one time does not say how long its request took. Such times are first taken as exact. A
// failure stands only if it remains when they order no two clients.

// askAboutOneSidedTimes returns the question for such a log, and otherwise nil.
func (r *reading) askAboutOneSidedTimes(h *histories.History) *mapping.Question {
	if r.ClockError > 0 || r.untimed {
		return nil
	}
	field := cmp.Or(r.FieldOfRole["time"], r.FieldOfRole["return"])
	q := &mapping.Question{ID: "one-sided times", Field: field}
	exact := mapping.Choice{Text: "the times are exact", Mapping: mapping.Mapping{Fields: map[string]string{"call": field, "return": field}}}
	switch {
	case field == vocab.CollectorTime && !r.AssignsRoleTo(field):
		q.Text = field + " is when a collector got each line, which may be long after the program wrote it; log the time in the program"
		if r.FieldOfRole["duration"] != "" {
			delete(exact.Fields, "call")
		}
	case r.SuppliesDuration:
		q.Text = "each line has only one time, so requests may have overlapped; log their durations too"
	default:
		return nil
	}
	if !r.Intervals || r.translation != nil {
		exact.Fields = map[string]string{"time": field}
	}
	unordered := mapping.Mapping{ChosenClockError: lengthOf(h).Truncate(time.Second) + time.Second}
	q.Choices = []mapping.Choice{exact, {Text: "the times order no two clients", Mapping: unordered, Support: mapping.Doubt}}
	return q
}

// lengthOf returns the time from the first event of a history to the beginning of its last operation or event.
func lengthOf(h *histories.History) time.Duration {
	var times []int64
	if n := len(h.Operations); n > 0 {
		times = append(times, h.Operations[0].Call, h.Operations[n-1].Call)
	}
	for _, e := range h.Faults {
		times = append(times, e.Time)
	}
	if len(times) == 0 {
		return 0
	}
	return time.Duration(slices.Max(times) - slices.Min(times))
}

// hasOnlyOneTime reports whether the first records are requests, each with a time but no start, end or duration. The
// checks of levels without real time take such records as they are.
func (f *file) hasOnlyOneTime() bool {
	m := f.layoutMapping()
	names := split.FieldNames(f.raw)
	has := func(role string) bool { return m.BestNameForRole(role, names) != "" || m.IsRoleGiven(role) }
	hasOneTime := m.BestNameForRole("time", names) != "" && !has("call") && !has("return") && !has("duration")
	if !hasOneTime || f.AllowsUntimed || layout.HasCallsOrRequests(m, f.raw) {
		return false
	}
	isRequest := func(v histories.Value) bool {
		function := m.ModelFunction(v)
		known := functions.Named(function)
		return (known.Known() && !known.HasSteps()) || vocab.SignOf(function) != 0
	}
	return slices.ContainsFunc(split.ValuesIn(f.raw, m.BestNameForRole("f", names)), isRequest)
}

// supplyDuration makes each request of a log with only one time begin and end at that time.
func (f *file) supplyDuration() {
	if f.isTranslated || !f.hasOnlyOneTime() {
		return
	}
	field := f.layoutMapping().BestNameForRole("time", split.FieldNames(f.raw))
	f.inferred = f.inferred.With(mapping.Mapping{Fields: map[string]string{"call": field, "return": field}})
	f.SuppliesDuration = true
}
