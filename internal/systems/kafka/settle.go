package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file checks whether a cluster has settled after the last fault, so that the run can make its
// final reads. A stale final read counts as divergence, so no change of leader may still be on its
// way to a broker.

// describeQuorumRequest returns a request for the state of the KRaft metadata log.
func describeQuorumRequest() *kmsg.DescribeQuorumRequest {
	q := kmsg.NewPtrDescribeQuorumRequest()
	q.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	return q
}

// CaughtUp implements systems.ClusterAbilities.CaughtUp. It returns nil if no reassignment or upgrade is in
// progress, and every broker has the latest metadata.
func (c *Cluster) CaughtUp(ctx context.Context) error {
	if err := checkNoReassignment(ctx, c.request, Topic); err != nil {
		return err
	}
	if err := c.upgrade.checkNotFinalizing(); err != nil {
		return err
	}
	if c.options.Mode == KRaft {
		return checkMetadataLogApplied(ctx, c.addresses(), nil)
	}
	return c.eachBroker(ctx, c.checkBrokerMatchesZooKeeper)
}

// CaughtUp implements systems.ClusterAbilities.CaughtUp for the user's cluster. With ZooKeeper it checks only the
// reassignments, since the run does not connect to the user's ZooKeeper.
func (e *existing) CaughtUp(ctx context.Context) error {
	if err := checkNoReassignment(ctx, e.request, e.topic.topic); err != nil || e.options.Mode != KRaft {
		return err
	}
	return checkMetadataLogApplied(ctx, e.at, e.access)
}

// isPermanentRefusal reports whether a request failed for lack of permission or support, which a
// retry would not change.
func isPermanentRefusal(err error) bool {
	return errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.UnsupportedVersion)
}

// checkNoReassignment returns an error while a partition of the topic is being reassigned, since
// the end of a reassignment changes the partition's leader epoch.
func checkNoReassignment(ctx context.Context, request requestFunc, topic string) error {
	r, err := request(ctx, kmsg.NewPtrListPartitionReassignmentsRequest())
	if err != nil {
		return err
	}
	moving := r.(*kmsg.ListPartitionReassignmentsResponse)
	if err := kerr.ErrorForCode(moving.ErrorCode); err != nil && !isPermanentRefusal(err) {
		return fmt.Errorf("listing reassignments: %w", err)
	}
	for _, t := range moving.Topics {
		if t.Topic == topic && len(t.Partitions) > 0 {
			return fmt.Errorf("%s-%d is still being reassigned", topic, t.Partitions[0].Partition)
		}
	}
	return nil
}

// checkMetadataLogApplied returns an error unless every broker has applied the metadata log up to
// its high watermark.
//
// It requests the high watermark through each broker, which forwards the request to the controller.
// A broker forwards one request at a time, so this also flushes any earlier requests to move a
// leader whose clients have timed out. These then cannot change a leader during the final reads.
func checkMetadataLogApplied(ctx context.Context, at map[protocol.ID]string, access *Access) error {
	brokers := map[protocol.ID]*broker{}
	for id := range at {
		brokers[id] = &broker{newRequests(at, access, "admin"), id, access.scaleTimeout(askTimeout)}
	}
	return systems.Each(brokers, func(b *broker) error {
		defer b.Close()
		end, err := b.metadataHighWatermark(ctx)
		if isPermanentRefusal(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s does not reach the controller: %w", b.to, err)
		}
		return b.awaitOffset(ctx, end-1) // the last committed record
	})
}

// awaitOffset waits up to a second for the broker to apply the metadata log up to an offset. A
// broker reports its offset as FinalizedFeaturesEpoch in ApiVersions.
//
// The wait is needed because a Kafka 3 broker learns that a record is committed only with the next
// record, so it is always behind the newest high watermark.
func (b *broker) awaitOffset(ctx context.Context, offset int64) error {
	const tries, pause = 10, 100 * time.Millisecond
	for try := 1; ; try++ {
		r, err := requestVersions(ctx, b)
		if err != nil {
			return err
		}
		applied := r.FinalizedFeaturesEpoch
		if applied == protocol.NoOffset || applied >= offset { // without an offset, waiting cannot help
			return nil
		}
		if try == tries || !sleep.For(ctx, pause) {
			return fmt.Errorf("%s has applied the metadata log up to offset %d of %d", b.to, applied, offset)
		}
	}
}

// describeQuorum returns the state of the metadata log, with some version of the request. A broker
// forwards the request to the active controller.
func (b *broker) describeQuorum(ctx context.Context, version int16) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	request := describeQuorumRequest()
	request.Version = version
	r, err := request.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	if err := kerr.ErrorForCode(r.ErrorCode); err != nil {
		return nil, err
	}
	if len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 {
		return nil, errOnePartition
	}
	p := &r.Topics[0].Partitions[0]
	return p, kerr.ErrorForCode(p.ErrorCode)
}

// metadataHighWatermark returns the high watermark of the metadata log.
func (b *broker) metadataHighWatermark(ctx context.Context) (int64, error) {
	p, err := b.describeQuorum(ctx, 0)
	if err != nil {
		return 0, err
	}
	if p.HighWatermark < 0 {
		return 0, errors.New("the controller has only just been elected")
	}
	return p.HighWatermark, nil
}

// checkBrokerMatchesZooKeeper returns an error if the broker has an older leader epoch for some
// partition than ZooKeeper has.
func (c *Cluster) checkBrokerMatchesZooKeeper(ctx context.Context, id protocol.ID) error {
	var paths []string
	for _, p := range c.options.TopicPartitions() {
		paths = append(paths, fmt.Sprintf("/brokers/topics/%s/partitions/%d/state", p.Topic, p.Index))
	}
	states, err := c.readZnodes(ctx, paths...)
	if err != nil {
		return err
	}
	metadata, err := c.knows(ctx, id) // the broker's Metadata response
	if err != nil {
		return err
	}
	for _, t := range metadata.Topics {
		for _, p := range t.Partitions {
			var state struct {
				LeaderEpoch int32 `json:"leader_epoch"`
			}
			if p.Partition < 0 || int(p.Partition) >= len(states) {
				continue
			}
			if err := json.Unmarshal(states[p.Partition], &state); err != nil {
				return fmt.Errorf("%s: %w", paths[p.Partition], err)
			}
			if p.LeaderEpoch < state.LeaderEpoch {
				return fmt.Errorf("%s knows %s-%d in leader epoch %d, and ZooKeeper has %d", id, Topic, p.Partition, p.LeaderEpoch, state.LeaderEpoch)
			}
		}
	}
	return nil
}
