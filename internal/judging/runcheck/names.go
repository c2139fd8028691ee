package runcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file makes the verdict of a run easier to read, with names and facts that the history does
// not have. Most of it is for the model Leadership, in which a key is a Kafka partition, and a
// value such as "b1/7" is the partition's leader and leader epoch.

// copyNames says which copy of Kafka's metadata each read path reads.
var copyNames = map[string]string{
	string(protocol.ReadBroker): "broker's cache",
	string(protocol.ReadRole):   "broker's roles",
	string(protocol.ReadLeader): "controller's cache",
	string(protocol.ReadQuorum): "controller, confirmed",
}

// displayNames returns the names that the explanation of a divergence uses for the run's keys, read
// paths and metadata store.
func displayNames(info *runs.Info, h *histories.History) divergence.Names {
	names := divergence.Names{Keys: partitionNames(info.Topic, h), RegistersAreLogs: known.BySystem[info.System].RegistersAreLogs}
	s := Named(info.System)
	if s == nil || info.Model != checker.Leadership.String() {
		return names
	}
	names.Paths = copyNames
	if info.Deployment != string(systems.Connected) { // in the user's own cluster, we do not read the store
		names.Store = s.Describe().MetadataStore
	}
	return names
}

// partitionNames maps each partition of the topic that the run created to a name such as "partition
// 3". The topic's random name would only clutter the explanation.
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

// WithNodeNames returns a history whose values name brokers in the same way as its operations and
// faults do. For example, the value "b1/7" becomes "kafka-1/7" if kafka-1 is the container of
// broker 1. It does not change h.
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

// markKnownStalePaths marks the read paths that users expect to be linearizable, although the
// system does not promise that (KnownStale). It sets OnlyExpected in the verdict of each such path.
func markKnownStalePaths(info *runs.Info, v *verdicts.Verdict) {
	s := Named(info.System)
	if s == nil {
		return
	}
	for _, w := range s.Describe().Workloads {
		for _, path := range w.Paths {
			pathVerdict := v.Paths[path.Name]
			if slices.Equal(v.ReadPaths, []string{path.Name}) { // the only path has no entry in v.Paths
				pathVerdict = &v.PathResult
			}
			if pathVerdict != nil && path.KnownStale {
				pathVerdict.OnlyExpected = verdicts.Linearizable
			}
		}
	}
}
