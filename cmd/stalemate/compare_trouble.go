package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/shell"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
	"github.com/stalemate-io/stalemate/toys/processes"
)

// troubleRun is one run of a trouble. It differs from the system's defaults only in what its command says.
type troubleRun struct {
	experiment.Experiment
	// guardsOn are the guards that it switches on, and off those that its trouble leaves off.
	guardsOn, guardsOff []string
}

func newTroubleRun(trouble, system string, place systems.Place, seed int64, guardsOn []string) troubleRun {
	t := troubleRun{Experiment: experiment.New(experiment.Named(system)), guardsOn: supportedGuards(system, guardsOn)}
	t.Trouble = trouble
	t.Place = place
	t.Seed = seed
	enableGuards(t.System, guardsOn)
	for _, f := range toys.Families() {
		if f.Name == trouble {
			t.guardsOff = f.With(guardsOn).OffIn(system)
		}
	}
	if place != systems.Simulator {
		t.FitLoad()
	}
	return t
}

// troubleRuns returns the run of a trouble on a system. If that lacks a guard, the same run with all guards follows.
func troubleRuns(trouble, system string, place systems.Place, seed int64, guardsOn []string) []troubleRun {
	t := newTroubleRun(trouble, system, place, seed, guardsOn)
	if len(t.guardsOff) == 0 {
		return []troubleRun{t}
	}
	return []troubleRun{t, newTroubleRun(trouble, system, place, seed, slices.Concat(guardsOn, t.guardsOff))}
}

func (t troubleRun) system() string { return t.System.Describe().Name }

// title names the run in the store and in messages.
func (t troubleRun) title() string {
	if len(t.guardsOff) > 0 {
		return t.Trouble + "-" + t.system() + "-without-guard"
	}
	return t.Trouble + "-" + t.system()
}

// command returns the command that repeats the run.
func (t troubleRun) command(program string) string {
	line := fmt.Sprintf("%s run %s --trouble %s --seed %d", shell.Word(program), t.system(), t.Trouble, t.Seed)
	usual := t.System.Describe().Usual
	if t.Place != systems.Simulator {
		line += " --on " + string(t.Place)
	} else if t.Load != usual.Load {
		line += " --time " + t.Load.String()
	}
	if t.Settle != usual.Settle {
		line += " --settle " + t.Settle.String()
	}
	if len(t.guardsOn) > 0 {
		line += " --guards-on " + strings.Join(t.guardsOn, ",")
	}
	return line
}

// supportedGuards returns those of some guards that a system has.
func supportedGuards(system string, guards []string) (own []string) {
	for _, guard := range guards {
		if toy, ok := experiment.Named(system).(*toys.System); ok {
			toy.Cluster.On = []string{guard}
			if toy.Cluster.Check() == nil {
				own = append(own, guard)
			}
		}
	}
	return own
}

// enableGuards switches on those of some guards that a system has.
func enableGuards(s systems.System, guards []string) {
	if toy, ok := s.(*toys.System); ok {
		toy.Cluster.On = supportedGuards(toy.Cluster.System, guards)
	}
}

// validateGuards refuses a guard that neither model has.
func validateGuards(guards []string) error {
	var known []string
	for _, system := range processes.Systems() {
		known = append(known, supportedGuards(system, guards)...)
	}
	for _, guard := range guards {
		if !slices.Contains(known, guard) {
			return fmt.Errorf(`--guards-on: neither push nor kraft has a guard %q; "stalemate lab guards" lists them`, guard)
		}
	}
	return nil
}
