package formats

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

var (
	units = map[string]time.Duration{
		"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "ms": time.Millisecond, "s": time.Second,
		"nanos": time.Nanosecond, "micros": time.Microsecond, "millis": time.Millisecond, "seconds": time.Second,
	}
	unitNames = map[time.Duration]string{
		time.Nanosecond: "nanoseconds", time.Microsecond: "microseconds", time.Millisecond: "milliseconds", time.Second: "seconds",
	}
)

// ParseUnit returns the unit with a name; 0 for auto.
func ParseUnit(name string) (time.Duration, error) {
	if units[name] == 0 && name != "auto" {
		return 0, fmt.Errorf("expected auto, ns, us, ms or s, found %q", name)
	}
	return units[name], nil
}

// stamp is a time as it was written: whole units and billionths of one.
type stamp struct {
	whole       int64
	part, unit  int32 // unit is in nanoseconds, 0 if the file does not say it
	known, date bool
	grouped     bool // written like 1.500, where the point may separate thousands
}

var dateLayouts = []string{
	"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05", "2006-01-02 15:04:05Z0700", "2006-01-02 15:04:05Z07",
	"2006-01-02 15:04:05 Z07:00", "2006-01-02 15:04:05 -0700", "2006-01-02 15:04:05 -0700 MST", "2006-01-02 15:04:05 UTC",
	"2006/01/02 15:04:05", "20060102T150405Z0700",
}

// parseStamp reads a number or an ISO 8601 time. unit is that of numbers, if it is known.
func parseStamp(v histories.Value, unit time.Duration) (stamp, error) {
	if n, ok := v.AsInt(); ok || v.IsNil() {
		return stamp{whole: n, unit: int32(unit), known: ok}, nil
	}
	if tag, inner, _ := v.Untag(); tag == "inst" {
		v = inner
	}
	text := strings.TrimSpace(v.String())
	if f, ok := v.AsFloat(); ok {
		text = strconv.FormatFloat(f, 'f', -1, 64)
	}
	whole, part, _ := strings.Cut(text, ".")
	if a, b, ok := strings.Cut(text, ","); ok && (len(b) != 3 || len(a) > 3 || a == "0") { // 1,500 may be 1500
		whole, part = a, b
	}
	if n, err := strconv.ParseInt(whole, 10, 64); err == nil && strings.Trim(part, "0123456789") == "" {
		billionths, _ := strconv.Atoi((part + "000000000")[:9])
		if whole[0] == '-' {
			billionths = -billionths
		}
		_, isFloat := v.AsFloat()
		grouped := !isFloat && len(part) == 3 && 0 < n && n < 1000
		return stamp{whole: n, part: int32(billionths), unit: int32(unit), known: true, grouped: grouped}, nil
	}
	date, _, _ := strings.Cut(text, " m=") // Go adds its monotonic clock
	if len(date) > 10 && date[10] == 'T' {
		date = date[:10] + " " + date[11:]
	}
	for _, layout := range dateLayouts {
		if t, err := time.Parse(layout, date); err == nil {
			return stamp{whole: t.Unix(), part: int32(t.Nanosecond()), unit: int32(time.Second), known: !t.IsZero(), date: true}, nil
		}
	}
	return stamp{}, fmt.Errorf("expected a time: a number with all its digits and no separators, or ISO 8601 such as 2025-01-02T10:00:00.5Z, found %.40q", text)
}

// pace is what the unit of times is guessed from, in that unit: their range, and the mean time
// from one event to the next.
type pace struct{ first, last, step int64 }

func paceOf(times []int64) pace {
	if len(times) == 0 {
		return pace{}
	}
	first, last := slices.Min(times), slices.Max(times)
	return pace{first, last, (last - first) / int64(len(times))}
}

// unixUnit returns the unit in which the times are dates from 2001 to 2049, with less than
// ten minutes between events, or 0.
func (p pace) unixUnit() time.Duration {
	for unit := time.Second; unit > 0; unit /= 1000 {
		if n := int64(time.Second / unit); p.first/n >= 1e9 && p.last/n < 25e8 && p.step/n < 600 {
			return unit
		}
	}
	return 0
}

// nanoseconds converts a stamp, and reports whether it fits.
func (s stamp) nanoseconds(unit time.Duration) (int64, bool) {
	most := math.MaxInt64/2/int64(unit) - 1
	return s.whole*int64(unit) + int64(s.part)*int64(unit)/1e9, -most < s.whole && s.whole < most
}

