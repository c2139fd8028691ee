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
	"time"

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
	// denialLifetime is how long a refused request is not repeated. Kafka writes each refusal to its audit log.
	denialLifetime = 10 * time.Minute
)

// Roster is what is known of the brokers before a pass.
type Roster struct {
	// Addresses has the address of each broker by its id, or "" for a broker that has just failed to answer.
	Addresses map[int32]string
	// Unlocated are the brokers among those that were not asked, because they have no known address of their own.
	Unlocated map[int32]bool
	// ChoosesLeadersPerClient is set for products such as WarpStream, whose brokers need not name the same leaders.
	ChoosesLeadersPerClient bool
}

// brokerReader asks the brokers for their metadata and about their replicas, one after another.
type brokerReader struct {
	options     Options
	connections map[string]Connection // by address
	// denials has what each broker has refused to tell this user. It is forgotten at denialsExpire.
	denials       map[int32]map[kafkameta.Subject]kafkameta.Reason
	denialsExpire time.Time
	// traits has what each broker's configs said when they were last read.
	traits map[int32]*brokerTraits
	// throttleWait is how long this pass has waited for quotas.
	throttleWait time.Duration
}

// brokerAnswers is what the brokers said in one pass.
type brokerAnswers struct {
	copies []*kafkameta.Copy
	// sessions has the brokers that answered, in the order of copies.
	sessions []*brokerSession
	// silent are the brokers that did not answer, and unlocated the brokers that could not be asked.
	silent, unlocated []int32
	// failures has the error of each silent broker that was asked in this pass.
	failures map[kafkameta.CheckGroup]kafkameta.UnknownChecks
	// deniedTopics are the topics that the user may not describe.
	deniedTopics map[string]bool
}

// brokerSession is one broker during one pass.
type brokerSession struct {
	Connection
	id        int32
	address   string
	supported *kmsg.ApiVersionsResponse
	held      *kafkameta.Copy
	// controller is the broker that this one names as the controller. That has a meaning only with ZooKeeper.
	controller int32
	// offline has the broker's own replicas that its metadata shows in a failed log folder.
	offline partitionSet
	hidden  hiddenBrokers
	// denials are this broker's part of brokerReader.denials.
	denials map[kafkameta.Subject]kafkameta.Reason
	traits  *brokerTraits
	// hidesLogs means that the broker leads a partition, but lists no log.
	hidesLogs bool
}

// usesKRaft reports whether the broker follows the metadata log. Only then can it describe that log's quorum.
func (b *brokerSession) usesKRaft() bool { return NewestVersion(b.supported, kmsg.DescribeQuorum) >= 0 }

// listsItself reports whether the broker believes that it is a live member of the cluster.
func (b *brokerSession) listsItself() bool {
	_, isListed := b.held.Brokers[b.id]
	return isListed
}

// kraftBrokers returns the brokers that follow the metadata log. Those that are furthest in it come first.
func (a *brokerAnswers) kraftBrokers() []*brokerSession {
	brokers := slices.DeleteFunc(slices.Clone(a.sessions), func(b *brokerSession) bool { return !b.usesKRaft() })
	slices.SortStableFunc(brokers, func(a, b *brokerSession) int { return cmp.Compare(b.held.NextOffset, a.held.NextOffset) })
	return brokers
}

func (a *brokerAnswers) hasKRaftBroker() bool {
	return slices.ContainsFunc(a.sessions, (*brokerSession).usesKRaft)
}

// highestOffset returns the highest NextOffset of any broker.
func (a *brokerAnswers) highestOffset() (offset int64) {
	for _, held := range a.copies {
		offset = max(offset, held.NextOffset)
	}
	return offset
}

// describeUnread says for each broker that was not asked why not.
func (a *brokerAnswers) describeUnread(o Options) map[int32]string {
	texts := map[int32]string{}
	for _, id := range a.silent {
		if _, wasAsked := a.failures[wholeCopyOf(o.brokerSource(id))]; !wasAsked {
			texts[id] = "the metadata of " + o.brokerSource(id).Name + " was not compared, because it did not answer"
		}
	}
	for _, id := range a.unlocated {
		texts[id] = "the metadata of " + o.brokerSource(id).Name + " was not compared, because no address of its own is known"
	}
	return texts
}

