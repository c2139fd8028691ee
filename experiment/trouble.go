package experiment

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/internal/place/simulator"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/toys"
)

// troubleSettings returns the setting trouble, if a system has a controller and brokers. faults is its setting
// of that name, and says where nodes can be broken.
func (x *Experiment) troubleSettings(d systems.Description, faults systems.Setting) []systems.Setting {
	if x.System.Shape(d.Places[0]).Updates.By == "" {
		return nil
	}
	s := systems.Setting{
		Name: "trouble", Group: systems.GroupFaults, Usual: true, To: &x.Trouble, Places: faults.Places, Unless: faults.Unless, Such: troubles.Names(),
		Usage: "faults that aim at one way to diverge: " + strings.Join(troubles.Names(), ", "),
	}
	if slices.Contains(d.Places, systems.Simulator) {
		s.Usage += "; some switch off a guard of push; with --on sim also storm or none"
	} else {
		s.Unsaid = true // the default is the simulator's
	}
	return []systems.Setting{s}
}

// hasRealTrouble reports whether a trouble is to be brought about on real nodes.
func (x *Experiment) hasRealTrouble() bool {
	_, ok := troubles.Named(x.Trouble)
	return ok && (x.Place == systems.Processes || x.Place == systems.Containers || x.Adopts())
}

// forTrouble returns the experiment with the workload and the guards that its trouble needs on real nodes.
func (x Experiment) forTrouble() Experiment {
	if !x.hasRealTrouble() {
		return x
	}
	d := x.System.Describe()
	movesLeaders := slices.ContainsFunc(d.Workloads, func(w systems.Workload) bool { return w.Name == toys.Leadership })
	if movesLeaders && !x.flagged.workload && x.Workload == d.Workloads[0].Name {
		x.Workload = toys.Leadership
	}
	if toy, ok := x.System.(*toys.System); ok {
		unguarded := *toy // the caller may use its system again, without the trouble
		unguarded.Cluster.Off = simulator.GuardsOffUnder(x.Trouble, toy.Simulated())
		x.System = &unguarded
	}
	return x
}
