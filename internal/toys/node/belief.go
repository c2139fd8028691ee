package node

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// ClusterRequest asks a node for all brokers and partitions that it knows. The answer is
// the one of the read path broker.
type ClusterRequest struct {
	// Topics are the topics to describe; nil means all.
	Topics []string
}

// Wants reports whether the request asks about a topic.
func (r *ClusterRequest) Wants(topic string) bool {
	return r.Topics == nil || slices.Contains(r.Topics, topic)
}

// ClusterResponse contains what a node knows of the cluster. If Error is set, Brokers and
// Partitions are empty.
type ClusterResponse struct {
	Error protocol.Code
	// Brokers are the numbers of the live brokers.
	Brokers []int32
	// Partitions are sorted by topic and index.
	Partitions []Belief
	// Offset and Controller are as in a protocol.MetadataResponse.
	Offset     int64
	Controller string
}

// Belief is what a node knows of one partition. It may be outdated.
type Belief struct {
	Partition   protocol.Partition
	Error       protocol.Code
	Leader      int32
	LeaderEpoch int32
	Replicas    []int32
	ISR         []int32
}
