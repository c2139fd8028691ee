package kafkameta

import (
	"cmp"
	"slices"
)

// SavedTopic is a topic as the brokers know it, with all that its znodes need.
type SavedTopic struct {
	Name       string           `json:"name"`         // The name of the topic.
	ID         string           `json:"id,omitempty"` // Its id. Before Kafka 2.8, brokers know none.
	Partitions []SavedPartition `json:"partitions"`   // Its partitions, each from the broker that knows the highest leader epoch.
}

// SavedPartition is a partition as a broker knows it.
type SavedPartition struct {
	Index       int32   `json:"partition"`    // The index of the partition.
	Replicas    []int32 `json:"replicas"`     // The assigned brokers, with the preferred leader first.
	Leader      int32   `json:"leader"`       // The leader, or -1.
	LeaderEpoch int32   `json:"leader_epoch"` // The leader epoch, or -1 if the broker does not tell it.
	ISR         []int32 `json:"isr"`          // The in-sync replicas.
}

// SaveTopic returns the newest state of a topic among some copies. If they have different topics of that name, it takes the one
// that most of them have.
func SaveTopic(name string, copies []*Copy) (saved SavedTopic, isKnown bool) {
	var topics []*Topic
	votes := map[string]int{}
	for _, held := range copies {
		if topic := held.Topics[name]; topic != nil {
			topics = append(topics, topic)
			votes[topic.ID]++
		}
	}
	if topics == nil {
		return SavedTopic{}, false
	}
	id := slices.MaxFunc(topics, func(a, b *Topic) int { return cmp.Compare(votes[a.ID], votes[b.ID]) }).ID
	newest := &Topic{}
	for _, topic := range slices.DeleteFunc(topics, func(t *Topic) bool { return t.ID != id }) {
		for _, p := range topic.Partitions {
			if known := newest.Partition(p.Index); known == nil || p.LeaderEpoch > known.LeaderEpoch {
				newest.SetPartition(p)
			}
		}
	}
	saved = SavedTopic{Name: name, ID: id}
	for _, p := range newest.Partitions {
		saved.Partitions = append(saved.Partitions, SavedPartition{
			Index: p.Index, Replicas: p.Replicas, Leader: p.Leader, LeaderEpoch: max(p.LeaderEpoch, -1), ISR: p.ISR,
		})
	}
	return saved, true
}
