package convert

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options settle what a file leaves open. The zero value detects everything.
type Options struct {
	Format histories.Format
	CSV    bool
	// Keyed says whether values are [key value].
	Keyed *bool
	// Unit is the unit of times that are numbers.
	Unit time.Duration
	// Timed is set if a verdict depends on durations, so that their unit must be certain.
	Timed bool
	// MaxStaleness is the limit on the age of reads, or 0.
	MaxStaleness time.Duration
	// AllowsUntimed is set if what is required may be decided without real time, so that operations need no invokes.
	AllowsUntimed bool
	// BySession is set if a verdict may depend on which client asked and which node answered.
	BySession bool
	// Tokens is set if the model needs the token that an acquire returns, even if it looks like a flag.
	Tokens bool
	// KeepsFunctions is set if the model is the user's own, so that words such as insert may be its functions.
	KeepsFunctions bool
	// Strict refuses whatever has no standard name, unless the mapping explains it.
	Strict bool
	// Initial is the initial value of the keys. It is a value, even if it looks like none.
	Initial histories.Value
	Order   mapping.Order
	// ClockError is how far the clocks of two clients may differ.
	ClockError time.Duration
	mapping.Mapping
	hasMappingFile bool
}

// ForCheck returns the options with what a check needs to know about the files.
func (o Options) ForCheck(check checker.Options) Options {
	o.Initial = check.Default
	o.MaxStaleness = check.MaxStaleness
	o.Timed = check.MaxStaleness > 0
	o.BySession = check.Promise != "" && !check.Promise.Implies(verdicts.Linearizable)
	o.AllowsUntimed = verdicts.Sequential.Implies(check.Promise)
	o.Tokens = check.Model == checker.FencedLock
	o.KeepsFunctions = check.Model != (checker.Model{}) && !slices.Contains(checker.Models(), check.Model)
	return o
}

// WithMappingFile returns the options with the mapping in a file, unless its name is empty.
func (o Options) WithMappingFile(name string) (Options, error) {
	if name == "" {
		return o, nil
	}
	text, err := os.ReadFile(name)
	if err == nil {
		o.Mapping, err = mapping.ParseMapping(text)
		o.hasMappingFile = true
	}
	if err != nil {
		return o, fmt.Errorf("%s: %w", name, err)
	}
	return o, nil
}

// allowsDirect reports whether package histories can read a file with these options.
func (o Options) allowsDirect() bool {
	keepsTimes := o.Order != mapping.ByTime && o.ClockError == 0 && o.givenTimeUnit() <= time.Nanosecond
	return keepsTimes && !o.CSV && !o.Mapping.IsSet() && len(o.Patterns) == 0
}

// givenTimeUnit returns the unit of times that the options give, or 0.
func (o Options) givenTimeUnit() time.Duration {
	unit, _ := vocab.ParseUnit(o.TimeUnit)
	return cmp.Or(o.Unit, unit)
}
