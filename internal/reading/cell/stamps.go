package cell

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// IsNever reports whether a time says that an operation never returned. Programs write the largest
// number of their language for that.
func IsNever(v histories.Value) bool {
	if n, ok := v.AsInt(); ok {
		return n == math.MaxInt64 || n == math.MaxInt32 || n == math.MaxUint32 || n == largestExactFloat
	}
	if x, ok := v.AsFloat(); ok {
		return isNeverAsFloat(x)
	}
	text, isText := v.Name()
	if isText && len(text) > len("2006-01") && text[4] == '-' {
		return strings.HasPrefix(text, "9999-12-31")
	}
	if !isText {
		text = strings.TrimRight(v.EDN(), "NM")
	}
	x, err := strconv.ParseFloat(strings.TrimPrefix(text, "##"), 64)
	return (err == nil || errors.Is(err, strconv.ErrRange)) && isNeverAsFloat(x)
}

const largestExactFloat = 1<<53 - 1 // as in JavaScript

func isNeverAsFloat(x float64) bool {
	return x >= 9.22e18 || slices.Contains([]float64{math.MaxInt32, math.MaxUint32, largestExactFloat}, x)
}

// Stamp is a time as it was written: whole units and billionths of one.
type Stamp struct {
	Whole         int64
	Part, Unit    int32 // unit is in nanoseconds, 0 if the file does not say it
	Known, Date   bool
	Grouped       bool // written like 1.500, where the point may separate thousands
	ShowsFraction bool // written more finely than in whole units, as 12.000 and the duration 0ms are
}

var dateLayouts = []string{
	"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05", "2006-01-02 15:04:05Z0700", "2006-01-02 15:04:05Z07",
	"2006-01-02 15:04:05 Z07:00", "2006-01-02 15:04:05 -0700", "2006-01-02 15:04:05 -0700 MST", "2006-01-02 15:04:05 UTC",
	"2006/01/02 15:04:05", "20060102T150405Z0700",
}

// accessLogLayout is how nginx and Apache write a time.
const accessLogLayout = "02/Jan/2006:15:04:05 -0700"

// ParseStamp reads a number or an ISO 8601 time. unit is the unit of a plain number, if it is known.
func ParseStamp(v histories.Value, unit time.Duration) (Stamp, error) {
	if n, ok := v.AsInt(); ok || v.IsNil() {
		return Stamp{Whole: n, Unit: int32(unit), Known: ok}, nil
	}
	if f, ok := v.AsFloat(); ok && f >= 0 && f < 1<<20 { // small enough for nine exact decimals
		n := int64(math.Round(f * 1e9))
		return Stamp{Whole: n / 1e9, Part: int32(n % 1e9), Unit: int32(unit), Known: true, ShowsFraction: true}, nil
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
		return Stamp{Whole: t.Unix(), Part: int32(t.Nanosecond()), Unit: int32(time.Second), Known: !t.IsZero(), Date: true, ShowsFraction: strings.ContainsAny(text, ".,")}, nil
	}
	text, exponent := withoutExponent(text)
	whole, part, _ := strings.Cut(text, ".")
	if a, b, ok := strings.Cut(text, ","); ok && (len(b) != 3 || len(a) > 3 || a == "0") { // 1,500 may be 1500
		whole = a
		part = b
	}
	if n, err := strconv.ParseInt(whole, 10, 64); err == nil && (part == "" || vocab.IsDigits(part)) {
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
		return Stamp{Whole: n, Part: int32(billionths), Unit: int32(unit), Known: true, Grouped: grouped, ShowsFraction: isFloat || part != ""}, nil
	}
	if d, err := time.ParseDuration(text); err == nil {
		return Stamp{Whole: int64(d / time.Second), Part: int32(d % time.Second), Unit: int32(time.Second), Known: true, ShowsFraction: strings.ContainsAny(text, ".nuµ") || strings.HasSuffix(text, "ms")}, nil
	}
	return Stamp{}, fmt.Errorf("expected a time: a number with all its digits and no separators, a duration such as 2.5ms, or ISO 8601 such as 2025-01-02T10:00:00.5Z, found %.40q", text)
}

