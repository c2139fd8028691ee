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

// String returns the name as Kafka writes it, such as "orders-0".
func (n PartitionName) String() string { return n.Topic + "-" + strconv.Itoa(int(n.Index)) }

// Replicas is what one broker does with the partitions of some topics. A nil map means that the broker does not tell.
type Replicas struct {
	Broker int32
	// LogSizes has each partition of which the broker has a log.
	LogSizes map[PartitionName]int64
	// Leads has the partitions that the broker serves as their leader.
	Leads map[PartitionName]bool
	// HasSameTopicID says for some replicas whether their logs have the topic id that is in the broker's metadata.
	HasSameTopicID map[PartitionName]bool
	// EndOffsets has the end of the log of each replica that is out of sync.
	EndOffsets map[PartitionName]int64
	// Offline has the replicas that the metadata knows to be in a failed log folder. Nothing is expected of them.
	Offline map[PartitionName]bool
}

// StrayLog is a log that a broker has, although the metadata does not assign the partition to it.
type StrayLog struct {
	Broker    Source
	Partition PartitionName
}

// The values of brokers for the ReplicaFields.
const (
	leads       = "leads"
	doesNotLead = "does not lead"
	inSync      = "in sync"
	notInSync   = "out of sync"
	sameID      = "the same"
	otherID     = "another"
)

// unassigned is the reference's value for a partition that does not exist.
const unassigned = "no such partition"

// brokersMetadata is the reference if there is no authority: the assignment that the brokers have.
var brokersMetadata = Source{Controller, "metadata"}

// assignment is what the metadata says about a partition.
type assignment struct {
	PartitionName
	source Source
	// topic and state are nil if the topic or the partition does not exist.
	topic *Topic
	state *Partition
	// misinformed has the deviation of each broker whose own metadata is wrong about the partition. What such a broker
	// does wrong is only a consequence.
	misinformed map[Source]deviation
}

// wholeTopic is the index under which metadataDifferences keeps the differences that concern all partitions of a topic.
const wholeTopic = -1

// metadataDifferences has the differences between the copies by the partition that they concern.
type metadataDifferences map[PartitionName][]Difference

func indexByPartition(differences []Difference) metadataDifferences {
	index := metadataDifferences{}
	for _, d := range differences {
		switch {
		case d.Item.Field.isOfPartition():
			name := PartitionName{d.Item.Topic, d.Item.Number}
			index[name] = append(index[name], d)
		case d.Item.Field == FieldTopic, d.Item.Field == FieldTopicID, d.Item.Field == FieldPartitionCount:
			name := PartitionName{d.Item.Topic, wholeTopic}
			index[name] = append(index[name], d)
		}
	}
	return index
}

// compareReplicas compares the logs and roles of the brokers with the assignment.
func (c *comparison) compareReplicas() {
	brokers := slices.DeleteFunc(slices.Clone(c.Copies), func(held *Copy) bool { return held.Replicas == nil })
	differences := indexByPartition(c.result.Differences)
	for name := range c.partitionsWithReplicas(brokers) {
		assigned := c.findAssignment(name, slices.Concat(differences[PartitionName{name.Topic, wholeTopic}], differences[name]), brokers[0])
		// Kafka ignores the controller's orders for a replica with another topic id, so its role would only repeat that.
		idsAgree := c.compareTopicIDs(assigned, brokers)
		hasActingLeader := c.compareActingLeaders(assigned, brokers, idsAgree)
		c.compareLogs(assigned, brokers)
		// A follower cannot be blamed for being out of sync if there is no leader to follow.
		if idsAgree && hasActingLeader {
			c.compareISR(assigned, brokers)
		}
	}
}

// findAssignment takes a partition from the authority. Without one, it takes the copy that is most likely right.
func (c *comparison) findAssignment(name PartitionName, differences []Difference, anyBroker *Copy) assignment {
	assigned := assignment{PartitionName: name, source: brokersMetadata}
	reference := anyBroker
	switch {
	case c.Authority != nil:
		reference = c.Authority
		assigned.source = c.Authority.Source
	case len(differences) > 0:
		reference = c.Copies[slices.IndexFunc(c.Copies, func(held *Copy) bool { return held.Source == differences[0].Reference })]
	}
	assigned.topic = reference.Topics[name.Topic]
	assigned.state = assigned.topic.Partition(name.Index)
	if len(differences) > 0 {
		assigned.misinformed = map[Source]deviation{}
	}
	for _, d := range slices.Backward(differences) { // so that the first difference wins
		for _, v := range d.deviations {
			assigned.misinformed[v.Source] = v
		}
	}
	return assigned
}

// partitionsWithReplicas returns the partitions to compare: those that a broker lists, or has a log of.
func (c *comparison) partitionsWithReplicas(brokers []*Copy) map[PartitionName]bool {
	names := map[PartitionName]bool{}
	for _, held := range brokers {
		maps.Copy(names, held.PartitionsOf(c.ComparesReplicas))
		for name := range held.Replicas.LogSizes {
			names[name] = true
		}
	}
	maps.DeleteFunc(names, func(name PartitionName, _ bool) bool {
		return !c.ComparesReplicas(name.Topic) || (c.Includes != nil && !c.Includes(name.Topic))
	})
	return names
}

