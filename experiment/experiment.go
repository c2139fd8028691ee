// Package experiment describes a test of real servers, which [github.com/stalemate-io/stalemate.Run] then runs.
//
// It is the command "stalemate run" for Go programs. [ReadFile] reads an experiment file that describes your own
// system, [New] names a built-in system, and [Experiment.Set] takes the place of a flag. So
// "stalemate run etcd --faults kill-leader" is, without its handling of errors:
//
//	x, err := experiment.New("etcd")
//	err = x.Set("faults", "kill-leader")
//	result, err := stalemate.Run(ctx, x, stalemate.Options{})
//
// To test a store that is written in Go without starting any process, see
// [github.com/stalemate-io/stalemate/experiment/inprocess].
package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Experiment says which system is tested, what its clients do, and which faults it gets. Make one with [New] or
// [ReadFile]. Changing a copy does not change the original.
type Experiment struct {
	// Store is the folder in which the run is kept, as with --store.
	Store string
	// Confirmed allows faults on nodes that the run did not start, as --yes does.
	Confirmed bool

	// load returns the experiment as it is before any call of Set. Each call creates a new system, with its own settings.
	load       func() (experiment.Experiment, error)
	isFromFile bool
	flags      flags
	// described is the result of load with the flags applied.
	described experiment.Experiment
}

var _ stalemate.Experiment = Experiment{}

var errZeroExperiment = errors.New("expected an experiment from New or ReadFile")

// New returns the default experiment on a built-in system, such as "etcd". "stalemate run --help" lists the systems.
func New(system string) (Experiment, error) {
	var names []string
	for _, s := range experiment.Systems() {
		names = append(names, s.Describe().Name)
	}
	if !slices.Contains(names, system) {
		return Experiment{}, fmt.Errorf("no system %q; %s", system, suggest.Among(system, names))
	}
	load := func() (experiment.Experiment, error) { return experiment.New(experiment.Named(system)), nil }
	described, err := load()
	return Experiment{Store: described.Store, load: load, described: described}, err
}

// ReadFile returns the experiment that a file describes. Like a Makefile, the file contains commands that a run
// executes, so only run files that you trust.
func ReadFile(name string) (Experiment, error) {
	load := func() (experiment.Experiment, error) { return experiment.ReadFile(name) }
	described, err := load()
	if err != nil {
		return Experiment{}, err
	}
	return Experiment{Store: described.Store, load: load, isFromFile: true, described: described}, nil
}

// Set does what a flag of "stalemate run" does: Set("size", "5") is --size 5. It accepts the flags that say which
// cluster is used, what its clients do and which faults it gets, except --server-version. The flags that say how the
// run is checked are fields of [stalemate.Options] instead.
//
// An unknown flag or an invalid value is an error, and changes nothing. Flags may be set in any order, so Set
// cannot tell whether they fit together. [stalemate.Run] refuses flags that exclude each other or have no effect.
func (x *Experiment) Set(flag, value string) error {
	if x.load == nil {
		return errZeroExperiment
	}
	// The settings of a system are behind a pointer, which copies of x share. So start from a new system.
	described, err := x.load()
	if err != nil {
		return err
	}
	all := slices.Concat(x.flags, flags{{name: flag, value: value}})
	if err := all.applyTo(&described); err != nil {
		return err
	}
	x.flags = all
	x.described = described
	return nil
}

// Record implements [stalemate.Experiment]. Call [stalemate.Run] instead, which also checks the run.
func (x Experiment) Record(ctx context.Context, required *stalemate.Requirements) (dir string, err error) {
	described, err := x.complete()
	if err != nil {
		return "", err
	}
	described.Required = required
	x.adjustDefaults(&described)
	recorded, err := described.Record(ctx, experiment.Watch{})
	if recorded.Run == nil {
		return "", err
	}
	return recorded.Run.Dir, err
}

// complete returns x.described with Store, Confirmed and the settings that the flags imply. It returns an error if
// the flags do not fit together.
func (x Experiment) complete() (experiment.Experiment, error) {
	described := x.described
	if x.load == nil {
		return described, errZeroExperiment
	}
	described.Store = x.Store
	described.Confirmed = x.Confirmed
	if err := x.flags.implyConnect(&described); err != nil {
		return described, err
	}
	return described, x.flags.check(&described)
}

// adjustDefaults changes the defaults that depend on the given flags, as the command does.
func (x Experiment) adjustDefaults(described *experiment.Experiment) {
	hasOwnTime := !described.HasDefaultLoad() // a length of the run in the experiment file counts like --time
	isGiven := func(flag string) bool { return x.flags.has(flag) || (flag == "time" && hasOwnTime) }
	if x.isFromFile {
		described.AdjustFileToGiven(isGiven)
	}
	described.AdjustToGiven(isGiven)
}
