package kafkacompare

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const maxLogDirsVersion = 4

// readReplicas asks a broker for its logs and roles in the selected topics. held is the metadata that it has just returned.
func readReplicas(ctx context.Context, broker BrokerConnection, id int32, held *kafkameta.Copy, isSelected func(string) bool) (*kafkameta.Replicas, error) {
	sizes, err := readLogSizes(ctx, broker, isSelected)
	if err != nil {
		return nil, err
	}
	// A broker may lead a partition that its metadata no longer has, so the logs count too.
	names := held.PartitionsOf(isSelected)
	for name := range sizes {
		names[name] = true
	}
	indexes := map[string][]int32{}
	for name := range names {
		indexes[name.Topic] = append(indexes[name.Topic], name.Index)
	}
	replicas := &kafkameta.Replicas{Broker: id, LogSizes: sizes, Leads: map[kafkameta.PartitionName]bool{}}
	for topic := range indexes {
		leads, err := broker.Leads(ctx, topic, indexes[topic])
		if err != nil {
			return nil, err
		}
		for index, isLeader := range leads {
			replicas.Leads[kafkameta.PartitionName{Topic: topic, Index: index}] = isLeader
		}
	}
	return replicas, nil
}

// readLogSizes returns nil if the broker does not list all its logs: the user lacks the ACL Describe on the cluster, or a
// folder is offline. Kafka lists no folder that it has renamed to end in -delete or -stray (LogManager.allLogs).
func readLogSizes(ctx context.Context, broker Connection, isSelected func(string) bool) (map[kafkameta.PartitionName]int64, error) {
	supported, err := broker.Versions(ctx)
	if err != nil {
		return nil, err
	}
	request := kmsg.NewPtrDescribeLogDirsRequest() // for all topics, because no metadata may name a stray log
	request.Version = min(newestVersion(supported, kmsg.DescribeLogDirs), maxLogDirsVersion)
	if request.Version < 0 {
		return nil, nil
	}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	// Before version 3, a refusal is an empty list of folders.
	if response.ErrorCode != 0 || len(response.Dirs) == 0 {
		return nil, nil
	}
	sizes := map[kafkameta.PartitionName]int64{}
	listed := 0
	for _, dir := range response.Dirs {
		if dir.ErrorCode != 0 {
			return nil, nil
		}
		for _, topic := range dir.Topics {
			listed += len(topic.Partitions)
			for _, p := range topic.Partitions {
				// A future log is the second copy of a replica that moves to another folder of the same broker.
				if isSelected(topic.Topic) && !p.IsFuture {
					sizes[kafkameta.PartitionName{Topic: topic.Topic, Index: p.Partition}] = p.Size
				}
			}
		}
	}
	return sizes, pauseAfter(ctx, listed*bytesPerPartition, maxBrokerBytesPerSecond)
}
