package formats

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

var (
	unitNames = map[time.Duration]string{
		time.Nanosecond: "nanoseconds", time.Microsecond: "microseconds", time.Millisecond: "milliseconds", time.Second: "seconds",
	}
	unitSymbols = map[time.Duration]string{time.Nanosecond: "ns", time.Microsecond: "us", time.Millisecond: "ms", time.Second: "s"}
)

// ParseUnit returns the unit with a name; 0 for auto.
func ParseUnit(name string) (time.Duration, error) {
	if lexicon.Units[name] == 0 && name != "auto" {
		return 0, fmt.Errorf("no unit %q; %s", name, suggest.Among(name, []string{"auto", "ms", "us", "ns", "s"}))
	}
	return lexicon.Units[name], nil
}

// unitOfField returns the unit that the name of a field gives, or 0. usual are the names of its role,
// to which a unit may be attached without a gap, as in callms.
func unitOfField(name string, usual []string) time.Duration {
	unit := lexicon.Unit(name)
	for _, prefix := range usual {
		if rest, ok := strings.CutPrefix(foldName(lastPart(name)), prefix); ok {
			unit = cmp.Or(unit, lexicon.Units[rest])
		}
	}
	return unit
}

// isNever reports whether a time says that an operation never returned. Programs write the largest
// number of their language for that.
func isNever(v histories.Value) bool {
	const largestExactFloat = 1<<53 - 1 // as in JavaScript
	if n, ok := v.AsInt(); ok {
		return n == math.MaxInt64 || n == math.MaxInt32 || n == math.MaxUint32 || n == largestExactFloat
	}
	text, isText := v.Name()
	if isText && len(text) > len("2006-01") && text[4] == '-' {
		return strings.HasPrefix(text, "9999-12-31")
	}
	if !isText {
		text = strings.TrimRight(v.EDN(), "NM")
	}
	x, err := strconv.ParseFloat(strings.TrimPrefix(text, "##"), 64)
	return (err == nil || errors.Is(err, strconv.ErrRange)) && (x >= 9.22e18 || x == math.MaxInt32 || x == math.MaxUint32 || x == largestExactFloat)
}

// stamp is a time as it was written: whole units and billionths of one.
type stamp struct {
	whole         int64
	part, unit    int32 // unit is in nanoseconds, 0 if the file does not say it
	known, date   bool
	grouped       bool // written like 1.500, where the point may separate thousands
	showsFraction bool // written more finely than in whole units, as 12.000 and the duration 0ms are
}

var dateLayouts = []string{
	"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05", "2006-01-02 15:04:05Z0700", "2006-01-02 15:04:05Z07",
	"2006-01-02 15:04:05 Z07:00", "2006-01-02 15:04:05 -0700", "2006-01-02 15:04:05 -0700 MST", "2006-01-02 15:04:05 UTC",
	"2006/01/02 15:04:05", "20060102T150405Z0700",
}

// parseStamp reads a number or an ISO 8601 time. unit is the unit of a plain number, if it is known.
func parseStamp(v histories.Value, unit time.Duration) (stamp, error) {
	if n, ok := v.AsInt(); ok || v.IsNil() {
		return stamp{whole: n, unit: int32(unit), known: ok}, nil
	}
	if f, ok := v.AsFloat(); ok && f >= 0 && f < 1<<20 { // small enough for nine exact decimals
		n := int64(math.Round(f * 1e9))
		return stamp{whole: n / 1e9, part: int32(n % 1e9), unit: int32(unit), known: true, showsFraction: true}, nil
	}
	if tag, inner, _ := v.Untag(); tag == "inst" {
		v = inner
	}
	var text string
	if f, ok := v.AsFloat(); ok {
		text = strconv.FormatFloat(f, 'f', -1, 64)
	} else {
		text = strings.TrimSpace(v.String())
	}
	if t, ok := parseDate(text); ok {
		return stamp{whole: t.Unix(), part: int32(t.Nanosecond()), unit: int32(time.Second), known: !t.IsZero(), date: true, showsFraction: strings.ContainsAny(text, ".,")}, nil
	}
	text, exponent := withoutExponent(text)
	whole, part, _ := strings.Cut(text, ".")
	if a, b, ok := strings.Cut(text, ","); ok && (len(b) != 3 || len(a) > 3 || a == "0") { // 1,500 may be 1500
		whole = a
		part = b
	}
	if n, err := strconv.ParseInt(whole, 10, 64); err == nil && (part == "" || isDigits(part)) {
		billionths := 0
		for i := range 9 {
			billionths *= 10
			if i < len(part) {
				billionths += int(part[i] - '0')
			}
		}
		if whole[0] == '-' {
			billionths = -billionths
		}
		_, isFloat := v.AsFloat()
		grouped := !isFloat && !exponent && len(part) == 3 && 0 < n && n < 1000
		return stamp{whole: n, part: int32(billionths), unit: int32(unit), known: true, grouped: grouped, showsFraction: isFloat || part != ""}, nil
	}
	if d, err := time.ParseDuration(text); err == nil {
		return stamp{whole: int64(d / time.Second), part: int32(d % time.Second), unit: int32(time.Second), known: true, showsFraction: strings.ContainsAny(text, ".nuµ") || strings.HasSuffix(text, "ms")}, nil
	}
	return stamp{}, fmt.Errorf("expected a time: a number with all its digits and no separators, a duration such as 2.5ms, or ISO 8601 such as 2025-01-02T10:00:00.5Z, found %.40q", text)
}

