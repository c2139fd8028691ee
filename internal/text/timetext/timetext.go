// Package timetext formats times and durations for people. A time is the duration since the start of
// a run or a history. Formats that are stored and parsed again, such as schedules of faults, do not
// belong here, because these texts may change between releases.
package timetext

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// FromMS converts milliseconds, the unit of the fields of a verdict, to a duration.
func FromMS(ms float64) time.Duration { return time.Duration(math.Round(ms * 1e6)) }

// Time formats a time for a sentence: "7.4 s". A time in the first tenth of a second is given in
// milliseconds, "61 ms", so that the events of a short history do not all happen at "0.0 s".
func Time(t time.Duration) string {
	if t < 100*time.Millisecond {
		return Lag(t)
	}
	return Seconds(t, 1)
}

// Timestamp formats a time as the lines of a run's logs do, to the millisecond: "7.433 s".
func Timestamp(t time.Duration) string { return Seconds(t, 3) }

// ProofTime formats the time of an operation or a fault in a proof. It is like Timestamp, but more
// precise within the first second, because a whole in-memory run may take less than a millisecond.
func ProofTime(t time.Duration) string {
	switch {
	case t >= time.Second || t%time.Millisecond == 0:
		return Timestamp(t)
	case t >= time.Millisecond:
		return strings.TrimRight(SecondsWithoutUnit(t, 6), "0") + " s"
	case t >= time.Microsecond:
		return fmt.Sprintf("%.4g µs", float64(t)/1e3)
	}
	return fmt.Sprintf("%d ns", t)
}

// Length formats how long something lasted, such as an outage or an overlap of two leaders:
// "250 ms" or "3.2 s".
func Length(d time.Duration) string {
	if d < time.Second {
		return Lag(d)
	}
	return Seconds(d, 1)
}

// Lag formats how stale a read was: "0.181 ms" or "2500 ms". It never switches to seconds, so that
// lags are easy to compare.
func Lag(d time.Duration) string {
	switch {
	case d > 0 && d < time.Microsecond:
		return fmt.Sprintf("%d ns", d)
	case d.Abs() < 10*time.Millisecond:
		return fmt.Sprintf("%.3g ms", float64(d)/1e6)
	}
	return Milliseconds(d, 0)
}

// CompactLag formats a lag for a narrow cell, with about two digits: "<1 ms", "35 ms" or "0.4 s".
func CompactLag(d time.Duration) string {
	switch {
	case d > 0 && d < time.Millisecond:
		return "<1 ms"
	case d < 100*time.Millisecond:
		return Milliseconds(d, 0)
	case d < 9950*time.Millisecond:
		return Seconds(d, 1)
	}
	return Seconds(d, 0)
}

// Exact formats a duration that is compared with a limit or with another run: "100.004 ms". Rounding
// could make the two sides of the comparison look equal.
func Exact(d time.Duration) string { return Milliseconds(d, 6) }

// Elapsed formats wall-clock time that may run to hours, in whole seconds and in the notation of
// the flags: "1m5s".
func Elapsed(d time.Duration) string { return d.Round(time.Second).String() }

// Seconds formats a time or a duration in seconds. It is for callers that have to choose the
// precision, for example to tell close events apart.
func Seconds(d time.Duration, decimals int) string { return SecondsWithoutUnit(d, decimals) + " s" }

// SecondsWithoutUnit is like Seconds, for a column whose heading has the unit.
func SecondsWithoutUnit(d time.Duration, decimals int) string {
	return strconv.FormatFloat(float64(d)/1e9, 'f', decimals, 64)
}

// Milliseconds is like Seconds, in milliseconds. It omits trailing zeros: "61 ms", not "61.0 ms".
func Milliseconds(d time.Duration, maxDecimals int) string {
	number := strconv.FormatFloat(float64(d)/1e6, 'f', maxDecimals, 64)
	if maxDecimals > 0 {
		number = strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
	}
	return number + " ms"
}