// compareTopicIDs reports whether no replica is known to have another topic id than the metadata.
func (c *comparison) compareTopicIDs(assigned assignment, brokers []*Copy) bool {
	if !assigned.topic.hasID() {
		return true
	}
	d := assigned.newDifference(FieldReplicaTopicID, assigned.topic.ID)
	for _, held := range brokers {
		isSame, isKnown := held.Replicas.HasSameTopicID[assigned.PartitionName]
		if isKnown && !assigned.hasMisinformed(held) {
			d.addCell(Cell{held.Source, choose(isSame, sameID, otherID)}, isSame)
		}
	}
	c.addResult(d)
	return d.deviations == nil
}

// compareActingLeaders reports whether the partition has a leader, and nothing shows that this broker refuses its role.
func (c *comparison) compareActingLeaders(assigned assignment, brokers []*Copy, expectsLeader bool) (hasActingLeader bool) {
	leader := NoLeader
	expected := unassigned
	if assigned.state != nil {
		leader = assigned.state.Leader
		expected = noLeaderText
	}
	if leader >= 0 {
		expected = strconv.Itoa(int(leader))
		hasActingLeader = true
	}
	// If not even the elected broker knows of its election, nobody was deposed yet.
	electionIsUnknown := slices.ContainsFunc(brokers, func(held *Copy) bool {
		return held.Replicas.Broker == leader && assigned.hasMisinformed(held) && !held.Replicas.Leads[assigned.PartitionName]
	})
	d := assigned.newDifference(FieldActingLeader, expected)
	for _, held := range brokers {
		if held.Replicas.Leads == nil {
			continue
		}
		isLeader := held.Replicas.Leads[assigned.PartitionName]
		isElected := held.Replicas.Broker == leader
		cell := Cell{held.Source, choose(isLeader, leads, doesNotLead)}
		if isElected && !isLeader {
			hasActingLeader = false
		}
		switch {
		case assigned.hasMisinformed(held) && (!isLeader || isElected || electionIsUnknown):
			d.addCell(cell, true)
		case assigned.hasMisinformed(held):
			// A deposed leader is reported even so, because it loses writes. It has the class of its metadata.
			v := assigned.misinformed[held.Source]
			v.Cell = cell
			d.Cells = append(d.Cells, cell)
			d.deviations = append(d.deviations, v)
		default:
			d.addCell(cell, isLeader == isElected || (isElected && !expectsLeader))
		}
	}
	c.addResult(d)
	return hasActingLeader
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
		if held.Replicas.LogSizes == nil || !assigned.isExpectedOf(held) {
			continue
		}
		_, hasLog := held.Replicas.LogSizes[assigned.PartitionName]
		isAssigned := slices.Contains(replicas, held.Replicas.Broker)
		usesZooKeeper := held.NextOffset == 0
		if hasLog && !isAssigned && usesZooKeeper && c.ExpectsStrayLogs {
			c.result.StrayLogs = append(c.result.StrayLogs, StrayLog{held.Source, assigned.PartitionName})
			continue
		}
		d.addCell(Cell{held.Source, choose(hasLog, Exists, Missing)}, hasLog == isAssigned)
	}
	c.addResult(d)
}

// compareISR finds the replicas that are out of sync, although their brokers and the leader have answered.
func (c *comparison) compareISR(assigned assignment, brokers []*Copy) {
	p := assigned.state
	if p.ISR == nil || !slices.ContainsFunc(brokers, func(held *Copy) bool { return held.Replicas.Broker == p.Leader }) {
		return
	}
	d := assigned.newDifference(FieldShortISR, formatBrokerSet(p.ISR)+" of "+formatBrokerSet(p.Replicas))
	for _, held := range brokers {
		id := held.Replicas.Broker
		if held.Replicas.EndOffsets == nil || !slices.Contains(p.Replicas, id) || !assigned.isExpectedOf(held) {
			continue
		}
		cell := Cell{held.Source, inSync}
		if !slices.Contains(p.ISR, id) {
			cell.Value = notInSync
			d.deviations = append(d.deviations, deviation{Cell: cell, cause: outOfSync, progress: held.Replicas.EndOffsets[assigned.PartitionName]})
		}
		d.Cells = append(d.Cells, cell)
	}
	c.addResult(d)
}

func (a assignment) hasMisinformed(broker *Copy) bool {
	_, isMisinformed := a.misinformed[broker.Source]
	return isMisinformed
}

// isExpectedOf reports whether a broker knows the assignment, and is able to follow it.
func (a assignment) isExpectedOf(broker *Copy) bool {
	return !a.hasMisinformed(broker) && !broker.Replicas.Offline[a.PartitionName]
}

// newDifference returns a difference that has only the cell of the reference so far.
func (a assignment) newDifference(field Field, expected string) Difference {
	return Difference{Item: Item{Field: field, Topic: a.Topic, Number: a.Index}, Reference: a.source, Cells: []Cell{{a.source, expected}}}
}

// addCell adds what a broker does, and a deviation unless that is right.
func (d *Difference) addCell(cell Cell, isRight bool) {
	d.Cells = append(d.Cells, cell)
	if !isRight {
		d.deviations = append(d.deviations, deviation{Cell: cell, cause: orderUnknown})
	}
}

func choose(condition bool, ifTrue, ifFalse string) string {
	if condition {
		return ifTrue
	}
	return ifFalse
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
