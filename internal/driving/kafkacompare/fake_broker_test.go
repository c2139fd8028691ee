package kafkacompare

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// fakeBroker answers Metadata from a list of topics. What it does with partition 0 of each topic is set apart from that list.
type fakeBroker struct {
	id, controller int32
	brokers        []kmsg.MetadataResponseBroker
	topics         []kmsg.MetadataResponseTopic
	// The user may not describe the topic denied. mayNotRead refuses every fetch.
	denied     string
	mayNotRead bool
	// offset is positive in a broker of KRaft. quorum is the controller that it reaches, or nil.
	offset int64
	quorum *fakeController
	// registered is what it lists with the fenced brokers. It is nil before Kafka 4.0.
	registered []kmsg.DescribeClusterResponseBroker
	// logs has the end offset of the log of partition 0, by topic. If it is nil, the user may not list the logs.
	logs             map[string]int64
	hasOfflineFolder bool
	// ledTopic is the topic whose partition 0 the broker serves as leader, and hasOldEpoch that it does so in epoch 0.
	ledTopic    string
	hasOldEpoch bool
	// hasOtherID says that its logs have another topic id than its metadata.
	hasOtherID bool
	// followsMetadata replaces logs and ledTopic: the broker does exactly what topics says. onlyMetadata makes it tell nothing else.
	followsMetadata, onlyMetadata bool
	isDown                        bool
	// refusals counts the requests that an ACL has refused.
	refusals int
	fakeSettings
	// fetchQuota, if it is positive, is the number of partitions above which a fetch is throttled.
	fetchQuota int
	// listsNoLogs makes it list a folder without logs, as Redpanda does for a user without the permission.
	listsNoLogs bool
	// These are about a broker with ZooKeeper that names itself as the controller. probeErr is the error of each request to its queue.
	hasResigned bool
	probeErr    error
	// withheld are the requests that the gate does not send, for the sake of another watch.
	withheld []kmsg.Key
	// isMigrating gives it the migration flag, with which it passes requests on to quorum.
	isMigrating bool
	// mayNotDescribeCluster refuses the requests that probe the controller.
	mayNotDescribeCluster bool
}

func (b *fakeBroker) Close() error { return nil }

func (b *fakeBroker) Versions(context.Context) (*kmsg.ApiVersionsResponse, error) {
	if b.isDown {
		return nil, protocol.ErrUnreachable
	}
	versions := map[kmsg.Key]int16{kmsg.Metadata: 12, kmsg.Produce: 9}
	if !b.onlyMetadata {
		maps.Copy(versions, map[kmsg.Key]int16{kmsg.DescribeLogDirs: 4, kmsg.ListOffsets: 7, kmsg.Fetch: 13})
		maps.Copy(versions, map[kmsg.Key]int16{kmsg.DescribeConfigs: 4, kmsg.DescribeACLs: 3, kmsg.DescribeClientQuotas: 1, kmsg.FindCoordinator: 4})
		maps.Copy(versions, map[kmsg.Key]int16{kmsg.DescribeGroups: 5, kmsg.DescribeTransactions: 0})
		maps.Copy(versions, map[kmsg.Key]int16{kmsg.ListPartitionReassignments: 0})
	}
	if b.registered != nil {
		versions[kmsg.DescribeCluster] = 2
	}
	response := kmsg.NewPtrApiVersionsResponse()
	if b.offset > 0 {
		versions[kmsg.DescribeQuorum] = 2
		response.FinalizedFeaturesEpoch = b.offset
	} else if !b.onlyMetadata {
		versions[kmsg.LeaderAndISR] = 7
		response.ZkMigrationReady = b.isMigrating
	}
	for key, version := range versions {
		response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: version})
	}
	return response, nil
}

func (b *fakeBroker) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	if slices.Contains(b.withheld, kmsg.Key(request.Key())) {
		return nil, inflight.UnansweredError{Err: inflight.ErrWithheld}
	}
	switch asked := request.(type) {
	case *kmsg.MetadataRequest:
		return b.metadata(asked), nil
	case *kmsg.DescribeLogDirsRequest:
		return b.describeLogDirs(asked), nil
	case *kmsg.ListOffsetsRequest:
		return b.listOffsets(asked), nil
	case *kmsg.FetchRequest:
		return b.fetch(asked), nil
	case *kmsg.DescribeClusterRequest:
		return &kmsg.DescribeClusterResponse{Brokers: b.registered}, nil
	case *kmsg.DescribeQuorumRequest:
		if b.quorum != nil {
			return b.quorum.describeQuorum(), nil
		}
		<-ctx.Done()
		return nil, ctx.Err()
	case *kmsg.ListPartitionReassignmentsRequest:
		return b.listReassignments()
	}
	return b.answerAboutSettings(request)
}

// errHeldBack is what the gate returns while an earlier request is unanswered.
var errHeldBack = inflight.UnansweredError{Err: inflight.ErrHeldBack}