// unitOf returns the unit of one file's numbers, and whether it is more than the default.
func (r *reading) unitOf(items []item) (unit time.Duration, found bool) {
	var numbers []int64
	fractions := false
	for i := range items {
		if at := items[i].at; at.known && at.unit == 0 {
			numbers, fractions = append(numbers, at.whole), fractions || at.part != 0
		}
	}
	switch unit = paceOf(numbers).unixUnit(); {
	case r.Unit != 0 || len(numbers) == 0:
		return r.Unit, true
	case unit > time.Nanosecond:
		r.change("times are %s since 1970; if not, set --time-unit", unitNames[unit])
		return unit, true
	case fractions && unit == 0:
		r.change("times have fractions, and are read as seconds; if not, set --time-unit")
		return time.Second, true
	}
	return time.Nanosecond, unit != 0
}

// groupedTime returns an item whose time may have a point between thousands, or nil. The order
// depends on this if the other times are whole numbers below 1000, as in 20, 990, 1.500.
func groupedTime(items []item) *item {
	var grouped *item
	plain := false
	for i := range items {
		switch at := items[i].at; {
		case at.grouped:
			grouped = cmp.Or(grouped, &items[i])
		case at.part != 0 || at.whole >= 1000:
			return nil
		default:
			plain = plain || at.whole > 0
		}
	}
	if !plain {
		return nil
	}
	return grouped
}

// setTimes converts all times to nanoseconds. Dates count from the first event.
func (r *reading) setTimes(items []item) error {
	first := int64(math.MaxInt64)
	for from, to := 0, 0; from < len(items); from = to {
		for to < len(items) && items[to].file == items[from].file {
			to++
		}
		unit, found := r.unitOf(items[from:to])
		if from > 0 && found != r.unitKnown {
			return items[from].fail("expected times of the same kind as in %s; set --time-unit", items[0].file)
		}
		r.unitKnown = found
		if a, b := items[from].at, items[to-1].at; r.Unit == 0 && a.unit == 0 && unit == time.Second && a.whole > 40_000 && a.whole < 55_000 && b.whole-a.whole <= 1 {
			return items[from].fail("the times may be a spreadsheet's days since 1900; save them as ISO 8601, or set --time-unit s if they are seconds")
		}
		if it := groupedTime(items[from:to]); it != nil && r.Unit == 0 {
			return it.fail("the point in the time %d.%03d may separate thousands; save the times without separators, or set --time-unit if it begins a fraction", it.at.whole, it.at.part/1e6)
		}
		for i := from; i < to; i++ {
			it, fits := &items[i], true
			switch {
			case !it.at.known:
				continue
			case it.at.date:
				r.change("times are ISO 8601")
				it.Time, fits = it.at.nanoseconds(time.Second)
			default:
				it.Time, fits = it.at.nanoseconds(cmp.Or(r.Unit, time.Duration(it.at.unit), unit))
			}
			if first = min(first, it.Time); !fits {
				return it.fail("expected a time of less than 146 years, found %d; check --time-unit", it.at.whole)
			}
		}
	}
	for i := range items {
		if items[i].at.known && (first < 0 || first >= 1e18) {
			items[i].Time -= first
		}
	}
	return nil
}

// checkUnit doubts times that count as nanoseconds only by default, if that makes operations
// faster than any network. It returns an error if the verdict depends on them.
func (r *reading) checkUnit(h *histories.History) error {
	if r.Unit != 0 || r.unitKnown || r.indexed && h.Whole { // a recorder wrote it
		return nil
	}
	const quick = 10_000
	var took []int64
	for i := range h.Operations[:min(len(h.Operations), 1000)] {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && op.Call >= 0 && op.Return >= 0 {
			took = append(took, op.Return-op.Call)
		}
	}
	slices.Sort(took)
	switch {
	case len(took) == 0 || took[len(took)/2] >= quick:
	case r.Timed:
		return fmt.Errorf("the unit of the times is not known, and a bound on staleness needs it: in nanoseconds, a typical operation took %d; set --time-unit to ns, us, ms or s", took[len(took)/2])
	case !r.indexed:
		r.note("times are read as nanoseconds, though a typical operation then took only %d; if not, set --time-unit", took[len(took)/2])
	}
	return nil
}
