package kafkacompare

import (
	"cmp"
	"context"
	"math"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A broker finds the coordinator of a group by hashing the group's name to a partition of an internal topic. It counts the
// partitions only when it starts, so brokers with the same metadata can name different coordinators (KAFKA-14418). This file
// asks about made-up names, which creates no group.

const (
	coordinatorKeyPrefix = "stalemate-"
	// coordinatorKeyCount is enough to reach most of the usual 50 partitions.
	coordinatorKeyCount = 40
	// Version 1 of FindCoordinator knows transactions, and version 4 takes many keys at once.
	minCoordinatorVersion, coordinatorVersionWithBatches = 1, 4
)

// readCoordinators keeps each answer that it gets, also if it returns the error of another.
func (b *brokerSession) readCoordinators(ctx context.Context, kind kafkameta.CoordinatorKind) error {
	var keys []string
	for n := range coordinatorKeyCount {
		keys = append(keys, coordinatorKeyPrefix+strconv.Itoa(n))
	}
	answers, err := b.findCoordinators(ctx, kind.KeyType, keys)
	topic := b.held.Topics[kind.Topic]
	for _, key := range keys {
		answer, isAnswered := answers[key]
		switch {
		case !isAnswered:
			err = cmp.Or(err, errLeftOut)
		case answer.ErrorCode != 0:
			err = cmp.Or(err, kerr.ErrorForCode(answer.ErrorCode))
		default:
			b.held.Settings[kind.Item(key)] = strconv.Itoa(int(answer.NodeID))
			if p := topic.Partition(partitionOfKey(key, topic.PartitionCount)); p != nil && p.Leader != answer.NodeID {
				b.held.Unapplied[kind.Item(key)] = strconv.Itoa(int(p.Leader))
			}
		}
	}
	b.held.Described[kafkameta.Subject{Field: kafkameta.FieldCoordinator, Topic: kind.Topic}] = err == nil
	return err
}

func (b *brokerSession) findCoordinators(ctx context.Context, keyType int8, keys []string) (map[string]kmsg.FindCoordinatorResponseCoordinator, error) {
	version := min(NewestVersion(b.supported, kmsg.FindCoordinator), coordinatorVersionWithBatches)
	if version < minCoordinatorVersion {
		return nil, errUnsupported
	}
	answers := map[string]kmsg.FindCoordinatorResponseCoordinator{}
	for _, key := range keys {
		request := &kmsg.FindCoordinatorRequest{Version: version, CoordinatorType: keyType, CoordinatorKey: key, CoordinatorKeys: keys}
		response, err := request.RequestWith(ctx, b)
		if err != nil {
			return answers, err
		}
		if version == coordinatorVersionWithBatches {
			for _, answer := range response.Coordinators {
				answers[answer.Key] = answer
			}
			break
		}
		answers[key] = kmsg.FindCoordinatorResponseCoordinator{ErrorCode: response.ErrorCode, NodeID: response.NodeID}
		if isDenial(kerr.ErrorForCode(response.ErrorCode)) {
			break
		}
	}
	return answers, nil
}

// partitionOfKey is Kafka's rule, which uses Java's hash of a string. The key must be ASCII.
func partitionOfKey(key string, partitions int) int32 {
	var hash int32
	for _, letter := range key {
		hash = 31*hash + letter
	}
	if hash == math.MinInt32 || partitions == 0 {
		return 0
	}
	return max(hash, -hash) % int32(partitions)
}
