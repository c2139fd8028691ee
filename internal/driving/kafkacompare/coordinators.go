package kafkacompare

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A broker finds the coordinator of a group by hashing the group's name to a partition of an internal topic. It counts the
// partitions only when it starts, so brokers with the same metadata can name different coordinators (KAFKA-14418). This file
// asks about made-up names, which creates no group.
//
// A broker that leads such a partition may also have failed to load it, and then refuses all its groups (KAFKA-19862). So this
// file also asks each leader to describe one made-up name of each partition.

const (
	coordinatorKeyPrefix = "stalemate-"
	// coordinatorKeyCount is enough to reach most of the usual 50 partitions.
	coordinatorKeyCount = 40
	// Version 1 of FindCoordinator knows transactions, and version 4 takes many keys at once.
	minCoordinatorVersion, coordinatorVersionWithBatches = 1, 4
	maxDescribeGroupsVersion                             = 5
	// triesPerPartition limits the search for a key of each partition, which needs about ten for each.
	triesPerPartition = 1000
)

// probeCoordinators asks a broker whether it works as the coordinator of the internal partitions that it leads.
func (b *brokerSession) probeCoordinators(ctx context.Context, isSelected func(topic string) bool) {
	b.held.Replicas.Coordinators = map[kafkameta.PartitionName]kafkameta.CoordinatorState{}
	for _, kind := range kafkameta.CoordinatorKinds() {
		topic := b.held.Topics[kind.Topic]
		if topic == nil || !isSelected(kind.Topic) || b.wasDenied(kind.Field, kind.Topic) {
			continue
		}
		partitions := keysOfPartitions(topic.PartitionCount)
		maps.DeleteFunc(partitions, func(_ string, index int32) bool {
			return !b.held.Replicas.Leads[kafkameta.PartitionName{Topic: kind.Topic, Index: index}]
		})
		if len(partitions) > 0 {
			b.explain(kind.Field, kind.Topic, b.probeCoordinator(ctx, kind, partitions))
		}
	}
}

// probeCoordinator records a state for each of some partitions, which it gets by their keys.
func (b *brokerSession) probeCoordinator(ctx context.Context, kind kafkameta.CoordinatorKind, partitions map[string]int32) error {
	codes, err := b.describeKeys(ctx, kind, slices.Sorted(maps.Keys(partitions)))
	if err != nil {
		return err
	}
	record := func(key string, state kafkameta.CoordinatorState) {
		b.held.Replicas.Coordinators[kafkameta.PartitionName{Topic: kind.Topic, Index: partitions[key]}] = state
	}
	var refused []string
	for key := range partitions {
		switch code, isAnswered := codes[key]; {
		case !isAnswered:
		case code == 0, code == kerr.GroupIDNotFound.Code, code == kerr.TransactionalIDNotFound.Code:
			record(key, kafkameta.CoordinatorWorks)
		case code == kerr.CoordinatorLoadInProgress.Code:
			record(key, kafkameta.CoordinatorLoads)
		case code == kerr.NotCoordinator.Code, code == kerr.CoordinatorNotAvailable.Code:
			refused = append(refused, key)
		default:
			b.explain(kind.Field, kind.Topic, kerr.ErrorForCode(code))
		}
	}
	if refused == nil {
		return nil
	}
	// A refusal is wrong only if the broker itself would send a client to it.
	answers, err := b.findCoordinators(ctx, kind.KeyType, refused)
	for key, answer := range answers {
		switch {
		case answer.ErrorCode != 0:
			b.explain(kind.Field, kind.Topic, kerr.ErrorForCode(answer.ErrorCode))
		case answer.NodeID == b.id:
			record(key, kafkameta.CoordinatorRefuses)
		default:
			b.explain(kind.Field, kind.Topic, errOtherCoordinator)
		}
	}
	return err
}

// describeKeys returns the error code with which a broker describes each of some groups or transactional ids.
func (b *brokerSession) describeKeys(ctx context.Context, kind kafkameta.CoordinatorKind, keys []string) (map[string]int16, error) {
	if kind.Field == kafkameta.FieldGroupCoordinator {
		return b.describeGroups(ctx, keys)
	}
	return b.describeTransactions(ctx, keys)
}

func (b *brokerSession) describeGroups(ctx context.Context, names []string) (map[string]int16, error) {
	request := &kmsg.DescribeGroupsRequest{Version: min(NewestVersion(b.supported, kmsg.DescribeGroups), maxDescribeGroupsVersion), Groups: names}
	if request.Version < 0 {
		return nil, errUnsupported
	}
	response, err := request.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	codes := map[string]int16{}
	for i := range response.Groups {
		codes[response.Groups[i].Group] = response.Groups[i].ErrorCode
	}
	return codes, nil
}

func (b *brokerSession) describeTransactions(ctx context.Context, ids []string) (map[string]int16, error) {
	if NewestVersion(b.supported, kmsg.DescribeTransactions) < 0 { // before Kafka 3.0
		return nil, errUnsupported
	}
	request := &kmsg.DescribeTransactionsRequest{TransactionalIDs: ids}
	response, err := request.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	codes := map[string]int16{}
	for i := range response.TransactionStates {
		codes[response.TransactionStates[i].TransactionalID] = response.TransactionStates[i].ErrorCode
	}
	return codes, nil
}

// keysOfPartitions returns one made-up key for each partition of an internal topic, with the index of that partition.
func keysOfPartitions(count int) map[string]int32 {
	const base = 36 // ten digits would reach only ten of 31 partitions, since the hash multiplies by 31
	keys := map[string]int32{}
	hasKey := map[int32]bool{}
	for n := 0; len(keys) < count && n < triesPerPartition*count; n++ {
		key := coordinatorKeyPrefix + strconv.FormatInt(int64(n), base)
		if index := partitionOfKey(key, count); !hasKey[index] {
			hasKey[index] = true
			keys[key] = index
		}
	}
	return keys
}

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
