package kafkacompare

import (
	"cmp"
	"context"
	"encoding/base64"
	"maps"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file asks a broker what it does with its partitions. None of these requests returns a record.

const (
	maxLogDirsVersion = 4
	// ListOffsets checks the leader epoch from version 4 on.
	minListOffsetsVersion = 4
	maxListOffsetsVersion = 7
	// maxPartitionsPerRequest keeps one request from occupying a broker's thread for long.
	maxPartitionsPerRequest = 2000

	// A request as a consumer is served only by the leader, and one for debugging by any replica.
	asConsumer   = -1
	forDebugging = -2
	anyEpoch     = -1
	endOfLog     = -1
)

type (
	partitionSet = map[kafkameta.PartitionName]bool
	logSizes     = map[kafkameta.PartitionName]int64
)

func namesOfLogs(logs logSizes) partitionSet {
	names := partitionSet{}
	for name := range logs {
		names[name] = true
	}
	return names
}

// logListing says whether a broker has listed its logs, or why not.
type logListing uint8

const (
	logsUnsupported logListing = iota
	logsDenied
	logFolderOffline
	logsListed
)

// readReplicas asks a broker about its logs and roles, after its metadata was read.
func (r *brokerReader) readReplicas(ctx context.Context, broker *brokerSession, within passScope) (_ *kafkameta.Replicas, err error) {
	listed := partitionSet{}
	assigned := partitionSet{}
	outOfSync := partitionSet{}
	for name, p := range broker.held.StatesOf(r.options.comparesReplicas) {
		listed[name] = true
		if slices.Contains(p.Replicas, broker.id) {
			assigned[name] = true
		}
		if assigned[name] && !slices.Contains(p.ISR, broker.id) {
			outOfSync[name] = true
		}
	}
	maps.Copy(listed, within.partitions)
	replicas := &kafkameta.Replicas{Broker: broker.id, Offline: broker.offline}
	replicas.LogSizes, err = r.readSelectedLogs(ctx, broker, listed, within)
	if err != nil || newestVersion(broker.supported, kmsg.ListOffsets) < minListOffsetsVersion {
		return replicas, err
	}
	// A broker may lead any partition of which it has a log, even one that its metadata no longer has.
	mayLead := listed
	switch broker.listing {
	case logsListed:
		mayLead = namesOfLogs(replicas.LogSizes)
	case logsUnsupported: // this is not Kafka itself, and it may list nodes that serve no partitions
		mayLead = assigned
	case logsDenied, logFolderOffline:
	}
	replicas.Leads, err = readLeads(ctx, broker, mayLead)
	if err == nil {
		replicas.EndOffsets, err = readEndOffsets(ctx, broker, outOfSync)
	}
	if err != nil || newestVersion(broker.supported, kmsg.Fetch) < fetchVersion {
		return replicas, err
	}
	maps.DeleteFunc(assigned, func(name kafkameta.PartitionName, _ bool) bool {
		return broker.held.Topics[name.Topic].ID == "" || r.unreadableTopics[name.Topic]
	})
	replicas.HasSameTopicID, err = checkTopicIDs(ctx, broker, assigned, r.unreadableTopics)
	return replicas, err
}

// readSelectedLogs returns a broker's logs of the topics whose replicas are compared, or nil if it does not list them all.
func (r *brokerReader) readSelectedLogs(ctx context.Context, broker *brokerSession, listed partitionSet, within passScope) (logs logSizes, err error) {
	if r.isLogListDenied {
		broker.listing = logsDenied
		return nil, nil
	}
	if within.isFull {
		listed = nil
	}
	logs, broker.listing, err = readLogs(ctx, broker, listed)
	r.isLogListDenied = broker.listing == logsDenied
	maps.DeleteFunc(logs, func(name kafkameta.PartitionName, _ int64) bool { return !r.options.comparesReplicas(name.Topic) })
	return logs, err
}

// readLogs returns the partitions of which a broker has a log. asked is nil for all of them, because no metadata may name a stray
// log. Kafka lists no folder that it has renamed to end in -delete or -stray (LogManager.allLogs).
func readLogs(ctx context.Context, broker *brokerSession, asked partitionSet) (logSizes, logListing, error) {
	request := kmsg.NewPtrDescribeLogDirsRequest()
	request.Version = min(newestVersion(broker.supported, kmsg.DescribeLogDirs), maxLogDirsVersion)
	if request.Version < 0 {
		return nil, logsUnsupported, nil
	}
	if asked != nil {
		request.Topics = []kmsg.DescribeLogDirsRequestTopic{}
	}
	for topic, indexes := range groupByTopic(slices.Collect(maps.Keys(asked))) {
		request.Topics = append(request.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: indexes})
	}
	response, err := request.RequestWith(ctx, broker)
	switch {
	case err != nil:
		return nil, logsUnsupported, err
	case response.ErrorCode == kerr.ClusterAuthorizationFailed.Code, response.ErrorCode == 0 && len(response.Dirs) == 0:
		return nil, logsDenied, nil // before version 3, a refusal is an empty list of folders
	case response.ErrorCode != 0:
		return nil, logsUnsupported, nil
	}
	logs := logSizes{}
	for _, dir := range response.Dirs {
		if dir.ErrorCode != 0 {
			return nil, logFolderOffline, nil
		}
		for _, topic := range dir.Topics {
			for _, p := range topic.Partitions {
				// A future log is the second copy of a replica that moves to another folder of the same broker.
				if !p.IsFuture {
					logs[kafkameta.PartitionName{Topic: topic.Topic, Index: p.Partition}] = p.Size
				}
			}
		}
	}
	return logs, logsListed, pauseAfter(ctx, len(logs)*bytesPerPartition, maxBrokerBytesPerSecond)
}

