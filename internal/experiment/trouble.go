package experiment

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/experiment/place/simulator"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// troubleSettings returns the setting trouble, if a system has a controller and brokers. faults is its setting
// of that name, and says where nodes can be broken.
func (x *Experiment) troubleSettings(d systems.Description, faults systems.Setting) []systems.Setting {
	if !x.hasBrokers() {
		return nil
	}
	s := systems.Setting{
		Name: "trouble", Group: systems.GroupFaults, Usual: true, To: &x.Trouble, Given: &x.given.trouble, Places: faults.Places, Unless: faults.Unless, Such: troubles.NamesOfMetadata(),
		Usage: "faults that aim at one way to diverge: " + strings.Join(troubles.NamesOfMetadata(), ", "),
	}
	if slices.Contains(d.Places, systems.Simulator) {
		s.Usage += "; some switch off a guard of push; with --on sim also storm or none"
	} else {
		s.Unsaid = true // the default is the simulator's
		s.Usage += "; or " + troubles.LastReplica + ", the job for CI, which fails if messages are lost"
		s.Such = append(s.Such, troubles.LastReplica)
	}
	return []systems.Setting{s}
}

// hasBrokers reports whether the system is Kafka or one of its models.
func (x *Experiment) hasBrokers() bool {
	return slices.ContainsFunc(x.System.Describe().Workloads, movesLeaders)
}

func movesLeaders(w systems.Workload) bool { return w.Name == toys.Leadership }

// hasRealTrouble reports whether a trouble is to be brought about on real nodes.
func (x *Experiment) hasRealTrouble() bool {
	_, ok := troubles.Named(x.Trouble)
	return ok && (x.Place == systems.Processes || x.Place == systems.Containers || x.Adopts())
}

// checkTrouble returns an error if there is no such trouble, or if the system lacks settings that it needs.
func (x *Experiment) checkTrouble() error {
	trouble, ok := troubles.Named(x.Trouble)
	if !ok {
		return simulator.CheckTrouble(x.Trouble)
	}
	for name := range trouble.TopicSettings {
		if !slices.ContainsFunc(x.System.Settings(), func(s systems.Setting) bool { return s.Name == name }) {
			return fmt.Errorf("--trouble %s needs real Kafka, as in: stalemate run kafka-kraft --trouble %[1]s", trouble.Name)
		}
	}
	return nil
}

// useTopicSettingsOfTrouble changes those settings of the system that the trouble has other defaults for, unless they are given
// or copied from the user's topic.
func (x *Experiment) useTopicSettingsOfTrouble(given func(setting string) bool) {
	copiesTopic := slices.ContainsFunc(x.System.Settings(), func(s systems.Setting) bool { return s.Name == known.LikeTopicFlag && s.String() != "" })
	if !x.hasRealTrouble() || copiesTopic {
		return
	}
	trouble, _ := troubles.Named(x.Trouble)
	for _, setting := range x.System.Settings() {
		if value, ok := trouble.TopicSettings[setting.Name]; ok && !given(setting.Name) {
			_ = setting.Set(value) // a test checks that each Kafka accepts these constants
		}
	}
}

// The clients of a trouble on real nodes. Each copy is read equally often in every system, however many paths it has.
const (
	troubleMovers  = 3
	readersPerCopy = 5
	usualBrokers   = 3 // of Kafka
)

// forTrouble returns the experiment with the cluster and the clients that its trouble needs on real nodes. It changes
// only settings that have their defaults.
func (x Experiment) forTrouble() Experiment {
	d := x.System.Describe()
	moving := slices.IndexFunc(d.Workloads, movesLeaders)
	if !x.hasRealTrouble() || moving < 0 {
		return x
	}
	usual := New(x.System)
	hasDefaultWorkload := !x.given.workload && x.Workload == usual.Workload
	if trouble, _ := troubles.Named(x.Trouble); trouble.ProducesMessages {
		if hasDefaultWorkload {
			x.Workload = toys.Data
		}
		return x
	}
	if hasDefaultWorkload {
		x.Workload = toys.Leadership
	}
	// Spare clients move every partition right after a failover, which repairs a divergence before anybody has seen it.
	if !x.given.spareClients && x.SpareClients == usual.SpareClients && x.Trouble != troubles.CutOffLeader {
		x.SpareClients = 0
	}
	if toy, ok := x.System.(*toys.System); ok {
		toy = toy.WithUsualBrokers(usualBrokers)
		toy.Cluster.Off = simulator.GuardsOffUnder(x.Trouble, toy.Simulated())
		x.System = toy
	}
	if !x.given.clients && x.Clients == usual.Clients {
		brokers := max(usualBrokers, x.System.Shape(x.Place).Roles.Brokers)
		x.Clients = troubleMovers + readersPerCopy*brokers*len(d.Workloads[moving].Paths)
	}
	return x
}