func parseDate(text string) (t time.Time, ok bool) {
	if len(text) < len("20060102T150405") || (text[4] != '-' && text[4] != '/' && text[8] != 'T') {
		return t, false
	}
	if text[10] == 'T' && text[len(text)-1] == 'Z' {
		if t, err := time.Parse(time.RFC3339, text); err == nil {
			return t, true
		}
	}
	text, _, _ = strings.Cut(text, " m=") // Go adds its monotonic clock
	if len(text) < len("20060102T150405") {
		return t, false
	}
	if text[4] == '-' { // package time has a fast way for this layout
		usual := text
		if text[10] == ' ' {
			usual = text[:10] + "T" + text[11:]
		}
		if !strings.ContainsAny(text[11:], "Z+- ") {
			usual += "Z"
		}
		if t, err := time.Parse(time.RFC3339, usual); err == nil {
			return t, true
		}
	}
	if text[10] == 'T' {
		text = text[:10] + " " + text[11:]
	}
	for _, layout := range dateLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	return t, false
}

// withoutExponent turns 1.0005E+03 into 1000.5. It leaves 1.7E+12, whose last digits were rounded away.
func withoutExponent(text string) (plain string, changed bool) {
	at := strings.LastIndexByte(text, 'E')
	if at < 0 {
		at = strings.LastIndexByte(text, 'e')
	}
	if at < 0 {
		return text, false
	}
	mantissa := strings.Replace(text[:at], ",", ".", 1)
	_, part, _ := strings.Cut(mantissa, ".")
	exponent, err := strconv.Atoi(text[at+1:])
	if err != nil || exponent > len(part) || exponent < -30 {
		return text, false
	}
	n, ok := new(big.Rat).SetString(mantissa + text[at:])
	if !ok {
		return text, false
	}
	return n.FloatString(9), true
}

// dateCache is the last date that was parsed. Most of the next ones differ only in their fractions.
type dateCache struct {
	text, zone string
	whole      int64
}

// parse is like parseStamp, but is faster for a date that differs from the cached one only in its
// fraction of a second.
func (s *dateCache) parse(v histories.Value, unit time.Duration) (stamp, error) {
	const n = len("2006-01-02T15:04:05.")
	text, _ := v.AsString()
	if len(text) <= n || text[n-1] != '.' {
		return parseStamp(v, unit)
	}
	end := n
	part := int32(0)
	for scale := int32(1e8); end < len(text) && text[end]-'0' <= 9; end, scale = end+1, scale/10 {
		part += int32(text[end]-'0') * scale
	}
	if end > n && text[:n] == s.text && text[end:] == s.zone {
		return stamp{whole: s.whole, part: part, unit: int32(time.Second), known: true, date: true, showsFraction: true}, nil
	}
	at, err := parseStamp(v, unit)
	if at.date && at.known && at.part == part {
		*s = dateCache{text[:n], text[end:], at.whole}
	}
	return at, err
}

// unixUnit returns the unit in which times are dates, or 0.
func unixUnit(times []int64) time.Duration {
	if len(times) == 0 {
		return 0
	}
	return lexicon.UnixUnit(slices.Min(times), slices.Max(times), len(times))
}

// toNanoseconds converts a stamp, and reports whether it fits.
func (s stamp) toNanoseconds(unit time.Duration) (int64, bool) {
	return s.whole*int64(unit) + int64(s.part)*int64(unit)/1e9, math.Abs(float64(s.whole)*float64(unit)) < math.MaxInt64/2-2e9
}

// unitOf returns the unit of one file's numbers, and whether it is more than the default.
func (r *reading) unitOf(stamps []placedStamp) (unit time.Duration, found bool) {
	var numbers []int64
	fractions := false
	for _, at := range stamps {
		if at.known && at.unit == 0 {
			numbers = append(numbers, at.whole)
			fractions = fractions || at.part != 0
		}
	}
	unit = unixUnit(numbers)
	if r.Unit == 0 && len(numbers) > 0 && (!r.ownNames || fractions || unit > time.Nanosecond) {
		r.unexplained.TimeUnit = "ns"
	}
	switch {
	case r.Unit != 0 || len(numbers) == 0:
		return r.Unit, true
	case r.guessedUnit != 0:
		return r.guessedUnit, true
	case unit > time.Nanosecond:
		r.noteChange("times are %s since 1970; if not, set --time-unit", unitNames[unit])
		return unit, true
	case fractions && unit == 0:
		r.noteChange("times have fractions, and are read as seconds; if not, set --time-unit")
		r.fractions = true
		return time.Second, true
	}
	return time.Nanosecond, unit != 0
}