func groupByTopic(partitions []kafkameta.PartitionName) map[string][]int32 {
	indexes := map[string][]int32{}
	for _, name := range partitions {
		indexes[name.Topic] = append(indexes[name.Topic], name.Index)
	}
	return indexes
}

// inBatches calls send for a limited number of partitions at a time, within the limit on the brokers' responses.
func inBatches(ctx context.Context, partitions partitionSet, send func(indexesByTopic map[string][]int32) error) error {
	sorted := slices.SortedFunc(maps.Keys(partitions), comparePartitionNames)
	for batch := range slices.Chunk(sorted, maxPartitionsPerRequest) {
		err := send(groupByTopic(batch))
		if err == nil {
			err = pauseAfter(ctx, len(batch)*bytesPerPartition, maxBrokerBytesPerSecond)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func comparePartitionNames(a, b kafkameta.PartitionName) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Index, b.Index))
}

// readLeads returns which of some partitions a broker serves as their leader. Where its own metadata says that it leads, it must
// do so in that leader epoch, or else it would refuse the clients that follow this metadata.
func readLeads(ctx context.Context, broker *brokerSession, partitions partitionSet) (partitionSet, error) {
	epochOf := func(name kafkameta.PartitionName) int32 {
		p := broker.held.Topics[name.Topic].Partition(name.Index)
		if p == nil || p.Leader != broker.id || p.LeaderEpoch == kafkameta.Unknown {
			return anyEpoch
		}
		return p.LeaderEpoch
	}
	leads := partitionSet{}
	err := listEndOffsets(ctx, broker, asConsumer, partitions, epochOf, func(name kafkameta.PartitionName, p *kmsg.ListOffsetsResponseTopicPartition) {
		// The two errors come from a new leader whose high watermark has not caught up yet.
		if p.ErrorCode == 0 || p.ErrorCode == kerr.OffsetNotAvailable.Code || p.ErrorCode == kerr.LeaderNotAvailable.Code {
			leads[name] = true
		}
	})
	return leads, err
}