func wholeCopyOf(source kafkameta.Source) kafkameta.CheckGroup {
	return kafkameta.CheckGroup{Source: source, Subject: kafkameta.Subject{Field: wholeCopy}}
}

func (a *brokerAnswers) isUnread(id int32) bool {
	return slices.Contains(a.silent, id) || slices.Contains(a.unlocated, id)
}

func (o Options) brokerSource(id int32) kafkameta.Source {
	return kafkameta.Source{Kind: kafkameta.Broker, Name: cmp.Or(o.BrokerNames[id], fmt.Sprint("broker ", id))}
}

// read asks each broker of the roster that has an address. expected are the topics that ZooKeeper or the log have, or that differed.
func (r *brokerReader) read(ctx context.Context, roster Roster, within passScope, expected map[string]bool) *brokerAnswers {
	if time.Now().After(r.denialsExpire) {
		r.denials = map[int32]map[kafkameta.Subject]kafkameta.Reason{}
		r.denialsExpire = time.Now().Add(denialLifetime)
	}
	r.throttleWait = 0
	r.closeAllBut(slices.Collect(maps.Values(roster.Addresses)))
	answers := &brokerAnswers{deniedTopics: map[string]bool{}, failures: map[kafkameta.CheckGroup]kafkameta.UnknownChecks{}}
	for _, id := range slices.Sorted(maps.Keys(roster.Addresses)) {
		switch {
		case roster.Unlocated[id]:
			answers.unlocated = append(answers.unlocated, id)
		case roster.Addresses[id] == "":
			answers.silent = append(answers.silent, id)
		default:
			answers.noteFailure(r.options, id, r.readBroker(ctx, answers, id, roster.Addresses[id], within, expected))
		}
	}
	return answers
}

// noteFailure counts a broker as silent, unless err is nil.
func (a *brokerAnswers) noteFailure(o Options, id int32, err error) {
	if err == nil {
		return
	}
	reason := kafkameta.Reason{Text: "it did not answer: " + err.Error(), IsTemporary: true}
	if misrouted, isMisrouted := errors.AsType[MisroutedError](err); isMisrouted {
		reason.Text = "its address leads to " + o.brokerSource(misrouted.AnsweredBy).Name
	}
	a.silent = append(a.silent, id)
	a.failures[wholeCopyOf(o.brokerSource(id))] = kafkameta.UnknownChecks{Reason: reason}
}