func (b *fakeBroker) listReassignments() (kmsg.Response, error) {
	response := kmsg.NewPtrListPartitionReassignmentsResponse()
	isForwarded := b.offset > 0 || b.isMigrating
	switch {
	case b.mayNotDescribeCluster:
		b.refusals++
		response.ErrorCode = kerr.ClusterAuthorizationFailed.Code
	case b.probeErr != nil:
		return nil, b.probeErr
	case isForwarded && (b.quorum == nil || b.quorum.isBlocked):
		return nil, errHeldBack
	case !isForwarded && (b.controller != b.id || b.hasResigned):
		response.ErrorCode = kerr.NotController.Code
	}
	return response, nil
}

func (b *fakeBroker) topicsByName() map[string]kmsg.MetadataResponseTopic {
	topics := map[string]kmsg.MetadataResponseTopic{}
	for _, topic := range b.topics {
		topics[*topic.Topic] = topic
	}
	return topics
}

func (b *fakeBroker) metadata(asked *kmsg.MetadataRequest) *kmsg.MetadataResponse {
	response := kmsg.NewPtrMetadataResponse()
	response.ClusterID = new(testClusterID)
	response.ControllerID = b.controller
	response.Brokers = b.brokers
	visible := b.topicsByName()
	delete(visible, b.denied)
	if asked.Topics == nil {
		response.Topics = slices.Collect(maps.Values(visible))
	}
	for _, name := range asked.Topics {
		topic, exists := visible[*name.Topic]
		if !exists {
			topic = kmsg.MetadataResponseTopic{Topic: name.Topic, ErrorCode: kerr.UnknownTopicOrPartition.Code}
		}
		if *name.Topic == b.denied {
			topic.ErrorCode = kerr.TopicAuthorizationFailed.Code
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

func (b *fakeBroker) describeLogDirs(asked *kmsg.DescribeLogDirsRequest) *kmsg.DescribeLogDirsResponse {
	if b.logs == nil && !b.followsMetadata {
		b.refusals++
		return &kmsg.DescribeLogDirsResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
	}
	var dir kmsg.DescribeLogDirsResponseDir
	add := func(topic string, index int32) {
		isAsked := slices.ContainsFunc(asked.Topics, func(t kmsg.DescribeLogDirsRequestTopic) bool {
			return t.Topic == topic && slices.Contains(t.Partitions, index)
		})
		if !b.listsNoLogs && (asked.Topics == nil || isAsked) {
			dir.Topics = append(dir.Topics, kmsg.DescribeLogDirsResponseDirTopic{Topic: topic, Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Partition: index}}})
		}
	}
	for topic := range b.logs {
		add(topic, 0)
	}
	for _, topic := range b.topics {
		for _, p := range topic.Partitions {
			if b.followsMetadata && slices.Contains(p.Replicas, b.id) {
				add(*topic.Topic, p.Partition)
			}
		}
	}
	response := &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}
	if b.hasOfflineFolder {
		response.Dirs = append(response.Dirs, kmsg.DescribeLogDirsResponseDir{ErrorCode: kerr.KafkaStorageError.Code})
	}
	return response
}

func (b *fakeBroker) listOffsets(asked *kmsg.ListOffsetsRequest) *kmsg.ListOffsetsResponse {
	response := kmsg.NewPtrListOffsetsResponse()
	topics := b.topicsByName()
	for _, topic := range asked.Topics {
		answer := kmsg.ListOffsetsResponseTopic{Topic: topic.Topic}
		for _, p := range topic.Partitions {
			leads := topic.Topic == b.ledTopic && p.Partition == 0
			if b.followsMetadata {
				leads = topics[topic.Topic].Partitions[p.Partition].Leader == b.id
			}
			partition := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Offset: b.logs[topic.Topic]}
			switch {
			case b.hasOldEpoch && p.CurrentLeaderEpoch > 0:
				partition.ErrorCode = kerr.UnknownLeaderEpoch.Code
			case !leads && asked.ReplicaID == asConsumer:
				partition.ErrorCode = kerr.NotLeaderForPartition.Code
			}
			answer.Partitions = append(answer.Partitions, partition)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}

func (b *fakeBroker) fetch(asked *kmsg.FetchRequest) *kmsg.FetchResponse {
	code := kerr.UnknownLeaderEpoch.Code
	switch {
	case b.mayNotRead:
		b.refusals++
		code = kerr.TopicAuthorizationFailed.Code
	case b.hasOtherID:
		code = kerr.InconsistentTopicID.Code
	}
	response := kmsg.NewPtrFetchResponse()
	if b.fetchQuota > 0 && len(asked.Topics[0].Partitions) > b.fetchQuota {
		response.ThrottleMillis = 800
		return response
	}
	for _, topic := range asked.Topics {
		answer := kmsg.FetchResponseTopic{TopicID: topic.TopicID}
		for _, p := range topic.Partitions {
			partition := kmsg.NewFetchResponseTopicPartition()
			partition.Partition = p.Partition
			partition.ErrorCode = code
			answer.Partitions = append(answer.Partitions, partition)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}
