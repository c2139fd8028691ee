package convert

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options settle what a file leaves open. The zero value detects everything.
type Options struct {
	plan.Settings
	Format histories.Format
	CSV    bool
	// Unit is the unit of times that are numbers. It takes precedence over the mapping.
	Unit time.Duration
	// Strict refuses whatever has no standard name, unless the mapping explains it.
	Strict bool
	// fromFile is the part of the mapping that comes from a file. It may serve many logs, so it may say more than one needs.
	fromFile mapping.Mapping
}

// ForCheck returns the options with what a check needs to know about the files.
func (o Options) ForCheck(check checker.Options) Options {
	o.Initial = check.Default
	o.MaxStaleness = check.MaxStaleness
	o.Timed = check.MaxStaleness > 0
	o.BySession = check.Promise != "" && !check.Promise.Implies(verdicts.Linearizable)
	o.AllowsUntimed = verdicts.Sequential.Implies(check.Promise)
	o.Tokens = check.Model == checker.FencedLock
	o.HasModel = check.Model != checker.Model{}
	o.KeepsFunctions = o.HasModel && !slices.Contains(checker.Models(), check.Model)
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
		o.fromFile = o.Mapping
	}
	if err != nil {
		return o, fmt.Errorf("%s: %w", name, err)
	}
	return o, nil
}

// withChoices returns the options with further answers to questions.
func (o Options) withChoices(choices mapping.Mapping) Options {
	o.Mapping = o.With(choices)
	o.Initial = cmp.Or(choices.ChosenInitial, o.Initial)
	o.Keyed = cmp.Or(choices.ChosenKeyed, o.Keyed)
	o.Order = cmp.Or(choices.ChosenOrder, o.Order)
	o.ClockError = cmp.Or(choices.ChosenClockError, o.ClockError)
	return o
}

// normalized returns the options for a number of files, with each setting in the one place where the steps look for it.
func (o Options) normalized(files int) Options {
	o.TimeUnit = cmp.Or(vocab.UnitSymbols[o.Unit], strings.TrimPrefix(o.TimeUnit, "auto"))
	o.Keyed = cmp.Or(o.Keyed, o.ChosenKeyed)
	o.Order = cmp.Or(o.Order, o.ChosenOrder)
	o.ClockError = cmp.Or(o.ClockError, o.ChosenClockError)
	if files > 1 || o.ClockError > 0 {
		o.Order = mapping.ByTime
	}
	return o
}
