package kafka

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// This file tells the gate what shows that a broker has got past the unanswered request of an earlier watch. No response has
// the broker's start time. But a restart raises the epochs of the partitions that it has led. And with KRaft, a broker that
// waits for its disk with the lock of a partition applies no metadata until it has recovered.

const (
	// minStuckTime is how long a broker's offset must stand behind another's to count as stuck.
	minStuckTime = 5 * time.Second
	// maxObservedLeaderships limits the size of the gate's record.
	maxObservedLeaderships = 32
)

// IdentifyBroker tells a gate which broker has an address, so that watches through different listeners know of each other.
func IdentifyBroker(gate *inflight.Gate, cluster string, id int32, address string) {
	if cluster != "" {
		gate.Identify(address, fmt.Sprintf("kafka-%s-broker-%d", cluster, id))
	}
}

// observe passes a broker's answers in one round on to the gate.
func (b *watched) observe(id int32, t *told, q roundRequest) {
	if t.offset != b.offset || t.offset >= q.highestOffset {
		b.movedAt = time.Now()
	}
	b.offset = t.offset
	if !t.isOfCluster(q.cluster) || t.metadata.ClusterID == nil {
		return
	}
	o := inflight.Observation{Position: t.offset, IsStuck: t.offset > 0 && time.Since(b.movedAt) >= minStuckTime}
	if q.part == nil {
		o.Leaderships = leadershipsOf(id, t.metadata)
		o.AllTerms = func() map[string]string { return allTerms(t.metadata) }
	}
	IdentifyBroker(b.gate, *t.metadata.ClusterID, id, b.address)
	b.gate.Observe(b.address, o)
}

// highestOffset returns the highest offset that any broker had when it last answered.
func (w *Watcher) highestOffset() (highest int64) {
	for _, b := range w.brokers {
		highest = max(highest, b.offset)
	}
	return highest
}

func leadershipsOf(id int32, metadata *kmsg.MetadataResponse) map[string]string {
	terms := map[string]string{}
	for t := range metadata.Topics {
		topic := &metadata.Topics[t]
		for p := range topic.Partitions {
			if topic.Partitions[p].Leader == id && len(terms) < maxObservedLeaderships {
				addTerm(terms, topic, &topic.Partitions[p])
			}
		}
	}
	return terms
}

func allTerms(metadata *kmsg.MetadataResponse) map[string]string {
	terms := map[string]string{}
	for t := range metadata.Topics {
		topic := &metadata.Topics[t]
		for p := range topic.Partitions {
			addTerm(terms, topic, &topic.Partitions[p])
		}
	}
	return terms
}

// addTerm includes the topic's id, since a topic that is created again begins with the same epoch.
func addTerm(terms map[string]string, topic *kmsg.MetadataResponseTopic, p *kmsg.MetadataResponseTopicPartition) {
	if topic.Topic != nil {
		terms[fmt.Sprint(*topic.Topic, "-", p.Partition)] = fmt.Sprintf("epoch %d of %x", p.LeaderEpoch, topic.TopicID)
	}
}
