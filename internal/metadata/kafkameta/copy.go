package kafkameta

import (
	"cmp"
	"encoding/base64"
	"iter"
	"math"
	"slices"
)

// Kind is the kind of place that holds a copy. Tables have their columns in this order.
type Kind uint8

// The kinds.
const (
	MetadataLog Kind = iota + 1
	ZooKeeper
	Controller
	Broker
)

// Source identifies a copy. Its name is shown to users, such as "broker 2", and is unique within an observation.
type Source struct {
	Kind Kind
	Name string
}

// LiveLog is the metadata log as a running cluster's active controller serves it.
var LiveLog = Source{MetadataLog, "metadata log"}

// Copy is what is known of the metadata in one place.
type Copy struct {
	Source
	// Topics has the topics by name. A nil entry means that the copy is known to lack the topic.
	Topics map[string]*Topic
	// HasAllTopics means that the copy lacks every topic that has no entry.
	HasAllTopics bool
	// Brokers has the brokers by id. HasAllBrokers means that the copy lacks every broker that has no entry. Otherwise
	// it is only known to lack the AbsentBrokers.
	Brokers       map[int32]Registration
	HasAllBrokers bool
	AbsentBrokers map[int32]bool
	// Settings has configs, ACLs, quotas and coordinators. It is complete for each field in SettingFields, and for each subject
	// in Described. Its values are printed, so they must not be secrets: see [ConfigValue].
	Settings      map[Item]string
	SettingFields []Field
	Described     map[Subject]bool
	// Unapplied has the settings for which a broker uses another value than its own metadata calls for, with the latter value.
	Unapplied map[Item]string
	// TopicConfigKeys has the topic configs that a broker's version of Kafka defines.
	TopicConfigKeys map[string]bool
	// Reasons say why the copy has not answered about a subject. A subject without a topic stands for all topics.
	Reasons map[Subject]Reason
	// NextOffset says that the copy reflects at least all records of the metadata log below this offset. It is 0 if
	// nothing is known about that.
	NextOffset int64
	// IsBehind means that the copy is known to lack records of the metadata log that another copy has.
	IsBehind bool
	// Replicas is what a broker does, as opposed to what its metadata says. It is nil if the broker was not asked.
	Replicas *Replicas

	// history is set only in the copy of a Log.
	history *replacedValues
}

func (c *Copy) hasDescribed(subject Subject) bool {
	return c.Described[subject] || slices.Contains(c.SettingFields, subject.Field)
}

// PartitionsOf returns the partitions of the selected topics in a copy.
func (c *Copy) PartitionsOf(isSelected func(topic string) bool) map[PartitionName]bool {
	names := map[PartitionName]bool{}
	for name := range c.StatesOf(isSelected) {
		names[name] = true
	}
	return names
}

// StatesOf is like PartitionsOf, with the state of each partition.
func (c *Copy) StatesOf(isSelected func(topic string) bool) iter.Seq2[PartitionName, *Partition] {
	return func(yield func(PartitionName, *Partition) bool) {
		for name, topic := range c.Topics {
			if topic == nil || !isSelected(name) {
				continue
			}
			for i := range topic.Partitions {
				if !yield(PartitionName{name, topic.Partitions[i].Index}, &topic.Partitions[i]) {
					return
				}
			}
		}
	}
}

// Topic is a topic in one copy.
type Topic struct {
	// ID is empty if the source does not show ids, and NoTopicID if it shows that the topic has none.
	ID string
	// PartitionCount is 0 if it is not known.
	PartitionCount int
	// Partitions are sorted by index, and may be only some of the partitions. Add them with SetPartition.
	Partitions []Partition
}

// NoTopicID is the id of a topic that is known to have none.
const NoTopicID = "none"

// FormatTopicID returns an id as Kafka prints it.
func FormatTopicID(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }

// Partition is the state of a partition in one copy. Begin with NewPartition, because 0 is a valid broker and epoch.
type Partition struct {
	Index int32
	// Leader is a broker, NoLeader, NoState or Unknown.
	Leader int32
	// LeaderEpoch and PartitionEpoch may be Unknown. In ZooKeeper, the partition epoch is the version of the znode.
	LeaderEpoch, PartitionEpoch int32
	// Replicas and ISR are nil if they are not known.
	Replicas, ISR []int32
}

const (
	// Unknown stands for a number that the source does not show.
	Unknown int32 = math.MinInt32
	// NoLeader is the leader of an offline partition.
	NoLeader int32 = -1
	// NoState is the leader of a partition whose znode "state" does not exist.
	NoState int32 = -3
)

// NewPartition returns a partition of which nothing is known yet.
func NewPartition(index int32) Partition {
	return Partition{Index: index, Leader: Unknown, LeaderEpoch: Unknown, PartitionEpoch: Unknown}
}

// Registration is a broker as a copy lists it.
type Registration struct {
	// Addresses has host:port by the name of the listener. A broker's answer does not name the listener, so it has
	// one address under the name "". It is empty if the source shows only that the broker exists.
	Addresses map[string]string
	// IsFenced is set if the metadata log has the broker, but does not count it as alive.
	IsFenced bool
}

// Partition returns the partition with an index, or nil. The topic may be nil.
func (t *Topic) Partition(index int32) *Partition {
	if t == nil {
		return nil
	}
	position, found := t.searchPartition(index)
	if !found {
		return nil
	}
	return &t.Partitions[position]
}

// SetPartition adds a partition, or replaces the one with the same index.
func (t *Topic) SetPartition(p Partition) {
	position, found := t.searchPartition(p.Index)
	if found {
		t.Partitions[position] = p
		return
	}
	t.Partitions = slices.Insert(t.Partitions, position, p)
}

func (t *Topic) searchPartition(index int32) (position int, found bool) {
	return slices.BinarySearchFunc(t.Partitions, index, func(p Partition, index int32) int { return cmp.Compare(p.Index, index) })
}

// Equal reports whether two topics are the same in every detail. Copies can then share one of them to save memory.
func (t *Topic) Equal(other *Topic) bool {
	if t == nil || other == nil {
		return t == other
	}
	return t.ID == other.ID && t.PartitionCount == other.PartitionCount && slices.EqualFunc(t.Partitions, other.Partitions, equalPartitions)
}

func equalPartitions(a, b Partition) bool {
	return a.Index == b.Index && a.Leader == b.Leader && a.LeaderEpoch == b.LeaderEpoch && a.PartitionEpoch == b.PartitionEpoch &&
		slices.Equal(a.Replicas, b.Replicas) && slices.Equal(a.ISR, b.ISR)
}

// hasID reports whether a topic is known to have a real id.
func (t *Topic) hasID() bool { return t != nil && t.ID != "" && t.ID != NoTopicID }
