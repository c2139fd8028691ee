package kafkacompare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const (
	maxMetadataVersion = 12
	// firstVersionWithEpochs is the first version of Metadata that has leader epochs.
	firstVersionWithEpochs = 7
	// bytesPerPartition is about what a partition takes in a response. maxBrokerBytesPerSecond limits the responses of all
	// brokers together.
	bytesPerPartition       = 48
	maxBrokerBytesPerSecond = 4 << 20
)

var errNoAddress = errors.New("the broker has no address")

// brokerReader asks the brokers for their metadata, one after another.
type brokerReader struct {
	options     Options
	connections map[string]BrokerConnection // by address
}

// brokerAnswers is what the brokers said in one pass.
type brokerAnswers struct {
	copies []*kafkameta.Copy
	// unread are the brokers that did not answer.
	unread []kafkameta.Source
	// deniedTopics are the topics that the user may not describe.
	deniedTopics map[string]bool
	// kraftBroker is the connection to any broker that follows the metadata log, or nil if none answered.
	kraftBroker Connection
}

func (r *brokerReader) sourceOf(id int32) kafkameta.Source {
	return kafkameta.Source{Kind: kafkameta.Broker, Name: cmp.Or(r.options.BrokerNames[id], fmt.Sprint("broker ", id))}
}

// read asks each broker that has an address. expected are the topics that ZooKeeper or the log have.
func (r *brokerReader) read(ctx context.Context, addresses map[int32]string, within passScope, expected map[string]bool) *brokerAnswers {
	r.closeAllBut(slices.Collect(maps.Values(addresses)))
	answers := &brokerAnswers{deniedTopics: map[string]bool{}}
	for _, id := range slices.Sorted(maps.Keys(addresses)) {
		held := &kafkameta.Copy{Source: r.sourceOf(id), Topics: map[string]*kafkameta.Topic{}, HasAllTopics: within.isFull}
		err := errNoAddress
		if addresses[id] != "" {
			err = answers.readBroker(ctx, r.connect(addresses[id]), held, within, expected)
		}
		if err == nil && r.options.OwnTopics != nil {
			held.Replicas, err = readReplicas(ctx, r.connect(addresses[id]), id, held, r.options.OwnTopics)
		}
		if err == nil {
			answers.copies = append(answers.copies, held)
		} else {
			answers.unread = append(answers.unread, held.Source)
		}
	}
	return answers
}

func (r *brokerReader) connect(address string) BrokerConnection {
	if r.connections[address] == nil {
		r.connections[address] = r.options.ConnectBroker(address)
	}
	return r.connections[address]
}

func (r *brokerReader) closeAllBut(addresses []string) {
	for address, connection := range r.connections {
		if !slices.Contains(addresses, address) {
			_ = connection.Close() // nothing was written that could be lost
			delete(r.connections, address)
		}
	}
}

func (a *brokerAnswers) readBroker(ctx context.Context, broker Connection, held *kafkameta.Copy, within passScope, expected map[string]bool) error {
	supported, err := broker.Versions(ctx)
	if err != nil {
		return err
	}
	// Only brokers with a metadata log can describe its quorum. For them, the epoch of the features is the offset of the
	// last record that they have applied. It is read first, so it is a lower bound.
	if newestVersion(supported, kmsg.DescribeQuorum) >= 0 {
		held.NextOffset = max(0, supported.FinalizedFeaturesEpoch+1)
		a.kraftBroker = broker
	}
	version := min(newestVersion(supported, kmsg.Metadata), maxMetadataVersion)
	if !within.isFull {
		return a.readMetadata(ctx, broker, version, topicsByName(within.topics), held)
	}
	err = a.readMetadata(ctx, broker, version, nil, held)
	if err != nil {
		return err
	}
	// A list of all topics silently leaves out the topics that the user may not describe. Only a
	// request by name tells them from topics that the broker really lacks.
	unlisted := maps.Clone(expected)
	maps.DeleteFunc(unlisted, func(name string, _ bool) bool { return held.Topics[name] != nil })
	if len(unlisted) == 0 {
		return nil
	}
	return a.readMetadata(ctx, broker, version, topicsByName(unlisted), held)
}

// topicsByName never returns nil, which would stand for all topics.
func topicsByName(names map[string]bool) []kmsg.MetadataRequestTopic {
	topics := []kmsg.MetadataRequestTopic{}
	for name := range names {
		topics = append(topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return topics
}

func (a *brokerAnswers) readMetadata(ctx context.Context, broker Connection, version int16, topics []kmsg.MetadataRequestTopic, held *kafkameta.Copy) error {
	request := kmsg.NewPtrMetadataRequest()
	request.Version = version
	request.Topics = topics
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	held.HasAllBrokers = true
	held.Brokers = map[int32]kafkameta.Registration{}
	for _, b := range response.Brokers {
		held.Brokers[b.NodeID] = kafkameta.Registration{Addresses: map[string]string{"": net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))}}
	}
	partitions := 0
	for i := range response.Topics {
		described := &response.Topics[i]
		if described.Topic == nil {
			return errors.New("the response has a topic without a name")
		}
		partitions += len(described.Partitions)
		switch name := *described.Topic; described.ErrorCode {
		case 0:
			held.Topics[name] = a.deduplicateTopic(name, convertTopic(described, version))
		case kerr.TopicAuthorizationFailed.Code:
			a.deniedTopics[name] = true
		case kerr.UnknownTopicOrPartition.Code, kerr.InvalidTopicException.Code, kerr.LeaderNotAvailable.Code:
			held.Topics[name] = nil
		default:
			return kerr.ErrorForCode(described.ErrorCode)
		}
	}
	return pauseAfter(ctx, partitions*bytesPerPartition, maxBrokerBytesPerSecond)
}

// deduplicateTopic returns the previous broker's topic if it is equal. Brokers nearly always agree, so the memory then does not grow
// with their number.
func (a *brokerAnswers) deduplicateTopic(name string, topic *kafkameta.Topic) *kafkameta.Topic {
	if len(a.copies) == 0 {
		return topic
	}
	previous := a.copies[len(a.copies)-1].Topics[name]
	if topic.Equal(previous) {
		return previous
	}
	return topic
}

func convertTopic(described *kmsg.MetadataResponseTopic, version int16) *kafkameta.Topic {
	topic := &kafkameta.Topic{PartitionCount: len(described.Partitions), Partitions: make([]kafkameta.Partition, 0, len(described.Partitions))}
	// The id is zero before inter-broker protocol 2.8, even if ZooKeeper has one.
	if described.TopicID != [16]byte{} {
		topic.ID = kafkameta.FormatTopicID(described.TopicID)
	}
	slices.SortFunc(described.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition) - int(b.Partition) })
	for _, answered := range described.Partitions {
		p := kafkameta.NewPartition(answered.Partition)
		p.Leader = max(answered.Leader, kafkameta.NoLeader)
		if version >= firstVersionWithEpochs && answered.LeaderEpoch >= 0 {
			p.LeaderEpoch = answered.LeaderEpoch
		}
		p.Replicas = append([]int32{}, answered.Replicas...)
		p.ISR = append([]int32{}, answered.ISR...)
		topic.SetPartition(p)
	}
	return topic
}

// quorumEpoch asks a broker for the epoch of the active controller. That needs the ACL Describe on the cluster.
func quorumEpoch(ctx context.Context, broker Connection) (epoch int32, isKnown bool) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil || response.ErrorCode != 0 || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, false
	}
	partition := &response.Topics[0].Partitions[0]
	return partition.LeaderEpoch, partition.ErrorCode == 0
}