type placedStamp struct {
	stamp
	line int
}

// groupedTime returns a time that may have a point between thousands, or nil. The order
// depends on this if the other times are whole numbers below 1000, as in 20, 990, 1.500.
func groupedTime(stamps []placedStamp) (grouped *placedStamp) {
	plain := false
	for i, at := range stamps {
		switch {
		case at.grouped:
			grouped = cmp.Or(grouped, &stamps[i])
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
	at := item{file: f.name, line: stamps[0].line}
	unit, found := f.unitOf(stamps)
	if f.clock.set && found != f.unitKnown {
		return at.errorf("expected times of the same kind as in %s; set --time-unit", f.clock.file)
	}
	f.unit = unit
	f.unitKnown = found
	if a, b := stamps[0], stamps[len(stamps)-1]; f.Unit == 0 && a.unit == 0 && unit == time.Second && a.whole > 40_000 && a.whole < 55_000 && b.whole-a.whole <= 1 {
		return at.errorf("the times may be a spreadsheet's days since 1900; save them as ISO 8601, or set --time-unit s if they are seconds")
	}
	if s := groupedTime(stamps); s != nil && f.Unit == 0 {
		at.line = s.line
		return at.errorf("the point in the time %d.%03d may separate thousands; save the times without separators, or set --time-unit if it begins a fraction", s.whole, s.part/1e6)
	}
	first := int64(math.MaxInt64)
	for _, s := range stamps {
		if s.date {
			f.hasDates = true
			f.noteChange("times are ISO 8601")
		}
		if n, err := f.stampToNanoseconds(s.stamp); s.known && err == nil {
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

func (f *file) stampToNanoseconds(s stamp) (int64, error) {
	unit := cmp.Or(f.Unit, time.Duration(s.unit), f.unit, time.Nanosecond)
	if s.date {
		unit = time.Second
	} else if s.part != 0 && s.unit == 0 && !f.unitKnown {
		return 0, errors.New("expected a whole number as in the first times, found a fraction; set --time-unit")
	}
	n, fits := s.toNanoseconds(unit)
	if !fits {
		return 0, fmt.Errorf("expected a time of less than 146 years, found %d; check --time-unit", s.whole)
	}
	return n, nil
}

// setTime sets the time of an event. The trial only collects the times.
func (f *file) setTime(it *item, s stamp) error {
	it.Time = histories.UnknownTime
	if f.trial != nil {
		f.trial.stamps = append(f.trial.stamps, placedStamp{s, it.line})
	}
	if f.trial != nil || !s.known {
		return nil
	}
	n, err := f.stampToNanoseconds(s)
	if it.Time = n - f.clock.origin; it.Time < 0 {
		it.Time-- // so that it is not UnknownTime
		f.clock.earliest = min(f.clock.earliest, it.Time)
	}
	return err
}

// askAboutUnit doubts times that count as nanoseconds or seconds only by default, if operations would take
// a usual time in another unit. It asks if the verdict depends on durations.
func (r *reading) askAboutUnit(h *histories.History, file string) {
	if r.Unit != 0 || r.untimed || (r.unitKnown && !r.fractions) || (r.indexed && h.Whole && !r.fractions) { // a recorder wrote it
		return
	}
	var took []int64
	for i := range h.Operations[:min(len(h.Operations), sampleSize)] {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && op.Call >= 0 && op.Return >= 0 {
			took = append(took, op.Return-op.Call)
		}
	}
	if len(took) == 0 {
		return
	}
	slices.Sort(took)
	typical := took[len(took)/2]
	const (
		fasterThanNetworks = 10_000 // nanoseconds
		slowInMicroseconds = 200_000
		slowInSeconds      = 10
	)
	if !r.Timed {
		if typical < fasterThanNetworks && !r.indexed && !r.fractions {
			r.addNote("times are read as nanoseconds, though a typical operation then took only %d; if not, set --time-unit", typical)
		}
		return
	}
	q := &question{id: "unit", example: example{file: file}}
	offer := func(name string, s support, isPossible bool) {
		if isPossible {
			q.choices = append(q.choices, choice{text: "times are " + unitNames[lexicon.Units[name]], support: s, Mapping: Mapping{TimeUnit: name}})
		}
	}
	asWritten := float64(typical)
	if r.fractions {
		asWritten /= 1e9
		offer("s", supported, true)
		offer("ms", supported, asWritten >= 1)
		offer("ms", unsupported, asWritten < 1 && asWritten >= 0.01)
		offer("us", supported, asWritten >= slowInSeconds)
	} else {
		offer("ns", supported, true)
		offer("us", supported, typical < slowInMicroseconds && !(r.isJepsen() && typical >= fasterThanNetworks))
		offer("ms", supported, typical < fasterThanNetworks)
		offer("s", supported, typical < slowInSeconds)
	}
	q.text = fmt.Sprintf("the unit of the times is not known (a typical operation took %v)", asWritten)
	if len(q.choices) > 1 {
		r.addQuestion(q)
	}
}
