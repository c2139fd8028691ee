package systems

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// Topic is the topic of a cluster, and the nodes to ask about it.
type Topic struct {
	// IsForRun is set if it was created for this run, under a random name.
	IsForRun             bool
	Brokers, Controllers []protocol.ID
	Partitions           []protocol.Partition
	Paths                []protocol.ReadPath
	// Leaders, if not nil, is like DataAbilities.LogLeaders for the partitions.
	Leaders func(context.Context) ([]string, error)
	// Leadership may be set besides Leaders. It returns better questions about some of the partitions.
	Leadership func([]protocol.Partition) Leadership
	// ReadTimeout is how long clients should wait for the answer to a read, going by how fast the cluster
	// was found to be. It counts if it is longer than the default of 1 s, and the user has set no timeout.
	ReadTimeout time.Duration
}

// BrokerWorkloads returns the workloads of a system with these read paths, each with a
// promise. The workload data, which has places of its own, only has to keep one order,
// since a deposed leader serves what it has. Only leaders may serve its operations.
func BrokerWorkloads(paths []protocol.ReadPath, promise func(protocol.ReadPath) string, dataIn ...Place) []Workload {
	leaders := Workload{Name: "leadership", Model: "leadership"}
	for _, p := range paths {
		leaders.Paths = append(leaders.Paths, Path{
			Name: string(p), Promise: promise(p),
			Advice: "Compare leader epochs, and refuse an answer whose epoch is older than one that you have seen.",
		})
	}
	return []Workload{leaders, {
		Name: "data", Model: "register", Places: dataIn, Paths: []Path{{
			Name: protocol.FetchPath, Promise: "ordered-lag",
			Advice: "Remember the highest offset that was read, and refuse a leader that has less.",
		}},
		LeaderOnly: histories.LeaderOnly{Paths: []string{protocol.FetchPath}, Writes: true},
	}}
}
