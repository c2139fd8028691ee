package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// Some logs do not show when a request ran. A collector stamps a line when it arrives, which may be long after the
// response, and a line with one time does not say how long its request took. Such times are first taken as exact. A
// failure stands only if it remains when they order no two clients.

// aboutOneSidedTimes is the id of the question about that.
const aboutOneSidedTimes = "one-sided times"

// askAboutOneSidedTimes returns the question for such a log, and otherwise nil.
func (r *reading) askAboutOneSidedTimes(h *histories.History) *mapping.Question {
	if r.ClockError > 0 || r.untimed {
		return nil
	}
	field := cmp.Or(r.FieldOfRole["time"], r.FieldOfRole["return"])
	q := &mapping.Question{ID: aboutOneSidedTimes, Field: field}
	exact := mapping.Choice{Text: "the times are exact", Mapping: mapping.Mapping{Fields: map[string]string{"call": field, "return": field}}}
	// The events of one program arrive in their order, however late. Only a lease also needs their times.
	isOneProgram := len(r.programs) <= 1 && !r.merging
	hasLeases := r.translation != nil && r.translation.Inferred.With(r.Mapping).Fields["lease"] != ""
	linesGiveOrder := !r.Intervals && isOneProgram && !hasLeases
	switch {
	case field == vocab.CollectorTime && !r.AssignsRoleTo(field) && !linesGiveOrder:
		q.Text = field + " is when a collector got each line, which may be long after the program wrote it; log the time in the program"
		if r.FieldOfRole["duration"] != "" {
			delete(exact.Fields, "call")
		}
	case r.suppliesDuration:
		q.Text = "each line has only one time, so requests may have overlapped; log their durations too"
		for _, name := range r.FieldsThatFit(gaps.Duration) {
			q.Text += fmt.Sprintf(", or if %s has them, set %s", name, mapping.FieldFlag("duration", name))
		}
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

// noteProgram notes which program wrote a line, by its prefix. It is enough to know of two.
func (r *reading) noteProgram(rec split.Record) {
	if len(r.programs) < 2 {
		r.programs = xslices.AppendNew(r.programs, [...]histories.Value{rec.Get("pod"), rec.Get("container"), rec.Get("host"), rec.Get("unit")})
	}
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
	function := m.BestNameForRole("f", names)
	return slices.ContainsFunc(split.ValuesIn(f.raw, function), isRequest) && !comeInPairs(f.raw, m.BestNameForRole("process", names), function)
}

// comeInPairs reports whether each client seems to log a call and a return. It then logs each function twice, and some
// field has one value in all calls, and others in the returns.
func comeInPairs(records []split.Record, client, function string) bool {
	open := map[histories.Value]split.Record{}
	pairs := map[histories.Field]int{} // by what the first line has, and the second does not
	for _, rec := range records {
		call, isOpen := open[rec.Get(client)]
		if !isOpen || rec.Get(function).IsNil() || call.Get(function) != rec.Get(function) {
			open[rec.Get(client)] = rec
			continue
		}
		delete(open, rec.Get(client))
		for _, field := range call.Fields {
			if rec.Get(field.Name) != field.Value {
				pairs[field]++
			}
		}
	}
	requests := len(split.ValuesIn(records, function))
	return slices.ContainsFunc(slices.Collect(maps.Values(pairs)), func(n int) bool { return n > 1 && 3*n > requests })
}

// inferClocks gives the role of the time to the only field with dates, if no field has a usual name for a time. Of two
// such fields, the earlier is the call and the later the return.
func (f *file) inferClocks() {
	m := f.layoutMapping()
	names := split.FieldNames(f.raw)
	hasTime := slices.ContainsFunc([]string{"time", "call", "return"}, func(role string) bool { return m.BestNameForRole(role, names) != "" })
	if hasTime || f.isTranslated || layout.HasCallsOrRequests(m, f.raw) {
		return
	}
	clocks := vocab.FilterNames(gaps.FindClocks(f.raw), func(name string) bool { return !m.AssignsRoleTo(name) && !slices.Contains(m.Ignore, name) })
	isEverLater := func(a, b string) bool {
		return slices.ContainsFunc(f.raw, func(rec split.Record) bool {
			x, _ := cell.ParseStamp(rec.Get(a), 0)
			y, _ := cell.ParseStamp(rec.Get(b), 0)
			return y.Known && cmp.Or(cmp.Compare(x.Whole, y.Whole), cmp.Compare(x.Part, y.Part)) > 0
		})
	}
	found := mapping.Mapping{}
	switch {
	case len(clocks) == 1:
		found.Fields = map[string]string{"time": clocks[0]}
	case len(clocks) == 2 && !isEverLater(clocks[0], clocks[1]):
		found.Fields = map[string]string{"call": clocks[0], "return": clocks[1]}
	}
	f.inferred = f.inferred.With(found)
}

// supplyDuration makes each request of a log with only one time begin and end at that time.
func (f *file) supplyDuration() {
	if f.isTranslated || !f.hasOnlyOneTime() {
		return
	}
	field := f.layoutMapping().BestNameForRole("time", split.FieldNames(f.raw))
	delete(f.inferred.Fields, "time")
	f.inferred = f.inferred.With(mapping.Mapping{Fields: map[string]string{"call": field, "return": field}})
	f.suppliesDuration = true
}
