package kafka

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// brokerWorkloads describes the three workloads whose clients talk to single brokers:
//
//   - leaders moves the leaders of partitions, and reads from each broker who leads.
//   - data produces to partitions, and checks whether a fetch returns the newest value.
//   - mixed runs the clients of both.
//
// Each workload lists its read paths, which are the ways in which clients read, with the
// consistency level that each path promises. Reads of who leads promise "ordered-lag" in both modes: they may be
// stale, but must see changes in order. KRaft guarantees that by its log. With ZooKeeper, it is what users rely on.
func brokerWorkloads() (leaders, data, mixed systems.Workload) {
	both := systems.BrokerWorkloads(Paths(), func(protocol.ReadPath) string { return "ordered-lag" })
	leaders = both[0]
	data = both[1]
	for i, path := range leaders.Paths {
		if path.Name != string(protocol.ReadRole) {
			continue
		}
		// The path role shows which partitions a broker acts as leader for. A broker applies a
		// batch of changes to its metadata at once, but to its roles one partition after another,
		// so this path is ordered only within each partition.
		leaders.Paths[i].OrderedPerKey = true
	}
	data.KeyLeaders = true // each partition has a leader of its own, which faults can hit
	// Data is ordered only within a partition too, since each partition is a log of its own. A
	// broker that is cut off serves old data of a partition that has a new leader, while it rightly
	// accepts new writes to another partition, in which it is the only in-sync replica.
	data.Paths[0].OrderedPerKey = true
	mixed = systems.Workload{
		Name: "mixed", Model: leaders.Model, Paths: slices.Concat(leaders.Paths, data.Paths), KeyLeaders: true, Extends: leaders.Name,
		// Only the data paths need the leader. Any broker accepts a request to move a leader.
		LeaderOnly: histories.LeaderOnly{Paths: data.LeaderOnly.Paths},
	}
	return leaders, data, mixed
}
