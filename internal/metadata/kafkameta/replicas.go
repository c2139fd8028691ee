package kafkameta

import (
	"maps"
	"slices"
	"strconv"
)

// A broker's metadata can be right while the broker acts on something else. With ZooKeeper, the
// controller sends the two in separate requests, and only repeats the requests about partitions that
// the broker still has. With KRaft, a broker updates its metadata even if it fails to create a replica.

// PartitionName identifies a partition.
type PartitionName struct {
	Topic string
	Index int32
}

// Replicas is what one broker does with the partitions of some topics.
type Replicas struct {
	Broker int32
	// LogSizes has each partition of which the broker has a log. It is nil if the broker does not tell.
	LogSizes map[PartitionName]int64
	// Leads says whether the broker serves a partition as its leader. A partition has no entry if that is not known.
	Leads map[PartitionName]bool
}

// The values of brokers for FieldActingLeader and FieldShortISR.
const (
	leads       = "leads"
	doesNotLead = "does not lead"
	inSync      = "in sync"
	notInSync   = "out of sync"
)

// unassigned is the reference's value for a partition that does not exist.
const unassigned = "no such partition"

// brokersMetadata is the reference if there is no authority: the assignment on which all brokers agree.
var brokersMetadata = Source{Controller, "metadata"}

// assignment is what the metadata says about a partition.
type assignment struct {
	PartitionName
	source Source
	// state is nil if the partition does not exist.
	state *Partition
}

// compareReplicas compares the logs and roles of the brokers with the assignment.
func (c *comparison) compareReplicas() {
	brokers := slices.DeleteFunc(slices.Clone(c.Copies), func(held *Copy) bool { return held.Replicas == nil })
	// Without an authority, nothing shows which assignment is right if the brokers differ on it. That is reported anyway.
	disputed := map[string]bool{}
	for _, d := range c.result.Differences {
		disputed[d.Item.Topic] = true
	}
	for name := range c.ownPartitions(brokers) {
		assigned := assignment{PartitionName: name}
		switch {
		case c.Authority != nil:
			assigned.source = c.Authority.Source
			assigned.state = c.Authority.Topics[name.Topic].Partition(name.Index)
		case disputed[name.Topic]:
			continue
		default:
			assigned.source = brokersMetadata
			assigned.state = brokers[0].Topics[name.Topic].Partition(name.Index)
		}
		c.compareActingLeaders(assigned, brokers)
		c.compareLogs(assigned, brokers)
		c.compareISR(assigned, brokers)
	}
}

// ownPartitions returns the partitions to compare: the partitions of the run's own topics that a broker
// lists, or has a log of.
func (c *comparison) ownPartitions(brokers []*Copy) map[PartitionName]bool {
	names := map[PartitionName]bool{}
	for _, held := range brokers {
		maps.Copy(names, held.PartitionsOf(c.IsOwn))
		for name := range held.Replicas.LogSizes {
			names[name] = true
		}
	}
	maps.DeleteFunc(names, func(name PartitionName, _ bool) bool {
		return !c.IsOwn(name.Topic) || (c.Includes != nil && !c.Includes(name.Topic))
	})
	return names
}

// PartitionsOf returns the partitions of the selected topics in a copy.
func (c *Copy) PartitionsOf(isSelected func(topic string) bool) map[PartitionName]bool {
	names := map[PartitionName]bool{}
	for name, topic := range c.Topics {
		if topic == nil || !isSelected(name) {
			continue
		}
		for _, p := range topic.Partitions {
			names[PartitionName{name, p.Index}] = true
		}
	}
	return names
}

func (c *comparison) compareActingLeaders(assigned assignment, brokers []*Copy) {
	leader := NoLeader
	expected := unassigned
	if assigned.state != nil {
		leader = assigned.state.Leader
		expected = noLeaderText
	}
	if leader >= 0 {
		expected = strconv.Itoa(int(leader))
	}
	d := assigned.newDifference(FieldActingLeader, expected)
	for _, held := range brokers {
		isLeader, isKnown := held.Replicas.Leads[assigned.PartitionName]
		if !isKnown {
			continue
		}
		cell := Cell{held.Source, doesNotLead}
		if isLeader {
			cell.Value = leads
		}
		d.Cells = append(d.Cells, cell)
		if isLeader != (held.Replicas.Broker == leader) {
			d.deviations = append(d.deviations, deviation{Cell: cell, cause: orderUnknown})
		}
	}
	c.addResult(d)
}

func (c *comparison) compareLogs(assigned assignment, brokers []*Copy) {
	var replicas []int32
	expected := unassigned
	if assigned.state != nil {
		replicas = assigned.state.Replicas
		expected = "on " + formatBrokerSet(replicas)
	}
	d := assigned.newDifference(FieldReplicaLog, expected)
	for _, held := range brokers {
		if held.Replicas.LogSizes == nil {
			continue
		}
		_, hasLog := held.Replicas.LogSizes[assigned.PartitionName]
		cell := Cell{held.Source, Missing}
		if hasLog {
			cell.Value = Exists
		}
		d.Cells = append(d.Cells, cell)
		if hasLog != slices.Contains(replicas, held.Replicas.Broker) {
			d.deviations = append(d.deviations, deviation{Cell: cell, cause: orderUnknown})
		}
	}
	c.addResult(d)
}

// compareISR finds the replicas that are out of sync. It expects a full ISR only if the brokers of all replicas have answered.
func (c *comparison) compareISR(assigned assignment, brokers []*Copy) {
	p := assigned.state
	if p == nil || p.ISR == nil {
		return
	}
	d := assigned.newDifference(FieldShortISR, formatBrokerSet(p.ISR)+" of "+formatBrokerSet(p.Replicas))
	answered := 0
	for _, held := range brokers {
		id := held.Replicas.Broker
		if !slices.Contains(p.Replicas, id) {
			continue
		}
		answered++
		cell := Cell{held.Source, inSync}
		if !slices.Contains(p.ISR, id) {
			cell.Value = notInSync
			// A follower whose log grows is catching up, however slowly.
			size := held.Replicas.LogSizes[assigned.PartitionName]
			d.deviations = append(d.deviations, deviation{Cell: cell, cause: outOfSync, progress: size})
		}
		d.Cells = append(d.Cells, cell)
	}
	if answered == len(p.Replicas) {
		c.addResult(d)
	}
}

// newDifference returns a difference that has only the cell of the reference so far.
func (a assignment) newDifference(field Field, expected string) Difference {
	return Difference{Item: Item{Field: field, Topic: a.Topic, Number: a.Index}, Reference: a.source, Cells: []Cell{{a.source, expected}}}
}

// addResult counts an item as compared if a broker has a value for it, and keeps the difference if one deviates.
func (c *comparison) addResult(d Difference) {
	if len(d.Cells) > 1 {
		c.result.Compared[d.Item.Field]++
	}
	if d.deviations != nil {
		d.classifyByWorstDeviation()
		c.result.Differences = append(c.result.Differences, d)
	}
}
