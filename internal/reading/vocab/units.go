package vocab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

var (
	UnitNames = map[time.Duration]string{
		time.Nanosecond: "nanoseconds", time.Microsecond: "microseconds", time.Millisecond: "milliseconds", time.Second: "seconds",
	}
	UnitSymbols = map[time.Duration]string{time.Nanosecond: "ns", time.Microsecond: "us", time.Millisecond: "ms", time.Second: "s"}
)

// ParseUnit returns the unit with a name; 0 for auto.
func ParseUnit(name string) (time.Duration, error) {
	if lexicon.Units[name] == 0 && name != "auto" {
		return 0, fmt.Errorf("no unit %q; %s", name, suggest.Among(name, []string{"auto", "ms", "us", "ns", "s"}))
	}
	return lexicon.Units[name], nil
}

// UnitOfField returns the unit that the name of a field gives, or 0. usual are the names of its role,
// to which a unit may be attached without a gap, as in callms.
func UnitOfField(name string, usual []string) time.Duration {
	unit := lexicon.Unit(name)
	for _, prefix := range usual {
		if rest, ok := strings.CutPrefix(Fold(LastPart(name)), prefix); ok {
			unit = cmp.Or(unit, lexicon.Units[rest])
		}
	}
	return unit
}

// UnixUnit returns the unit in which times are dates, or 0. A clock that counts nanoseconds since boot can
// look like Unix microseconds, and then needs --time-unit.
func UnixUnit(times []int64) time.Duration {
	if len(times) == 0 {
		return 0
	}
	return lexicon.UnixUnit(slices.Min(times), slices.Max(times), len(times))
}
