package kafkacompare

import (
	"context"
	"encoding/base64"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file asks a broker what it does with its partitions. None of these requests returns a record.

const (
	maxLogDirsVersion = 4
	// firstFetchSize is the number of partitions in the first fetch. It is small, since a quota throttles a large one for long.
	firstFetchSize = 100
	// maxThrottleWait is how long one pass waits for quotas, in all. Kafka measures a rate over 11 s.
	maxThrottleWait = 12 * time.Second
	minThrottleWait = 250 * time.Millisecond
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

// readReplicas asks a broker about its logs and roles, after its metadata was read.
func (r *brokerReader) readReplicas(ctx context.Context, broker *brokerSession, within passScope) {
	listed := partitionSet{}
	assigned := partitionSet{}
	// withShortISR has the partitions that the broker is out of sync on, or that it leads while another replica is.
	withShortISR := map[kafkameta.PartitionName]int32{}
	for name, p := range broker.held.StatesOf(r.options.comparesReplicas) {
		listed[name] = true
		if slices.Contains(p.Replicas, broker.id) {
			assigned[name] = true
		}
		if assigned[name] && (!slices.Contains(p.ISR, broker.id) || (p.Leader == broker.id && len(p.ISR) < len(p.Replicas))) {
			withShortISR[name] = AnyEpoch
		}
	}
	maps.Copy(listed, within.partitions)
	replicas := &kafkameta.Replicas{Broker: broker.id, Offline: broker.offline}
	// A run has healed its faults and has created its own topics, so it expects every replica to be in sync.
	if !r.options.isRun() {
		replicas.IsFenced = !broker.listsItself()
		replicas.MayBeObserver = !broker.traits.lacksObservers
	}
	broker.held.Replicas = replicas
	r.readSelectedLogs(ctx, broker, listed, within)

	// A broker may lead any partition of which it has a log, even one that its metadata no longer has.
	mayLead := listed
	switch {
	case replicas.LogSizes != nil:
		mayLead = namesOfLogs(replicas.LogSizes)
		maps.Copy(mayLead, assigned)
	case NewestVersion(broker.supported, kmsg.DescribeLogDirs) < 0: // this is not Kafka itself, and it may list nodes that serve no partitions
		mayLead = assigned
		broker.explain(kafkameta.FieldActingLeader, "", errUnsupported)
	}
	broker.readLeads(ctx, mayLead)
	// Redpanda refuses to list logs by listing none. The second request rules out that the broker has only just got its first.
	if replicas.LogSizes != nil && len(replicas.LogSizes) == 0 && slices.Contains(slices.Collect(maps.Values(replicas.Leads)), true) {
		r.readSelectedLogs(ctx, broker, listed, within)
		broker.hidesLogs = replicas.LogSizes != nil && len(replicas.LogSizes) == 0
	}
	broker.readEndOffsets(ctx, withShortISR)
	broker.explain(kafkameta.FieldReplicaTopicID, "", r.checkTopicIDs(ctx, broker, assigned))
}

// discardEmptyListings takes every empty list of logs as a refusal, if one of them is seen to be.
func (a *brokerAnswers) discardEmptyListings() {
	if !slices.ContainsFunc(a.sessions, func(b *brokerSession) bool { return b.hidesLogs }) {
		return
	}
	for _, broker := range a.sessions {
		if replicas := broker.held.Replicas; replicas.LogSizes != nil && len(replicas.LogSizes) == 0 {
			replicas.LogSizes = nil
			broker.held.Reasons[kafkameta.Subject{Field: kafkameta.FieldReplicaLog}] = lacksDescribeOnCluster
			broker.held.Reasons[kafkameta.Subject{Field: kafkameta.FieldActingLeader}] = lacksDescribeOnCluster
		}
	}
}

// readSelectedLogs sets a broker's logs of the topics whose replicas are compared, if it lists them all.
func (r *brokerReader) readSelectedLogs(ctx context.Context, broker *brokerSession, listed partitionSet, within passScope) {
	if broker.wasDenied(kafkameta.FieldReplicaLog, "") {
		return
	}
	if within.isFull {
		listed = nil
	}
	logs, err := readLogs(ctx, broker, listed)
	broker.explain(kafkameta.FieldReplicaLog, "", err)
	maps.DeleteFunc(logs, func(name kafkameta.PartitionName, _ int64) bool { return !r.options.comparesReplicas(name.Topic) })
	broker.held.Replicas.LogSizes = logs
}

// readLogs returns the partitions of which a broker has a log. asked is nil for all of them, because no metadata may name a stray
// log. Kafka lists no folder that it has renamed to end in -delete or -stray (LogManager.allLogs).
func readLogs(ctx context.Context, broker *brokerSession, asked partitionSet) (logSizes, error) {
	request := kmsg.NewPtrDescribeLogDirsRequest()
	request.Version = min(NewestVersion(broker.supported, kmsg.DescribeLogDirs), maxLogDirsVersion)
	if request.Version < 0 {
		return nil, errUnsupported
	}
	if asked != nil {
		request.Topics = []kmsg.DescribeLogDirsRequestTopic{}
	}
	for topic, indexes := range groupByTopic(slices.Collect(maps.Keys(asked))) {
		request.Topics = append(request.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: indexes})
	}
	response, err := request.RequestWith(ctx, broker)
	const firstVersionWithErrorCode = 3
	switch {
	case err != nil:
		return nil, err
	case response.ErrorCode != 0:
		return nil, kerr.ErrorForCode(response.ErrorCode)
	case len(response.Dirs) == 0 && request.Version < firstVersionWithErrorCode:
		return nil, kerr.ClusterAuthorizationFailed
	case len(response.Dirs) == 0:
		return nil, errLeftOut
	}
	logs := logSizes{}
	for _, dir := range response.Dirs {
		if dir.ErrorCode != 0 {
			return nil, kerr.ErrorForCode(dir.ErrorCode)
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
	return logs, pauseAfter(ctx, len(logs)*bytesPerPartition, maxBrokerBytesPerSecond)
}

// readLeads asks which of some partitions a broker serves as their leader. Where its own metadata says that it leads, it must
// do so in that leader epoch, or else it would refuse the clients that follow this metadata.
func (b *brokerSession) readLeads(ctx context.Context, partitions partitionSet) {
	epochs := make(map[kafkameta.PartitionName]int32, len(partitions))
	for name := range partitions {
		epochs[name] = AnyEpoch
		if p := b.held.Topics[name.Topic].Partition(name.Index); p != nil && p.Leader == b.id && p.LeaderEpoch != kafkameta.Unknown {
			epochs[name] = p.LeaderEpoch
		}
	}
	roles, err := ReadRoles(ctx, b, NewestVersion(b.supported, kmsg.ListOffsets), epochs)
	b.explain(kafkameta.FieldActingLeader, "", err)
	b.held.Replicas.Leads = make(partitionSet, len(roles))
	for name, role := range roles {
		b.explain(kafkameta.FieldActingLeader, name.Topic, role.Err)
		if role.Err == nil {
			b.held.Replicas.Leads[name] = role.Serves
		}
	}
}

// readEndOffsets asks where a broker's logs of some partitions end, whether it leads them or not.
func (b *brokerSession) readEndOffsets(ctx context.Context, epochs map[kafkameta.PartitionName]int32) {
	roles, err := listEndOffsets(ctx, b, NewestVersion(b.supported, kmsg.ListOffsets), forDebugging, epochs)
	b.explain(kafkameta.FieldShortISR, "", err)
	b.held.Replicas.EndOffsets = map[kafkameta.PartitionName]int64{}
	for name, role := range roles {
		b.explain(kafkameta.FieldShortISR, name.Topic, role.Err)
		if role.Err == nil {
			b.held.Replicas.EndOffsets[name] = role.end
		}
	}
}

// checkTopicIDs asks whether the logs of some replicas have the topic ids that are in the broker's metadata. A quota answers
// with an empty response, so it then waits, and asks about fewer replicas at once.
func (r *brokerReader) checkTopicIDs(ctx context.Context, broker *brokerSession, assigned partitionSet) error {
	if NewestVersion(broker.supported, kmsg.Fetch) < fetchVersion {
		return errUnsupported
	}
	var remaining []kafkameta.PartitionName
	for name := range assigned {
		switch {
		case broker.held.Topics[name.Topic].ID == "":
			broker.explain(kafkameta.FieldReplicaTopicID, name.Topic, errUnsupported)
		case !broker.wasDenied(kafkameta.FieldReplicaTopicID, name.Topic):
			remaining = append(remaining, name)
		}
	}
	slices.SortFunc(remaining, comparePartitionNames)
	broker.held.Replicas.HasSameTopicID = make(partitionSet, len(remaining))
	for size := firstFetchSize; len(remaining) > 0; {
		batch := remaining[:min(size, len(remaining))]
		throttle, err := broker.fetchInUnknownEpoch(ctx, batch)
		switch {
		case err != nil:
			return err
		case throttle == 0:
			remaining = remaining[len(batch):]
			size = min(2*size, maxPartitionsPerRequest)
		case r.throttleWait+throttle > maxThrottleWait:
			return errThrottled
		default:
			r.throttleWait += throttle
			sleep.For(ctx, throttle)
			size = max(1, len(batch)/2)
		}
	}
	return nil
}

// fetchInUnknownEpoch checks some topic ids, or returns for how long a quota refuses that. No request returns the id of a log,
// but a fetch compares it before the leader epoch (ReplicaManager.readFromLog). So a fetch in an epoch that never comes is
// refused either way, and its error is the answer.
func (b *brokerSession) fetchInUnknownEpoch(ctx context.Context, replicas []kafkameta.PartitionName) (throttle time.Duration, err error) {
	request := kmsg.NewPtrFetchRequest()
	request.Version = fetchVersion
	request.ReplicaID = asConsumer
	request.SessionEpoch = -1 // the broker keeps no session
	names := map[[16]byte]string{}
	for name, indexes := range groupByTopic(replicas) {
		topic := kmsg.FetchRequestTopic{TopicID: parseTopicID(b.held.Topics[name].ID)}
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
	response, err := request.RequestWith(ctx, b)
	switch {
	case err != nil:
		return 0, err
	case response.ErrorCode != 0:
		return 0, kerr.ErrorForCode(response.ErrorCode)
	case len(response.Topics) == 0 && response.ThrottleMillis > 0:
		return max(minThrottleWait, time.Duration(response.ThrottleMillis)*time.Millisecond), nil
	}
	for _, topic := range response.Topics {
		for i := range topic.Partitions {
			name := kafkameta.PartitionName{Topic: names[topic.TopicID], Index: topic.Partitions[i].Partition}
			switch code := topic.Partitions[i].ErrorCode; code {
			case kerr.UnknownLeaderEpoch.Code, kerr.InconsistentTopicID.Code:
				b.held.Replicas.HasSameTopicID[name] = code == kerr.UnknownLeaderEpoch.Code
			case kerr.OffsetOutOfRange.Code: // this product does not check the epoch of a consumer
				b.explain(kafkameta.FieldReplicaTopicID, name.Topic, errUnsupported)
			default:
				b.explain(kafkameta.FieldReplicaTopicID, name.Topic, kerr.ErrorForCode(code))
			}
		}
	}
	return 0, pauseAfter(ctx, len(replicas)*bytesPerPartition, maxBrokerBytesPerSecond)
}

// parseTopicID reverses kafkameta.FormatTopicID.
func parseTopicID(text string) (id [16]byte) {
	decoded, _ := base64.RawURLEncoding.DecodeString(text) // this package has encoded it
	copy(id[:], decoded)
	return id
}
