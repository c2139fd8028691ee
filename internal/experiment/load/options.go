package load

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options are the settings of an experiment that concern its clients. Fields without a comment are
// documented in experiment.Experiment.
type Options struct {
	Workload               string
	Clients, SpareClients  int
	Read, Require          string
	Rate                   float64
	Keys                   int
	Settle, Timeout, Think time.Duration
	WriteOnce              bool
	Seed                   int64

	// RateChosen and TimeoutChosen are true if these are the user's, and no defaults.
	RateChosen, TimeoutChosen bool
	// Promises, if not nil, has the level of each read path to test, in place of the system's.
	Promises map[string]string
}

// Data is what clients work on: systems.Keys, systems.Logs, a tree or the brokers.
type Data interface {
	Nodes() []string
	Close() error
	DataAbilities() systems.DataAbilities
}

// Spec is a workload of a system, with the settings of its clients.
type Spec struct {
	Options
	System systems.System
	// Offer is the workload as the system describes it, and Paths are the workload's read paths that are tested.
	Offer systems.Workload
	Paths []systems.Path
}

// Find finds the workload among the workloads that a system has in a place.
func Find(o Options, s systems.System, place systems.Place) (Spec, error) {
	d := s.Describe()
	if !slices.Contains(d.Places, place) {
		return Spec{}, fmt.Errorf("%s cannot run --on %s: expected one of %v", d.Name, place, d.Places)
	}
	var others []string
	for _, w := range d.Workloads {
		if w.Places != nil && !slices.Contains(w.Places, place) {
			if w.Name == o.Workload {
				return Spec{}, fmt.Errorf("--workload %s works only with --on %s, not with --on %s", w.Name, systems.Either(w.Places), place)
			}
			continue
		}
		if w.Name == o.Workload {
			return Spec{Options: o, System: s, Offer: o.withPromises(w)}, nil
		}
		others = append(others, w.Name)
	}
	return Spec{}, fmt.Errorf("--workload %s --on %s: %s", o.Workload, place, suggest.Among(o.Workload, others))
}

// withPromises returns a workload whose read paths have the promises that the options give them.
//
// Require does not apply to a cached path that is tested only because of "--read all". A cache is expected to lag, so
// "--require linearizable" would otherwise fail on every healthy system that has one.
func (o Options) withPromises(w systems.Workload) systems.Workload {
	w.Paths = slices.Clone(w.Paths)
	for i, path := range w.Paths {
		promise := o.Promises[path.Name]
		if o.Require != "" && (!path.Cached || o.Read != "all") {
			promise = o.Require
		}
		if promise != "" && promise != path.Promise {
			w.Paths[i].Promise = promise
			w.Paths[i].Across = ""
		}
	}
	return w
}

// Check returns what is wrong with the settings, and sets Paths.
func (s *Spec) Check() error { return Named(s.Workload).check(s) }

// Reads reports whether the run tests a read path.
func (s *Spec) Reads(path string) bool {
	return slices.ContainsFunc(s.Paths, func(p systems.Path) bool { return p.Name == path })
}

// CheckedAs returns the model that checks the history. For a queue, the model depends on what the system promises.
func (s *Spec) CheckedAs() string {
	isAboutMessages := func(path systems.Path) bool {
		return checker.MessageQueue.Ask(verdicts.Level(path.Promise)) == nil && checker.Queue.Ask(verdicts.Level(path.Promise)) != nil
	}
	if s.Offer.Model == checker.Queue.String() && slices.ContainsFunc(s.Offer.Paths, isAboutMessages) {
		return checker.MessageQueue.String()
	}
	return s.Offer.Model
}

// HasRate reports whether the system's clients share a rate, rather than pause between operations. A
// system has the settings of its first workload.
func (s *Spec) HasRate() bool { return Named(s.System.Describe().Workloads[0].Name).Subject == Keys }

// IsElection reports whether there are no clients, and the nodes only show their roles.
func (o Options) IsElection() bool { return o.Workload == systems.ElectionWorkload }
