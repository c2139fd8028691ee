package kafka

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// brokerWorkloads returns the workloads on leaders and data, and one that has the clients of both.
// Only brokers that follow one log promise one order of leaders.
func (m Mode) brokerWorkloads() (leaders, data, mixed systems.Workload) {
	both := systems.BrokerWorkloads(Paths(), func(protocol.ReadPath) string {
		if m == KRaft {
			return "ordered-lag"
		}
		return "none"
	})
	leaders, data = both[0], both[1]
	for i, path := range leaders.Paths {
		if path.Name != string(protocol.ReadRole) {
			continue
		}
		// A broker applies a batch of changes to its metadata at once, but to its roles one partition after another.
		leaders.Paths[i].OrderedPerKey = true
		if m == KRaft {
			leaders.Paths[i].Across = "monotonic-reads"
		}
	}
	data.KeyLeaders = true
	// Each partition is a log of its own. A broker that is cut off serves old data of a partition that has a new leader,
	// while it rightly takes new writes to another, in which it is the only replica in sync.
	data.Paths[0].OrderedPerKey = true
	mixed = systems.Workload{
		Name: "mixed", Model: leaders.Model, Paths: slices.Concat(leaders.Paths, data.Paths), KeyLeaders: true, Extends: leaders.Name,
		LeaderOnly: histories.LeaderOnly{Paths: data.LeaderOnly.Paths}, // any broker takes the writes that move leaders
	}
	return leaders, data, mixed
}
