package logfact

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A topic keeps its partitions sorted, but tools print them in any order. Inserting each at its place would take
// quadratic time. So a SavedCopy appends them, finds them through a map meanwhile, and sorts them once at the end.

// Partition returns a partition, or nil. Unlike the method of the topic, it also works before SortPartitions.
func (c *SavedCopy) Partition(name string, index int32) *kafkameta.Partition {
	topic := c.Topics[name]
	positions, isUnsorted := c.unsorted[topic]
	if !isUnsorted {
		return topic.Partition(index)
	}
	position, found := positions[index]
	if !found {
		return nil
	}
	return &topic.Partitions[position]
}

// PutPartition adds a partition to a topic, or replaces the one with the same index. Call SortPartitions after the last.
func (c *SavedCopy) PutPartition(name string, p kafkameta.Partition) {
	topic := c.AddTopic(name)
	if old := c.Partition(name, p.Index); old != nil {
		*old = p
		return
	}
	count := len(topic.Partitions)
	if c.unsorted[topic] == nil && count > 0 && p.Index < topic.Partitions[count-1].Index {
		c.markUnsorted(topic)
	}
	if positions := c.unsorted[topic]; positions != nil {
		positions[p.Index] = count
	}
	topic.Partitions = append(topic.Partitions, p)
}

func (c *SavedCopy) markUnsorted(topic *kafkameta.Topic) {
	positions := map[int32]int{}
	for position, p := range topic.Partitions {
		positions[p.Index] = position
	}
	if c.unsorted == nil {
		c.unsorted = map[*kafkameta.Topic]map[int32]int{}
	}
	c.unsorted[topic] = positions
}

// SortPartitions makes the copy ready for a comparison.
func (c *SavedCopy) SortPartitions() {
	for topic := range c.unsorted {
		slices.SortFunc(topic.Partitions, func(a, b kafkameta.Partition) int { return cmp.Compare(a.Index, b.Index) })
	}
	c.unsorted = nil
}
