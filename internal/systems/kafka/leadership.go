package kafka

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file lets a run query each broker for the partitions that it believes it leads. A broker
// that still believes so after a successor was elected is a deposed leader. The type logs is the
// topic that the run's clients use, with one log for each partition.

// LogLeadership implements systems.DataAbilities.LogLeadership, for all partitions of the topic.
func (l *logs) LogLeadership() systems.Leadership {
	return l.leadershipOf(protocol.Partitions(l.topic, l.count))
}

// leadershipOf returns the two queries about the leaders of some partitions of the topic. Leaders
// returns the real leaders, and Roles returns one broker's own belief.
func (l *logs) leadershipOf(partitions []protocol.Partition) systems.Leadership {
	return systems.Leadership{
		Nodes: l.Nodes(),
		Leaders: func(ctx context.Context) (leaders []systems.Leader, err error) {
			all, err := l.watching.currentLeaders(ctx)
			if err != nil {
				return nil, err
			}
			for _, p := range partitions {
				leaders = append(leaders, all[p.Index])
			}
			return leaders, nil
		},
		Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
			return l.askers.get(protocol.ID(node), l.at[protocol.ID(node)], l.access).queryPartitionRoles(ctx, l.topic, partitions)
		},
	}
}

// queryPartitionRoles returns, for each partition, whether the broker acts as its leader. It sends
// ListOffsets as a consumer, which a broker answers only for the partitions that it serves as
// leader, whatever its metadata says. After an unexpected error code, the role is unknown.
func (b *broker) queryPartitionRoles(ctx context.Context, topic string, partitions []protocol.Partition) ([]systems.OwnRole, error) {
	const version = 6
	epochs := map[kafkameta.PartitionName]int32{}
	for _, p := range partitions {
		epochs[kafkameta.PartitionName{Topic: topic, Index: p.Index}] = kafkacompare.AnyEpoch
	}
	answers, err := kafkacompare.ReadRoles(ctx, b, version, epochs)
	if err != nil {
		return nil, err
	}
	roles := make([]systems.OwnRole, len(partitions))
	for i, p := range partitions {
		answer, isAnswered := answers[kafkameta.PartitionName{Topic: p.Topic, Index: p.Index}]
		roles[i] = systems.OwnRole{Known: isAnswered && answer.Err == nil, Leads: answer.Serves}
	}
	return roles, nil
}

// roleConnections keeps a client for each node whose role is polled, so that polls reuse their
// connections. The zero value is ready for use.
type roleConnections struct{ byNode systems.PerNode[*broker] }

// get returns the client for a node, and creates it on first use.
func (a *roleConnections) get(id protocol.ID, address string, access *Access) *broker {
	b, _ := a.byNode.Get(string(id), func() (*broker, error) {
		return &broker{newRequests(map[protocol.ID]string{id: address}, access, watcherName), id, access.scaleTimeout(askTimeout)}, nil
	})
	return b
}

func (a *roleConnections) close() {
	for _, b := range a.byNode.Take() {
		_ = b.Close() // it cannot fail
	}
}
