package vocab

import (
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

// UnitOfField returns the unit that the name of a field gives, or 0. It may follow a standard name without a gap, as in
// callms, but ts is not t in seconds.
func UnitOfField(name string) time.Duration {
	folded := Fold(LastPart(name))
	for _, rule := range Rules {
		if i := rule.Rank(name); i >= 0 && !slices.Contains(rule.Names, folded) {
			return lexicon.Units[strings.TrimPrefix(folded, rule.Names[i])]
		}
	}
	return lexicon.Unit(name)
}

// UnixUnit returns the unit in which times are dates, or 0. A clock that counts nanoseconds since boot can
// look like Unix microseconds, and then needs --time-unit.
func UnixUnit(times []int64) time.Duration {
	if len(times) == 0 {
		return 0
	}
	return lexicon.UnixUnit(slices.Min(times), slices.Max(times), len(times))
}
