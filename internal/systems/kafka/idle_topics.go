package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// This file creates and deletes the idle topics, which no client uses. The fault recreate-topic
// deletes these instead of the clients' topic, since a deletion of that topic would look like lost
// data.
//
// There is one idle topic for each broker, with replicas on that broker and, if there are more than
// two brokers, on the next. So whichever broker is down, it has replicas of some idle topics and
// none of another. Both cases matter: with ZooKeeper, the deletion of a topic waits for the brokers
// that have its replicas, but not for any other broker.
//
// tryBrokers calls a function with one broker after another, and that broker's view of the
// metadata, until the call succeeds.

// idleTopicPrefix returns the common prefix of the names of a run's idle topics.
func idleTopicPrefix(clientsTopic string) string { return clientsTopic + "-idle" }

// idleAssignments returns the replicas of each idle topic, by the topic's name. If there are
// several brokers, each topic leaves out at least one, so that a reassignment can add a replica.
func (a *topicAdmin) idleAssignments() map[string][]int32 {
	ids := slices.Sorted(maps.Values(a.brokerIDs))
	assignments := map[string][]int32{}
	for i, id := range ids {
		replicas := []int32{id}
		if len(ids) > 2 {
			replicas = append(replicas, ids[(i+1)%len(ids)])
		}
		assignments[fmt.Sprint(idleTopicPrefix(a.clientsTopic), id)] = replicas
	}
	return assignments
}

func (a *topicAdmin) idleTopicNames() []string { return slices.Sorted(maps.Keys(a.idleAssignments())) }

// findIdleTopics lists the idle topics that belong to clientsTopic. It is used to clean up after a
// run that was killed.
func (e *existing) findIdleTopics(ctx context.Context, clientsTopic string) (names []string, err error) {
	response, err := e.request(ctx, kmsg.NewPtrMetadataRequest())
	if err != nil {
		return nil, err
	}
	for _, t := range response.(*kmsg.MetadataResponse).Topics {
		if t.Topic != nil && strings.HasPrefix(*t.Topic, idleTopicPrefix(clientsTopic)) {
			names = append(names, *t.Topic)
		}
	}
	return names, nil
}

// Prepare implements systems.TopicAdmin. It creates the idle topics, and waits until every broker
// knows them.
func (a *topicAdmin) Prepare(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	if err := a.CreateIdleTopics(ctx); err != nil {
		return err
	}
	for !a.allBrokersKnowIdleTopics(ctx) {
		if !sleep.For(ctx, adminRetryInterval) {
			return fmt.Errorf("waiting for all brokers to know the idle topics: %w", ctx.Err())
		}
	}
	return nil
}

func (a *topicAdmin) allBrokersKnowIdleTopics(ctx context.Context) bool {
	views := a.fetchViews(ctx)
	for _, view := range views {
		if slices.ContainsFunc(a.idleTopicNames(), func(topic string) bool { return len(view.partitionsOf(topic)) == 0 }) {
			return false
		}
	}
	return len(views) == len(a.addresses)
}

// errBeingRecreated is returned for a deletion that overlaps with an earlier recreate-topic fault.
var errBeingRecreated = errors.New("the idle topics have not been created again since their last deletion")

// DeleteIdleTopics implements systems.TopicAdmin.
func (a *topicAdmin) DeleteIdleTopics(ctx context.Context) error {
	// Do not wait for the lock, which CreateIdleTopics may hold for minutes.
	if !a.mu.TryLock() {
		return errBeingRecreated
	}
	defer a.mu.Unlock()
	if a.areIdleTopicsDeleted {
		return errBeingRecreated
	}
	err := a.requestDeletion(ctx)
	a.areIdleTopicsDeleted = err == nil
	return err
}

// requestDeletion returns once a controller has accepted the deletion of all idle topics.
func (a *topicAdmin) requestDeletion(ctx context.Context) error {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.Version = 4
	request.TimeoutMillis = int32(controllerTimeout.Milliseconds())
	request.TopicNames = a.idleTopicNames()
	return a.tryBrokers(ctx, func(b *broker, _ brokerView) error {
		response, err := request.RequestWith(ctx, b)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			err := kerr.ErrorForCode(t.ErrorCode)
			// With ZooKeeper, a timeout means that the topic is marked for deletion, and some
			// replica still exists.
			isPending := a.mode == ZooKeeper && errors.Is(err, kerr.RequestTimedOut)
			if err != nil && !isPending && !errors.Is(err, kerr.UnknownTopicOrPartition) {
				return err
			}
		}
		return nil
	})
}

// CreateIdleTopics implements systems.TopicAdmin. Successive calls alternate between two partitions
// and one. A broker that wrongly keeps the partitions of a deleted topic then lists one too many,
// which the comparison of metadata at the end of the run notices.
func (a *topicAdmin) CreateIdleTopics(ctx context.Context) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	partitions := 2
	if a.idlePartitions == 2 {
		partitions = 1
	}
	missing := a.idleAssignments()
	err := a.tryBrokers(ctx, func(b *broker, view brokerView) error {
		err := b.createTopics(ctx, missing, partitions)
		// A topic may exist because an earlier attempt timed out and then succeeded. With
		// ZooKeeper, it may also be the old topic, whose deletion is still pending. The number of
		// partitions tells the two apart.
		if errors.Is(err, kerr.TopicAlreadyExists) {
			maps.DeleteFunc(missing, func(topic string, _ []int32) bool {
				listed := len(view.partitionsOf(topic))
				// KRaft deletes a topic at once, so there any listed topic counts as the new one.
				return listed == partitions || (a.mode == KRaft && listed > 0)
			})
		}
		if len(missing) == 0 {
			return nil
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("creating the idle topics: %w", err)
	}
	a.idlePartitions = partitions
	a.areIdleTopicsDeleted = false
	return nil
}

// createTopics creates the topics in replicasOf, with the same replicas for all partitions of a
// topic. It deletes each topic that it has created from the map, so that the caller can retry the
// rest.
func (b *broker) createTopics(ctx context.Context, replicasOf map[string][]int32, partitions int) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version = 5
	request.TimeoutMillis = int32(controllerTimeout.Milliseconds())
	for name, replicas := range replicasOf {
		request.Topics = append(request.Topics, topicWithReplicas(name, slices.Repeat([][]int32{replicas}, partitions)))
	}
	response, err := request.RequestWith(ctx, b)
	if err != nil {
		return err
	}
	var firstRefusal error
	for _, t := range response.Topics {
		err := kerr.ErrorForCode(t.ErrorCode)
		if err == nil {
			delete(replicasOf, t.Topic)
		} else if firstRefusal == nil {
			firstRefusal = fmt.Errorf("topic %s: %w", t.Topic, err)
		}
	}
	return firstRefusal
}

// topicWithReplicas describes a topic for a CreateTopics request, given the replicas of each
// partition.
func topicWithReplicas(name string, assignment [][]int32) kmsg.CreateTopicsRequestTopic {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic = name
	topic.NumPartitions = -1 // both must be -1 if the replicas are given
	topic.ReplicationFactor = -1
	for index, replicas := range assignment {
		partition := kmsg.NewCreateTopicsRequestTopicReplicaAssignment()
		partition.Partition = int32(index)
		partition.Replicas = replicas
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, partition)
	}
	return topic
}
