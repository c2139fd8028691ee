package comparecmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
)

// This file describes the runs that compare and demo make for a trouble. A trouble is a named
// schedule of faults that aims at one race in Kafka's control plane. A guard is a protection that
// Kafka has against such a race. Only our two models of Kafka (package toys) can switch guards on
// and off.

// troubleRun is one run of a trouble on one system. It must differ from the system's defaults only
// in the settings that its method command prints, so that the user can repeat it.
type troubleRun struct {
	experiment.Experiment
	// guardsOn are the guards that the user switched on. guardsOff are the guards that the trouble
	// switches off, to show what they prevent.
	guardsOn, guardsOff []string
	// isGuardedTwin is set if this run repeats the previous one with all guards on. It appears only
	// in the table of troubles, not in the comparison's Rows.
	isGuardedTwin bool
}

// newTroubleRun returns the run of a trouble on the named built-in system. place says where the
// nodes run: in the simulator, as processes or in containers.
func newTroubleRun(trouble, system string, place systems.Place, seed int64, guardsOn []string) troubleRun {
	t := troubleRun{Experiment: experiment.New(experiment.Named(system)), guardsOn: supportedGuards(system, guardsOn)}
	t.Trouble = trouble
	t.Place = place
	t.Seed = seed
	enableGuards(t.System, guardsOn)
	for _, f := range toys.Families() {
		if f.Name == trouble {
			// These are the guards that the trouble switches off, except for the ones in guardsOn.
			t.guardsOff = f.With(guardsOn).OffIn(system)
		}
	}
	if place != systems.Simulator {
		t.FitLoad() // real nodes may need a longer run for the faults to fit
	}
	return t
}

// troubleRuns returns one or two runs. The first is the run as requested. If the trouble switches a
// guard off, the second is the same run with that guard on, for contrast.
func troubleRuns(trouble, system string, place systems.Place, seed int64, guardsOn []string) []troubleRun {
	t := newTroubleRun(trouble, system, place, seed, guardsOn)
	if len(t.guardsOff) == 0 {
		return []troubleRun{t}
	}
	twin := newTroubleRun(trouble, system, place, seed, slices.Concat(guardsOn, t.guardsOff))
	twin.isGuardedTwin = true
	return []troubleRun{t, twin}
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

// supportedGuards returns the given guards that the named system has. Real systems have none.
func supportedGuards(system string, guards []string) (own []string) {
	for _, guard := range guards {
		if toy, ok := experiment.Named(system).(*toys.System); ok {
			toy.Cluster.On = []string{guard}
			if toy.Cluster.Check() == nil { // Check refuses a guard that the model does not have
				own = append(own, guard)
			}
		}
	}
	return own
}

// enableGuards switches on the given guards in a system, and ignores any that it does not have.
func enableGuards(s systems.System, guards []string) {
	if toy, ok := s.(*toys.System); ok {
		toy.Cluster.On = supportedGuards(toy.Cluster.System, guards)
	}
}

// validateGuards returns an error if a name in --guards-on is a guard of neither toy.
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
