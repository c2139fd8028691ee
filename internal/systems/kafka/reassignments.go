package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file moves the replicas of a run's topics off one broker, for the faults reassign-partitions
// and cancel-reassignment.
//
// A brokerView is one broker's Metadata response. tryBrokers calls a function with one broker after
// another, and that broker's view, until the call succeeds. The run's topics are the clients' topic
// and some idle topics, which no client uses.

// reassignment maps partitions to the replicas that they should have. A nil list cancels the
// partition's reassignment.
type reassignment map[protocol.Partition][]int32

// replicaMove is the plan to move the replicas off one broker.
type replicaMove struct {
	// replaced has the partitions in which another broker takes over the replica. dropped has the
	// partitions that simply lose the replica, because no other live broker is free to take it.
	replaced, dropped reassignment
	// originalReplicas has the current replicas of the partitions in dropped, so that they can be
	// restored.
	originalReplicas reassignment
}

// planMove plans to move the replicas of the run's topics off the broker from, based on one
// broker's view of the cluster.
func (a *topicAdmin) planMove(view brokerView, from int32) replicaMove {
	move := replicaMove{replaced: reassignment{}, dropped: reassignment{}, originalReplicas: reassignment{}}
	replicationFactors := map[string]int{a.clientsTopic: a.replicationFactor}
	for topic, replicas := range a.idleAssignments() {
		replicationFactors[topic] = len(replicas)
	}
	for topic, replicationFactor := range replicationFactors {
		for _, p := range view.partitionsOf(topic) {
			position := slices.Index(p.Replicas, from)
			// Skip a partition with extra replicas. It is already being reassigned, and lists both
			// its old and its new replicas.
			if position < 0 || len(p.Replicas) > replicationFactor {
				continue
			}
			partition := protocol.Partition{Topic: topic, Index: p.Partition}
			free := slices.DeleteFunc(view.liveBrokers(), func(id int32) bool { return slices.Contains(p.Replicas, id) })
			switch {
			case len(free) > 0:
				move.replaced[partition] = slices.Clone(p.Replicas)
				move.replaced[partition][position] = free[int(p.Partition)%len(free)] // spreads the replicas
			case len(p.Replicas) > max(2, a.minInSync):
				// The remaining replicas must still accept writes, and survive the loss of a
				// broker.
				move.dropped[partition] = slices.Delete(slices.Clone(p.Replicas), position, position+1)
				move.originalReplicas[partition] = p.Replicas
			}
		}
	}
	return move
}

// planMoveOff calls planMove with the broker's view that is most likely to be up to date.
func (a *topicAdmin) planMoveOff(ctx context.Context, node string) (replicaMove, error) {
	var move replicaMove
	err := a.tryBrokers(ctx, func(_ *broker, view brokerView) error {
		if len(view.partitionsOf(a.clientsTopic)) == 0 { // this broker has only just started
			return kerr.UnknownTopicOrPartition
		}
		move = a.planMove(view, a.brokerIDs[node])
		return nil
	})
	return move, err
}

// MoveReplicas implements systems.TopicAdmin. It starts to move the replicas off a node, and does
// not wait for that to finish. restore adds the replicas that had to be dropped again. It must be
// called even if there is an error.
func (a *topicAdmin) MoveReplicas(ctx context.Context, node string) (restore func(context.Context) error, err error) {
	move, err := a.planMoveOff(ctx, node)
	// A request that timed out may still take effect, so the replicas are restored after an error too.
	restore = func(ctx context.Context) error { return a.restoreReplicas(ctx, move.originalReplicas) }
	if err != nil {
		return restore, err
	}
	all := maps.Clone(move.replaced)
	maps.Copy(all, move.dropped)
	if len(all) == 0 {
		return restore, fmt.Errorf("%s has no replica that can be moved", node)
	}
	return restore, a.tryBrokers(ctx, func(b *broker, _ brokerView) error { return b.reassignSome(ctx, all) })
}

// restoreReplicas gives partitions their dropped replicas back.
func (a *topicAdmin) restoreReplicas(ctx context.Context, replicas reassignment) error {
	if len(replicas) == 0 {
		return nil
	}
	err := a.tryBrokers(ctx, func(b *broker, _ brokerView) error {
		_, refusal := b.alterReassignments(ctx, replicas)
		return refusal
	})
	if err != nil {
		return fmt.Errorf("adding the dropped replicas again: %w", err)
	}
	return nil
}

// MoveReplicasAndCancel implements systems.TopicAdmin. The cancellation usually arrives before the
// reassignment finishes, because the new replica must first create its log and catch up. A
// replication throttle would make that more certain, but its rate is a broker setting, and the
// brokers may belong to the user.
func (a *topicAdmin) MoveReplicasAndCancel(ctx context.Context, node string) error {
	move, err := a.planMoveOff(ctx, node)
	if err != nil {
		return err
	}
	if len(move.replaced) == 0 {
		return fmt.Errorf("%s has no replica that another broker can take", node)
	}
	cancellation := reassignment{}
	for partition := range move.replaced {
		cancellation[partition] = nil
	}
	var cancelErr error
	err = a.tryBrokers(ctx, func(b *broker, _ brokerView) error {
		if err := b.reassignSome(ctx, move.replaced); err != nil {
			return err
		}
		// This broker has just reached the controller, and the cancellation is sent only once. So
		// replace the short request timeout with a very long one (minutes). The deadline of ctx
		// still applies.
		b.timeout = launchTimeout
		cancelErr = b.reassignSome(ctx, cancellation)
		return nil // an error would make tryBrokers start the reassignment again
	})
	switch {
	case err != nil:
		return err
	case errors.Is(cancelErr, kerr.NoReassignmentInProgress):
		return errors.New("the reassignment had finished before it could be cancelled")
	case cancelErr != nil:
		return fmt.Errorf("the reassignment was started, but its cancellation was not confirmed: %w", cancelErr)
	}
	return nil
}

// reassignSome succeeds if the controller accepts the change of at least one partition. Another
// fault may have deleted the other partitions, or taken their new brokers down.
func (b *broker) reassignSome(ctx context.Context, replicas reassignment) error {
	accepted, refusal := b.alterReassignments(ctx, replicas)
	if accepted > 0 {
		return nil
	}
	return refusal
}

// alterReassignments starts or cancels reassignments (KIP-455). It returns the number of partitions
// whose change the controller has accepted, and an error if any was not accepted.
func (b *broker) alterReassignments(ctx context.Context, replicas reassignment) (accepted int, refusal error) {
	response, err := reassignmentRequest(replicas).RequestWith(ctx, b)
	if err != nil {
		return 0, err
	}
	refusal = kerr.ErrorForCode(response.ErrorCode)
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			err := kerr.ErrorForCode(p.ErrorCode)
			if err == nil {
				accepted++
			}
			refusal = cmp.Or(refusal, err)
		}
	}
	return accepted, refusal
}

func reassignmentRequest(replicas reassignment) *kmsg.AlterPartitionAssignmentsRequest {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	for _, partition := range slices.SortedFunc(maps.Keys(replicas), protocol.Partition.Compare) {
		if n := len(request.Topics); n == 0 || request.Topics[n-1].Topic != partition.Topic {
			topic := kmsg.NewAlterPartitionAssignmentsRequestTopic()
			topic.Topic = partition.Topic
			request.Topics = append(request.Topics, topic)
		}
		change := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
		change.Partition = partition.Index
		change.Replicas = replicas[partition]
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions = append(topic.Partitions, change)
	}
	return request
}
