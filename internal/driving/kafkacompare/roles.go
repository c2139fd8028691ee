package kafkacompare

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A broker's metadata only says who should lead. This file asks the broker itself, with ListOffsets.

const (
	// AnyEpoch asks about a partition in whichever leader epoch the broker has.
	AnyEpoch = -1
	// ListOffsets checks the leader epoch from version 4 on.
	minListOffsetsVersion = 4
	maxListOffsetsVersion = 7
	// maxPartitionsPerRequest keeps one request from occupying a broker's thread for long.
	maxPartitionsPerRequest = 2000

	// A request as a consumer is served only by the leader, and one for debugging by any replica.
	asConsumer   = -1
	forDebugging = -2
	endOfLog     = -1
)

// Role is what a broker says about one partition.
type Role struct {
	// Err is set if the answer shows nothing. Otherwise Serves says whether the broker serves the partition.
	Err    error
	Serves bool
	// end is where the log ends, or -1.
	end int64
}

// ReadRoles asks whether a broker serves some partitions as their leader, each in a leader epoch or in AnyEpoch. A partition
// that the broker does not mention gets no role. After an error, it still returns the roles that it has.
func ReadRoles(ctx context.Context, broker kmsg.Requestor, newestVersion int16, epochs map[kafkameta.PartitionName]int32) (map[kafkameta.PartitionName]Role, error) {
	return listEndOffsets(ctx, broker, newestVersion, asConsumer, epochs)
}

func listEndOffsets(
	ctx context.Context, broker kmsg.Requestor, newestVersion int16, replicaID int32, epochs map[kafkameta.PartitionName]int32,
) (map[kafkameta.PartitionName]Role, error) {
	if newestVersion < minListOffsetsVersion {
		return nil, errUnsupported
	}
	roles := make(map[kafkameta.PartitionName]Role, len(epochs))
	for batch := range slices.Chunk(slices.SortedFunc(maps.Keys(epochs), comparePartitionNames), maxPartitionsPerRequest) {
		request := kmsg.NewPtrListOffsetsRequest()
		request.Version = min(newestVersion, maxListOffsetsVersion)
		request.ReplicaID = replicaID
		for name, indexes := range groupByTopic(batch) {
			topic := kmsg.ListOffsetsRequestTopic{Topic: name}
			for _, index := range indexes {
				epoch := epochs[kafkameta.PartitionName{Topic: name, Index: index}]
				topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: index, CurrentLeaderEpoch: epoch, Timestamp: endOfLog})
			}
			request.Topics = append(request.Topics, topic)
		}
		response, err := request.RequestWith(ctx, broker)
		if err != nil {
			return roles, err
		}
		for _, topic := range response.Topics {
			for i := range topic.Partitions {
				name := kafkameta.PartitionName{Topic: topic.Topic, Index: topic.Partitions[i].Partition}
				if epoch, wasAsked := epochs[name]; wasAsked {
					roles[name] = interpretRole(&topic.Partitions[i], epoch)
				}
			}
		}
		if len(batch) == maxPartitionsPerRequest {
			err = pauseAfter(ctx, len(batch)*bytesPerPartition, maxBrokerBytesPerSecond)
		}
		if err != nil {
			return roles, err
		}
	}
	return roles, nil
}

func interpretRole(answer *kmsg.ListOffsetsResponseTopicPartition, askedEpoch int32) Role {
	switch answer.ErrorCode {
	case 0:
		return Role{Serves: true, end: answer.Offset}
	case kerr.OffsetNotAvailable.Code, kerr.LeaderNotAvailable.Code: // from a new leader whose high watermark has not caught up yet
		return Role{Serves: true, end: -1}
	case kerr.NotLeaderForPartition.Code, kerr.UnknownTopicOrPartition.Code:
		return Role{end: -1}
	case kerr.FencedLeaderEpoch.Code, kerr.UnknownLeaderEpoch.Code:
		if askedEpoch != AnyEpoch {
			return Role{end: -1}
		}
	}
	return Role{Err: kerr.ErrorForCode(answer.ErrorCode)}
}

func groupByTopic(partitions []kafkameta.PartitionName) map[string][]int32 {
	indexes := map[string][]int32{}
	for _, name := range partitions {
		indexes[name.Topic] = append(indexes[name.Topic], name.Index)
	}
	return indexes
}

func comparePartitionNames(a, b kafkameta.PartitionName) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Index, b.Index))
}