// readEndOffsets returns where a broker's logs of some partitions end, whether it leads them or not.
func readEndOffsets(ctx context.Context, broker *brokerSession, partitions partitionSet) (map[kafkameta.PartitionName]int64, error) {
	ends := map[kafkameta.PartitionName]int64{}
	epochOf := func(kafkameta.PartitionName) int32 { return anyEpoch }
	err := listEndOffsets(ctx, broker, forDebugging, partitions, epochOf, func(name kafkameta.PartitionName, p *kmsg.ListOffsetsResponseTopicPartition) {
		if p.ErrorCode == 0 {
			ends[name] = p.Offset
		}
	})
	return ends, err
}

func listEndOffsets(
	ctx context.Context, broker *brokerSession, replicaID int32, partitions partitionSet,
	epochOf func(kafkameta.PartitionName) int32, each func(kafkameta.PartitionName, *kmsg.ListOffsetsResponseTopicPartition),
) error {
	return inBatches(ctx, partitions, func(indexesByTopic map[string][]int32) error {
		request := kmsg.NewPtrListOffsetsRequest()
		request.Version = min(newestVersion(broker.supported, kmsg.ListOffsets), maxListOffsetsVersion)
		request.ReplicaID = replicaID
		for name, indexes := range indexesByTopic {
			topic := kmsg.ListOffsetsRequestTopic{Topic: name}
			for _, index := range indexes {
				epoch := epochOf(kafkameta.PartitionName{Topic: name, Index: index})
				topic.Partitions = append(topic.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: index, CurrentLeaderEpoch: epoch, Timestamp: endOfLog})
			}
			request.Topics = append(request.Topics, topic)
		}
		response, err := request.RequestWith(ctx, broker)
		if err != nil {
			return err
		}
		for _, topic := range response.Topics {
			for i := range topic.Partitions {
				each(kafkameta.PartitionName{Topic: topic.Topic, Index: topic.Partitions[i].Partition}, &topic.Partitions[i])
			}
		}
		return nil
	})
}

// checkTopicIDs asks whether the logs of some replicas have the topic ids that are in the broker's metadata. No request returns the
// id of a log, but a fetch compares it before the leader epoch (ReplicaManager.readFromLog). So a fetch in an epoch that
// never comes is refused either way, and its error is the answer. It needs the ACL Read, and the topics without that are added to denied.
func checkTopicIDs(ctx context.Context, broker *brokerSession, replicas partitionSet, denied map[string]bool) (isSame partitionSet, err error) {
	isSame = partitionSet{}
	err = inBatches(ctx, replicas, func(indexesByTopic map[string][]int32) error {
		request := kmsg.NewPtrFetchRequest()
		request.Version = fetchVersion
		request.ReplicaID = asConsumer
		request.SessionEpoch = -1 // the broker keeps no session
		names := map[[16]byte]string{}
		for name, indexes := range indexesByTopic {
			topic := kmsg.FetchRequestTopic{TopicID: parseTopicID(broker.held.Topics[name].ID)}
			names[topic.TopicID] = name
			for _, index := range indexes {
				partition := kmsg.NewFetchRequestTopicPartition()
				partition.Partition = index
				partition.CurrentLeaderEpoch = math.MaxInt32
				partition.FetchOffset = math.MaxInt64
				topic.Partitions = append(topic.Partitions, partition)
			}
			request.Topics = append(request.Topics, topic)
		}
		response, err := request.RequestWith(ctx, broker)
		if err != nil {
			return err
		}
		for _, topic := range response.Topics {
			for i := range topic.Partitions {
				name := kafkameta.PartitionName{Topic: names[topic.TopicID], Index: topic.Partitions[i].Partition}
				switch topic.Partitions[i].ErrorCode {
				case kerr.UnknownLeaderEpoch.Code:
					isSame[name] = true
				case kerr.InconsistentTopicID.Code:
					isSame[name] = false
				case kerr.TopicAuthorizationFailed.Code:
					denied[name.Topic] = true
				}
			}
		}
		return nil
	})
	return isSame, err
}

// parseTopicID reverses kafkameta.FormatTopicID.
func parseTopicID(text string) (id [16]byte) {
	decoded, _ := base64.RawURLEncoding.DecodeString(text) // this package has encoded it
	copy(id[:], decoded)
	return id
}
