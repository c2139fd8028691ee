package runcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// copyNames says which copy of Kafka's metadata each read path asks.
var copyNames = map[string]string{
	string(protocol.ReadBroker): "broker's cache",
	string(protocol.ReadRole):   "broker's roles",
	string(protocol.ReadLeader): "controller's cache",
	string(protocol.ReadQuorum): "controller, confirmed",
}

// displayNames returns what the stories of a run call its keys and copies.
func displayNames(info *runs.Info, h *histories.History) divergence.Names {
	names := divergence.Names{Keys: partitionNames(info.Topic, h)}
	s := Named(info.System)
	if s == nil || info.Model != checker.Leadership.String() {
		return names
	}
	names.Paths = copyNames
	if info.Deployment != string(systems.Connected) { // there, changes are known only from what clients saw
		names.Store = s.Describe().MetadataStore
	}
	return names
}

// partitionNames leaves out the topic that a run has created, whose random name would bury the story.
func partitionNames(topic string, h *histories.History) map[string]string {
	if topic == "" {
		return nil
	}
	names := map[string]string{}
	for _, key := range h.Keys {
		if p, err := protocol.ParsePartition(key.String()); err == nil && p.Topic == topic {
			names[key.String()] = fmt.Sprint("partition ", p.Index)
		}
	}
	return names
}

// WithNodeNames returns the history of a run with the same names in its values as in its operations and faults. The
// value "b1/7" becomes "kafka-1/7" if that is the container of broker 1. It does not change h.
func WithNodeNames(info *runs.Info, h *histories.History) *histories.History {
	if len(info.Brokers) == 0 || info.Model != checker.Leadership.String() {
		return h
	}
	named := h.Fork()
	named.Operations = slices.Clone(h.Operations)
	rename := func(datum histories.Datum) histories.Datum {
		text, _ := h.Data.Unpack(datum).AsString()
		broker, epoch, isLeader := strings.Cut(text, "/")
		if node := info.Brokers[broker]; isLeader && node != "" {
			return named.Data.Pack(histories.String(node + "/" + epoch))
		}
		return datum
	}
	for i := range named.Operations {
		op := &named.Operations[i]
		op.Argument = rename(op.Argument)
		op.Result = rename(op.Result)
	}
	return named
}

// markKnownStalePaths marks the paths that users take for linearizable, although their system does not promise that.
func markKnownStalePaths(info *runs.Info, v *checker.Verdict) {
	s := Named(info.System)
	if s == nil {
		return
	}
	for _, w := range s.Describe().Workloads {
		for _, path := range w.Paths {
			pathVerdict := v.Paths[path.Name]
			if slices.Equal(v.ReadPaths, []string{path.Name}) {
				pathVerdict = v
			}
			if pathVerdict != nil && path.KnownStale {
				pathVerdict.OnlyExpected = checker.Linearizable
			}
		}
	}
}
