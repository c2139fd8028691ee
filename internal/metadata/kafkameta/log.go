package kafkameta

import (
	"maps"
	"slices"
)

// Log builds a copy from the records of the metadata log, and remembers the values that each record replaced. Call
// Advance before the changes of each record. A record about a topic that the log does not have is ignored.
type Log struct {
	copy       Copy
	topicNames map[string]string // by topic id
}

// NewLog returns an empty log.
func NewLog(name string) *Log {
	return &Log{
		topicNames: map[string]string{},
		copy: Copy{
			Source: Source{MetadataLog, name}, Topics: map[string]*Topic{}, HasAllTopics: true, Brokers: map[int32]Registration{}, HasAllBrokers: true,
			Settings: map[Item]string{}, SettingFields: SettingFields(), history: newHistory(0),
		},
	}
}

// Copy returns the state after the last record. It changes with the log.
func (l *Log) Copy() *Copy { return &l.copy }

// Advance says that the following changes belong to the record at an offset.
func (l *Log) Advance(offset int64) { l.copy.NextOffset = offset + 1 }

// EndSnapshot says that all changes so far came from a snapshot, which stands for the records below an offset. The
// order of a snapshot's records says nothing about earlier values.
func (l *Log) EndSnapshot(nextOffset int64) {
	l.copy.NextOffset = nextOffset
	l.copy.history = newHistory(nextOffset)
}

// rememberOldValue keeps the present value of an item that is about to change.
func (l *Log) rememberOldValue(item Item) {
	old := replacedValue{offset: l.copy.NextOffset - 1, text: l.copy.valueOf(item, noListener)}
	if item.Field == FieldBroker {
		old.registration = l.copy.Brokers[item.Number]
	}
	l.copy.history.add(item, old)
}

// CreateTopic adds a topic without partitions.
func (l *Log) CreateTopic(name, id string) {
	l.rememberOldValue(Item{Field: FieldTopic, Topic: name})
	l.copy.Topics[name] = &Topic{ID: id}
	l.topicNames[id] = name
}

// RemoveTopic removes a topic with its configs.
func (l *Log) RemoveTopic(id string) {
	name, exists := l.topicNames[id]
	if !exists {
		return
	}
	l.rememberOldValue(Item{Field: FieldTopic, Topic: name})
	l.rememberOldValue(Item{Field: FieldTopicID, Topic: name})
	delete(l.topicNames, id)
	delete(l.copy.Topics, name)
	maps.DeleteFunc(l.copy.Settings, func(item Item, _ string) bool { return item.Topic == name })
}

// TopicName returns the name of the topic with an id, or "".
func (l *Log) TopicName(id string) string { return l.topicNames[id] }

// SetPartition adds a partition to a topic, or replaces it.
func (l *Log) SetPartition(topicID string, p Partition) {
	name := l.topicNames[topicID]
	topic := l.copy.Topics[name]
	if topic == nil {
		return
	}
	old := topic.Partition(p.Index)
	if old == nil {
		l.rememberOldValue(Item{Field: FieldPartitionCount, Topic: name})
	}
	for _, field := range partitionFields {
		if old != nil && old.valueOf(field) != p.valueOf(field) {
			l.rememberOldValue(Item{Field: field, Topic: name, Number: p.Index})
		}
	}
	topic.SetPartition(p)
	topic.PartitionCount = len(topic.Partitions)
}

// ChangePartition applies a change. Whatever the change leaves unknown stays as it is. As in Kafka, a change that
// names a leader begins a new leader epoch, even if the leader stays the same.
func (l *Log) ChangePartition(topicID string, change Partition) {
	old := l.copy.Topics[l.topicNames[topicID]].Partition(change.Index)
	if old == nil {
		return
	}
	p := *old
	p.PartitionEpoch++
	if change.Leader != Unknown {
		p.Leader = change.Leader
		p.LeaderEpoch++
	}
	if change.Replicas != nil {
		p.Replicas = change.Replicas
	}
	if change.ISR != nil {
		p.ISR = change.ISR
	}
	l.SetPartition(topicID, p)
}

// RegisterBroker adds a broker, or replaces it.
func (l *Log) RegisterBroker(id int32, r Registration) {
	l.rememberOldValue(Item{Field: FieldBroker, Number: id})
	l.copy.Brokers[id] = r
}

// UnregisterBroker removes a broker.
func (l *Log) UnregisterBroker(id int32) {
	l.rememberOldValue(Item{Field: FieldBroker, Number: id})
	delete(l.copy.Brokers, id)
}

// SetFenced fences or unfences a broker.
func (l *Log) SetFenced(id int32, isFenced bool) {
	r, exists := l.copy.Brokers[id]
	if exists {
		r.IsFenced = isFenced
		l.RegisterBroker(id, r)
	}
}

// SetSetting sets a config, an ACL or a quota.
func (l *Log) SetSetting(item Item, value string) {
	l.rememberOldValue(item)
	l.copy.Settings[item] = value
}

// RemoveSetting removes a config, an ACL or a quota.
func (l *Log) RemoveSetting(item Item) {
	l.rememberOldValue(item)
	delete(l.copy.Settings, item)
}

// PartitionChangedSince reports whether a record at or after an offset may have changed a partition.
func (l *Log) PartitionChangedSince(topic string, index int32, offset int64) bool {
	past := l.copy.history
	return offset < past.start || slices.ContainsFunc(partitionFields, func(field Field) bool {
		return past.changedSince(Item{Field: field, Topic: topic, Number: index}, offset)
	})
}