func parseDate(text string) (t time.Time, ok bool) {
	if len(text) == len(accessLogLayout) && text[2] == '/' {
		t, err := time.Parse(accessLogLayout, text)
		return t, err == nil
	}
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

// DateCache is the last date that was parsed. Most of the next ones differ only in their fractions.
type DateCache struct {
	text, zone string
	whole      int64
}

// Parse is like ParseStamp, but is faster for a date that differs from the cached one only in its
// fraction of a second.
func (s *DateCache) Parse(v histories.Value, unit time.Duration) (Stamp, error) {
	const n = len("2006-01-02T15:04:05.")
	if number, isInt := v.AsInt(); isInt {
		return Stamp{Whole: number, Unit: int32(unit), Known: true}, nil
	}
	text, _ := v.AsString()
	if len(text) <= n || text[n-1] != '.' {
		return ParseStamp(v, unit)
	}
	end := n
	part := int32(0)
	for scale := int32(1e8); end < len(text) && text[end]-'0' <= 9; end, scale = end+1, scale/10 {
		part += int32(text[end]-'0') * scale
	}
	if end > n && text[:n] == s.text && text[end:] == s.zone {
		return Stamp{Whole: s.whole, Part: part, Unit: int32(time.Second), Known: true, Date: true, ShowsFraction: true}, nil
	}
	at, err := ParseStamp(v, unit)
	if at.Date && at.Known && at.Part == part {
		*s = DateCache{text[:n], text[end:], at.Whole}
	}
	return at, err
}

// ToNanoseconds converts a stamp, and reports whether it fits.
func (s Stamp) ToNanoseconds(unit time.Duration) (int64, bool) {
	const maxInAnyUnit = math.MaxInt32
	if s.Part == 0 && 0 <= s.Whole && s.Whole <= maxInAnyUnit && unit <= time.Second {
		return s.Whole * int64(unit), true
	}
	return s.Whole*int64(unit) + int64(s.Part)*int64(unit)/1e9, math.Abs(float64(s.Whole)*float64(unit)) < math.MaxInt64/2-2e9
}

// clockDuration matches what Python and pandas print for a duration: "0:00:00.012" and "0 days 00:00:00.012".
var clockDuration = regexp.MustCompile(`^(?:0 days )?(\d+):(\d\d):(\d\d(?:\.\d+)?)$`)

// ParseDuration reads a number, or a text with a unit such as "12ms" or "12 ms". The result has a unit only
// for such a text. It is not known if the operation never returned.
func ParseDuration(v histories.Value) (Stamp, error) {
	if text, isText := v.Name(); isText {
		if text == "" || slices.Contains([]string{"nan", "nat", "na", "none"}, vocab.Fold(text)) || text == "-" {
			return Stamp{}, nil
		}
		if strings.Contains(text, ":") {
			text = clockDuration.ReplaceAllString(text, "${1}h${2}m${3}s")
		}
		if text[0] == '.' { // as bc prints it
			text = "0" + text
		}
		if number, _, isSpelledOut := strings.Cut(text, "sec"); isSpelledOut {
			text = number + "s"
		}
		v = histories.String(strings.ReplaceAll(text, " ", ""))
	}
	if IsNever(v) || v == histories.Int(-1) {
		return Stamp{}, nil
	}
	took, err := ParseStamp(v, 0)
	if err != nil || took.Date || took.Whole < 0 || took.Part < 0 {
		return Stamp{}, fmt.Errorf("expected a duration such as 12 or 2.5ms, found %.40q", Word(v))
	}
	return took, nil
}

// IsTime reports whether ParseStamp finds a time in a value.
func IsTime(v histories.Value) bool {
	at, err := ParseStamp(v, 0)
	return err == nil && at.Known
}
