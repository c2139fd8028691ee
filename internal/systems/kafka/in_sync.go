package kafka

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file tells a rolling restart when a restarted node has caught up. A node answers requests
// well before that. An operator restarts the next node only when no partition is under-replicated
// any more, since a partition could otherwise lose its last in-sync replica.

// InSync implements systems.ClusterAbilities.InSync for a cluster that the run has started. It returns nil once a
// broker is back in the in-sync replica set (ISR) of all its partitions, or once a KRaft controller
// has the whole metadata log. After the last node of an upgrade, metadata.version must be raised too.
func (c *Cluster) InSync(ctx context.Context, node string) error {
	if err := c.upgrade.checkNotFinalizing(); err != nil {
		return err
	}
	id := protocol.ID(node)
	brokers := c.options.BrokerIDs()
	isBroker := slices.Contains(brokers, id)
	queried := id // a controller's progress is requested through a broker
	if !isBroker {
		queried = brokers[0]
	}
	b := &broker{newRequests(c.addresses(), nil, "admin"), queried, askTimeout}
	defer b.Close()
	if isBroker {
		return b.checkOwnReplicas(ctx)
	}
	return b.checkVoterCaughtUp(ctx, int32(c.at[id].number))
}

// InSync implements systems.ClusterAbilities.InSync for the user's containers. If a container has both a broker
// and a controller, both must have caught up.
func (a *adopted) InSync(ctx context.Context, node string) error {
	for number, container := range a.containers {
		if container == node {
			return a.checkNodeInSync(ctx, number)
		}
	}
	return nil
}

func (a *adopted) checkNodeInSync(ctx context.Context, number int32) error {
	brokers := slices.Sorted(maps.Keys(a.at))
	brokerIndex := slices.IndexFunc(brokers, func(id protocol.ID) bool { return id.Number() == number })
	// For a dedicated controller, query the first broker.
	b := a.broker(brokers[max(brokerIndex, 0)])
	defer b.Close()
	if brokerIndex >= 0 {
		if err := b.checkOwnReplicas(ctx); err != nil {
			return err
		}
	}
	if a.options.Mode != KRaft {
		return nil
	}
	return b.checkVoterCaughtUp(ctx, number)
}

// checkOwnReplicas returns an error unless the broker is registered, and is in the ISR of every
// partition of which it has a replica. It uses the broker's own metadata, which cannot date from
// before the restart.
func (b *broker) checkOwnReplicas(ctx context.Context) error {
	metadata, err := b.metadataOf(ctx)
	if err != nil {
		return err
	}
	return checkReplicasOf(b.to.Number(), metadata)
}

func checkReplicasOf(broker int32, metadata *kmsg.MetadataResponse) error {
	if !slices.ContainsFunc(metadata.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == broker }) {
		return fmt.Errorf("broker %d is not among the live brokers", broker)
	}
	for _, t := range metadata.Topics {
		for _, p := range t.Partitions {
			if t.Topic != nil && slices.Contains(p.Replicas, broker) && !slices.Contains(p.ISR, broker) {
				return fmt.Errorf("broker %d is not in the ISR of %s-%d", broker, *t.Topic, p.Partition)
			}
		}
	}
	return nil
}

// checkVoterCaughtUp returns an error if the node is a voter of the KRaft quorum, and lacks
// committed records of the metadata log. It returns nil if the cluster refuses to describe its
// quorum, since waiting would not help.
func (b *broker) checkVoterCaughtUp(ctx context.Context, node int32) error {
	quorum, err := b.describeQuorum(ctx, 0)
	if isPermanentRefusal(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s does not reach the controller: %w", b.to, err)
	}
	for _, voter := range quorum.CurrentVoters {
		// The high watermark is negative until a new leader has committed its first record.
		mayBeBehind := quorum.HighWatermark < 0 || voter.LogEndOffset < quorum.HighWatermark
		if voter.ReplicaID == node && mayBeBehind {
			return fmt.Errorf("controller %d has the metadata log up to offset %d of %d", node, voter.LogEndOffset, quorum.HighWatermark)
		}
	}
	return nil
}
