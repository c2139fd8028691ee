package experiment

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// workloadSettings returns the settings of a workload's clients.
func (x *Experiment) workloadSettings(name string) []systems.Setting {
	switch load.Named(name).Subject {
	case load.Keys:
		return keySettings(x)
	case load.Roles:
		return nil
	case load.Logs:
		if x.hasBrokers() {
			return append(pathSettings(x), logSettings(x)...)
		}
		return logSettings(x)
	}
	all := append(pathSettings(x), brokerSettings(x)...)
	if slices.Contains(x.System.Describe().Places, systems.Simulator) { // a model's clients have its own timeouts
		return all
	}
	return append(all, systems.Setting{
		Name: "op-timeout", To: &x.Timeout, Given: &x.given.timeout, Unsaid: true,
		Usage: "how long a client waits for a read; a write gets three times as long (default: 1s, or more in a slow cluster)",
	})
}

func workloadTexts(names []string) []string {
	return xslices.ConvertAll(names, func(name string) string { return name + " (" + load.Named(name).About + ")" })
}

func pathSettings(x *Experiment) []systems.Setting {
	workloads := x.System.Describe().Workloads
	paths := workloads[0].Paths
	if i := slices.IndexFunc(workloads, movesLeaders); i >= 0 && len(paths) == 1 { // which leaves nothing to choose
		paths = workloads[i].Paths
	}
	names := xslices.ConvertAll(paths, func(p systems.Path) string { return p.Name })
	return []systems.Setting{
		{Name: "read", To: &x.Read, Given: &x.given.read, Usage: "read paths to test, separated by commas, or all: " + systems.Either(names)},
		{Name: "require", To: &x.Require, Given: &x.given.require, Usage: "consistency `level` to require of the read paths, such as sequential (default: the promise of each)"},
	}
}

func keySettings(x *Experiment) []systems.Setting {
	return append(pathSettings(x), []systems.Setting{
		{Name: "rate", To: &x.Rate, Given: &x.given.rate, Usage: "operations per second of all clients together"},
		{Name: "clients", To: &x.Clients, Given: &x.given.clients, Usage: "writers for each node, and readers for each node and path"},
		{Name: "keys", To: &x.Keys, Given: &x.given.keys, Usage: "number of registers, folders or logs, or of lists that transactions use at a time"},
		{Name: "op-timeout", To: &x.Timeout, Given: &x.given.timeout, Usage: "how long a client waits for an answer"},
		{Name: "write-once", To: &x.WriteOnce, Given: &x.given.writeOnce, Usage: "write the registers in turn, so that with enough --keys no write hides the loss of another"},
	}...)
}

func logSettings(x *Experiment) []systems.Setting {
	return append(brokerSettings(x),
		systems.Setting{Name: "keys", To: &x.Keys, Given: &x.given.keys, Usage: "number of logs (Kafka: partitions)"},
		systems.Setting{Name: "op-timeout", To: &x.Timeout, Given: &x.given.timeout, Usage: "how long a client waits for an answer"})
}

func brokerSettings(x *Experiment) []systems.Setting {
	return []systems.Setting{
		{Name: "clients", To: &x.Clients, Given: &x.given.clients, Usage: "number of clients"},
		{Name: "think", To: &x.Think, Given: &x.given.think, Usage: "average pause between two operations of a client"},
	}
}