func (r *brokerReader) connect(address string) Connection {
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

// readBroker adds one broker to the answers, unless its metadata cannot be read.
func (r *brokerReader) readBroker(ctx context.Context, answers *brokerAnswers, id int32, address string, within passScope, expected map[string]bool) (err error) {
	if r.denials[id] == nil {
		r.denials[id] = map[kafkameta.Subject]kafkameta.Reason{}
	}
	if r.options.IdentifyBroker != nil {
		r.options.IdentifyBroker(id, address)
	}
	r.traits[id] = cmp.Or(r.traits[id], &brokerTraits{})
	broker := &brokerSession{Connection: r.connect(address), id: id, address: address, offline: partitionSet{}, denials: r.denials[id], traits: r.traits[id]}
	broker.hidden = hiddenBrokers{topics: map[int32]string{}, led: partitionSet{}}
	broker.held = &kafkameta.Copy{
		Source: r.options.brokerSource(id), Topics: map[string]*kafkameta.Topic{}, HasAllTopics: within.isFull,
		Settings: map[kafkameta.Item]string{}, Unapplied: map[kafkameta.Item]string{}, Described: map[kafkameta.Subject]bool{},
		TopicConfigKeys: map[string]bool{}, Reasons: maps.Clone(broker.denials),
	}
	broker.supported, err = broker.Versions(ctx)
	if err != nil {
		return err
	}
	if NewestVersion(broker.supported, kmsg.Metadata) < 0 {
		return errLeftOut
	}
	// With KRaft, the epoch of the features is the offset of the last record that the broker has applied. It is read first,
	// so it is a lower bound.
	if broker.usesKRaft() {
		broker.held.NextOffset = max(0, broker.supported.FinalizedFeaturesEpoch+1)
	}
	var topics []kmsg.MetadataRequestTopic
	if !within.isFull {
		topics = topicsByName(within.topics)
	}
	metadata, err := r.readMetadata(ctx, answers, broker, topics)
	// Later passes read only what differed, so they would never see what an empty list has left out.
	if err == nil && within.isFull && len(metadata.Topics) == 0 {
		metadata, err = r.readMetadata(ctx, answers, broker, topics)
	}
	// A watch has checked the identity of the brokers in its roster. If one does not list itself, another may have its address now.
	if err == nil && (r.options.isRun() || !broker.listsItself()) {
		err = CheckIdentity(ctx, broker, id, broker.supported, metadata)
	}
	if err != nil {
		return err
	}
	r.readSettings(ctx, broker, within)
	r.readReplicas(ctx, broker, within)
	broker.probeCoordinators(ctx, r.options.comparesReplicas)
	if within.isFull {
		err = r.readUnlistedTopics(ctx, answers, broker, expected)
	}
	if err != nil {
		return err
	}
	answers.copies = append(answers.copies, broker.held)
	answers.sessions = append(answers.sessions, broker)
	return nil
}

// readUnlistedTopics asks by name for the topics that are expected or on disk, but not in the broker's list. That list silently
// leaves out the topics that the user may not describe, and only a request by name tells them from topics that the broker lacks.
func (r *brokerReader) readUnlistedTopics(ctx context.Context, answers *brokerAnswers, broker *brokerSession, expected map[string]bool) error {
	unlisted := maps.Clone(expected)
	for name := range broker.held.Replicas.LogSizes {
		unlisted[name.Topic] = true
	}
	maps.DeleteFunc(unlisted, func(name string, _ bool) bool { return broker.held.Topics[name] != nil })
	if len(unlisted) == 0 {
		return nil
	}
	_, err := r.readMetadata(ctx, answers, broker, topicsByName(unlisted))
	return err
}

// topicsByName never returns nil, which would stand for all topics.
func topicsByName(names map[string]bool) []kmsg.MetadataRequestTopic {
	topics := []kmsg.MetadataRequestTopic{}
	for name := range names {
		topics = append(topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return topics
}

func joinAddress(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}

func (r *brokerReader) readMetadata(ctx context.Context, answers *brokerAnswers, broker *brokerSession, topics []kmsg.MetadataRequestTopic) (*kmsg.MetadataResponse, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Version = min(NewestVersion(broker.supported, kmsg.Metadata), maxMetadataVersion)
	request.Topics = topics
	response, err := request.RequestWith(ctx, broker)
	switch {
	case err != nil:
		return nil, err
	case response.ClusterID != nil && r.options.ClusterID != "" && *response.ClusterID != r.options.ClusterID:
		return nil, errors.New("a broker of another cluster has this address now")
	case len(response.Topics) < len(topics):
		return nil, errors.New("the response leaves out topics")
	}
	held := broker.held
	held.HasAllBrokers = true
	held.Brokers = map[int32]kafkameta.Registration{}
	for _, b := range response.Brokers {
		held.Brokers[b.NodeID] = kafkameta.Registration{Addresses: map[string]string{"": joinAddress(b.Host, b.Port)}}
	}
	broker.controller = response.ControllerID
	partitions := 0
	for i := range response.Topics {
		described := &response.Topics[i]
		if described.Topic == nil {
			return nil, errors.New("the response has a topic without a name")
		}
		partitions += len(described.Partitions)
		switch name, code := *described.Topic, described.ErrorCode; {
		case code == 0:
			held.Topics[name] = answers.deduplicateTopic(name, convertTopic(described, request.Version))
			broker.noteOfflineReplicas(described)
			broker.noteHiddenBrokers(described)
		case code == kerr.TopicAuthorizationFailed.Code:
			answers.deniedTopics[name] = true
		// Before Kafka 2.8, the last of these is the answer about an internal topic that the broker lacks.
		case code == kerr.UnknownTopicOrPartition.Code, code == kerr.InvalidTopicException.Code, code == kerr.LeaderNotAvailable.Code && described.IsInternal:
			held.Topics[name] = nil
		default:
			return nil, kerr.ErrorForCode(code)
		}
	}
	return response, pauseAfter(ctx, partitions*bytesPerPartition, maxBrokerBytesPerSecond)
}

func (b *brokerSession) noteOfflineReplicas(described *kmsg.MetadataResponseTopic) {
	for i := range described.Partitions {
		if slices.Contains(described.Partitions[i].OfflineReplicas, b.id) {
			b.offline[kafkameta.PartitionName{Topic: *described.Topic, Index: described.Partitions[i].Partition}] = true
		}
	}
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
