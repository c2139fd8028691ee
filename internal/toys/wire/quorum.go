package wire

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

const metadataTopic = "__cluster_metadata"

// askQuorum asks how far the voters of the metadata log are, for kafka-metadata-quorum.
// Only the leader of the log answers. Other nodes name the leader.
func askQuorum(q *kmsg.DescribeQuorumRequest) (node.Message, error) {
	if len(q.Topics) != 1 || q.Topics[0].Topic != metadataTopic || len(q.Topics[0].Partitions) != 1 {
		return nil, fmt.Errorf("expected one partition of %s", metadataTopic)
	}
	return &raft.DescribeQuorumRequest{}, nil
}

func answerQuorum(_ *Cluster, _ *kmsg.DescribeQuorumRequest, a *raft.DescribeQuorumResponse, r *kmsg.DescribeQuorumResponse) error {
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	p.ErrorCode, p.LeaderID, p.LeaderEpoch, p.HighWatermark = codec.Number(a.Error), number(a.Leader), a.Epoch, a.HighWatermark
	p.CurrentVoters, p.Observers = replicaStates(a.Voters), replicaStates(a.Observers)
	r.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
	return nil
}

// replicaStates converts positions into Kafka's format. The times of the last fetches are
// unknown, because the clocks of the nodes differ.
func replicaStates(positions []raft.Position) (states []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) {
	for _, p := range positions {
		s := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		s.ReplicaID, s.LogEndOffset, s.LastFetchTimestamp, s.LastCaughtUpTimestamp = number(p.Replica), p.End, -1, -1
		states = append(states, s)
	}
	return states
}
