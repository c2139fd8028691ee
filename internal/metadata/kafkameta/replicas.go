package kafkameta

import (
	"cmp"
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

// Replicas is what one broker does with the partitions of some topics. Apart from LogSizes, each map has an entry only if
// the broker has answered about that partition.
type Replicas struct {
	Broker int32
	// LogSizes has each partition of which the broker has a log. It is nil if the broker has not listed its logs.
	LogSizes map[PartitionName]int64
	// Leads says whether the broker serves a partition as its leader.
	Leads map[PartitionName]bool
	// HasSameTopicID says whether the log of a replica has the topic id that is in the broker's metadata.
	HasSameTopicID map[PartitionName]bool
	// EndOffsets has the end of the log on each replica that is out of sync, and on its leader. It is -1 for a replica that is not running.
	EndOffsets map[PartitionName]int64
	// Coordinators has the state of each partition of a CoordinatorKind's topic that the broker leads.
	Coordinators map[PartitionName]CoordinatorState
	// Offline has the replicas that the metadata knows to be in a failed log folder. Nothing is expected of them.
	Offline map[PartitionName]bool
	// IsFenced means that the broker is not expected to be in any ISR.
	IsFenced bool
	// MayBeObserver makes a replica that is outside the ISR, but has all records, one of Result.Observers and no difference.
	MayBeObserver bool
}

// lacksLog reports whether the broker is known to have no log of a partition.
func (r *Replicas) lacksLog(name PartitionName) bool {
	_, hasLog := r.LogSizes[name]
	return r.LogSizes != nil && !hasLog
}

// Replica is a partition on one broker.
type Replica struct {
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
	source, witness Source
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
	coordinatorKinds := CoordinatorKinds()
	for name := range c.partitionsWithReplicas(brokers) {
		assigned := c.findAssignment(name, slices.Concat(differences[PartitionName{name.Topic, wholeTopic}], differences[name]), brokers[0])
		// Kafka ignores the controller's orders for a replica with another topic id, so its role would only repeat that.
		idsAgree := c.compareTopicIDs(assigned, brokers)
		leader := c.compareActingLeaders(assigned, brokers, idsAgree)
		c.compareLogs(assigned, brokers)
		c.compareISR(assigned, brokers, leader)
		for _, kind := range coordinatorKinds {
			if kind.Topic == name.Topic {
				c.compareCoordinator(kind.Field, assigned, brokers, leader)
			}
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
		assigned.witness = reference.Source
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

// partitionsWithReplicas returns the partitions to compare: those that a broker lists or has a log of, and those that differed before.
func (c *comparison) partitionsWithReplicas(brokers []*Copy) map[PartitionName]bool {
	names := map[PartitionName]bool{}
	for _, held := range brokers {
		maps.Copy(names, held.PartitionsOf(c.ComparesReplicas))
		for name := range held.Replicas.LogSizes {
			names[name] = true
		}
	}
	for item := range c.watched {
		if item.Field.isOfReplica() && len(brokers) > 0 {
			names[PartitionName{item.Topic, item.Number}] = true
		}
	}
	maps.DeleteFunc(names, func(name PartitionName, _ bool) bool {
		return !c.ComparesReplicas(name.Topic) || !c.includes(name.Topic)
	})
	return names
}

// replicaCheck is the outcome of one check of what a broker does. Its zero value means unknown.
type replicaCheck struct {
	state checkState
	// value is what a table shows, or "". deviation has the details if the broker differs.
	value     string
	deviation deviation
}

func answeredCheck(value string, isRight bool) replicaCheck {
	if isRight {
		return replicaCheck{state: checkAgrees, value: value}
	}
	return replicaCheck{state: checkDiffers, value: value, deviation: deviation{cause: orderUnknown}}
}

// checkEachBroker makes the check of one item for each broker, accounts for all outcomes, and reports whether none differs.
func (c *comparison) checkEachBroker(assigned assignment, d Difference, brokers []*Copy, check func(*Copy) replicaCheck) bool {
	c.noteCleared(d.Item, d.Reference)
	for _, held := range brokers {
		if c.watched[d.Item] && !assigned.hasMisinformed(held) {
			c.result.informed[deviationKey{d.Item, held.Source}] = true
		}
		outcome := check(held)
		cell := Cell{held.Source, outcome.value}
		if cell.Value != "" {
			d.Cells = append(d.Cells, cell)
		}
		switch outcome.state {
		case checkUnknown:
			c.noteUnanswered(held, d.Item)
		case checkPostponed:
			c.noteUnknown(held, d.Item, postponed)
		case checkNotOwed, checkAgrees:
			c.noteCleared(d.Item, held.Source)
		case checkDiffers:
			outcome.deviation.Cell = cell
			d.deviations = append(d.deviations, outcome.deviation)
		}
	}
	if len(d.Cells) > 1 {
		c.result.Compared[d.Item.Field]++
	}
	if d.deviations != nil {
		d.classifyByWorstDeviation()
		c.result.Differences = append(c.result.Differences, d)
	}
	return d.deviations == nil
}

// compareTopicIDs reports whether no replica is known to have another topic id than the metadata.
func (c *comparison) compareTopicIDs(assigned assignment, brokers []*Copy) bool {
	id := ""
	if assigned.topic.hasID() {
		id = assigned.topic.ID
	}
	return c.checkEachBroker(assigned, assigned.newDifference(FieldReplicaTopicID, id), brokers, func(held *Copy) replicaCheck {
		isSame, isKnown := held.Replicas.HasSameTopicID[assigned.PartitionName]
		switch {
		case !assigned.isOn(held):
			return replicaCheck{state: checkNotOwed}
		case assigned.hasMisinformed(held), !isKnown && held.Replicas.lacksLog(assigned.PartitionName):
			return replicaCheck{state: checkPostponed}
		case isKnown:
			return answeredCheck(choose(isSame, sameID, otherID), isSame)
		}
		return replicaCheck{}
	})
}

// compareActingLeaders returns the elected leader, or nil unless that broker is seen to lead and can be followed.
func (c *comparison) compareActingLeaders(assigned assignment, brokers []*Copy, idsAgree bool) (leader *Copy) {
	expected := unassigned
	if assigned.state != nil {
		expected = choose(assigned.state.Leader >= 0, strconv.Itoa(int(assigned.state.Leader)), noLeaderText)
	}
	isElected := func(held *Copy) bool { return assigned.state != nil && held.Replicas.Broker == assigned.state.Leader }
	// If not even the elected broker knows of its election, nobody was deposed yet.
	electionIsUnknown := slices.ContainsFunc(brokers, func(held *Copy) bool {
		return isElected(held) && assigned.hasMisinformed(held) && !held.Replicas.Leads[assigned.PartitionName]
	})
	c.checkEachBroker(assigned, assigned.newDifference(FieldActingLeader, expected), brokers, func(held *Copy) replicaCheck {
		isLeader, isKnown := held.Replicas.Leads[assigned.PartitionName]
		isKnown = isKnown || held.Replicas.lacksLog(assigned.PartitionName)
		if isElected(held) && isLeader && idsAgree {
			leader = held
		}
		outcome := answeredCheck(choose(isLeader, leads, doesNotLead), isLeader == isElected(held))
		switch {
		case !isKnown:
			return replicaCheck{}
		case outcome.state == checkAgrees:
		case isElected(held) && !idsAgree, assigned.hasMisinformed(held) && electionIsUnknown:
			outcome.state = checkPostponed
		case assigned.hasMisinformed(held):
			// A deposed leader is reported even so, because it loses writes. It has the class of its metadata.
			outcome.deviation = assigned.misinformed[held.Source]
		}
		return outcome
	})
	return leader
}

func (c *comparison) compareLogs(assigned assignment, brokers []*Copy) {
	expected := unassigned
	if assigned.state != nil {
		expected = "on " + formatBrokerSet(assigned.state.Replicas)
	}
	c.checkEachBroker(assigned, assigned.newDifference(FieldReplicaLog, expected), brokers, func(held *Copy) replicaCheck {
		_, hasLog := held.Replicas.LogSizes[assigned.PartitionName]
		isStray := hasLog && !assigned.isOn(held)
		usesZooKeeper := held.NextOffset == 0
		switch {
		case held.Replicas.LogSizes == nil:
			return replicaCheck{}
		// While any copy disagrees about the partition, a log that looks stray may be one that is needed.
		case !assigned.isExpectedOf(held), isStray && len(assigned.misinformed) > 0:
			return replicaCheck{state: checkPostponed}
		case isStray && usesZooKeeper && c.ExpectsStrayLogs:
			c.result.StrayLogs = append(c.result.StrayLogs, Replica{held.Source, assigned.PartitionName})
			return replicaCheck{state: checkNotOwed}
		}
		return answeredCheck(choose(hasLog, Exists, Missing), hasLog == assigned.isOn(held))
	})
}

// compareISR finds the replicas that are out of sync. None is blamed if there is no leader to follow.
func (c *comparison) compareISR(assigned assignment, brokers []*Copy, leader *Copy) {
	p := cmp.Or(assigned.state, &Partition{})
	d := assigned.newDifference(FieldShortISR, formatBrokerSet(p.ISR)+" of "+formatBrokerSet(p.Replicas))
	var leaderEnd int64
	hasLeaderEnd := false
	if leader != nil {
		d.Leader = leader.Source
		leaderEnd, hasLeaderEnd = leader.Replicas.EndOffsets[assigned.PartitionName]
	}
	c.checkEachBroker(assigned, d, brokers, func(held *Copy) replicaCheck {
		end, isKnown := held.Replicas.EndOffsets[assigned.PartitionName]
		switch {
		case !assigned.isOn(held):
			return replicaCheck{state: checkNotOwed}
		case p.ISR == nil, !assigned.isExpectedOf(held):
			return replicaCheck{state: checkPostponed}
		case slices.Contains(p.ISR, held.Replicas.Broker):
			return answeredCheck(inSync, true)
		case leader == nil, held.Replicas.IsFenced, held.Replicas.lacksLog(assigned.PartitionName):
			return replicaCheck{state: checkPostponed}
		case !isKnown:
			return replicaCheck{}
		case held.Replicas.MayBeObserver && hasLeaderEnd && end == leaderEnd:
			c.result.Observers = append(c.result.Observers, Replica{held.Source, assigned.PartitionName})
			return replicaCheck{state: checkNotOwed}
		}
		return replicaCheck{state: checkDiffers, value: notInSync, deviation: deviation{cause: outOfSync, progress: end}}
	})
}

// compareCoordinator checks the elected leader of a partition of an internal topic, once that broker is seen to lead.
func (c *comparison) compareCoordinator(field Field, assigned assignment, brokers []*Copy, leader *Copy) {
	c.checkEachBroker(assigned, assigned.newDifference(field, string(CoordinatorWorks)), brokers, func(held *Copy) replicaCheck {
		state, isKnown := held.Replicas.Coordinators[assigned.PartitionName]
		switch {
		case assigned.state == nil || assigned.state.Leader != held.Replicas.Broker:
			return replicaCheck{state: checkNotOwed}
		case held != leader, assigned.hasMisinformed(held):
			return replicaCheck{state: checkPostponed}
		case isKnown:
			return answeredCheck(string(state), state == CoordinatorWorks)
		}
		return replicaCheck{}
	})
}

// isOn reports whether a broker should have a replica of the partition.
func (a assignment) isOn(broker *Copy) bool {
	return a.state != nil && slices.Contains(a.state.Replicas, broker.Replicas.Broker)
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
	return Difference{Item: Item{Field: field, Topic: a.Topic, Number: a.Index}, Reference: a.source, witness: a.witness, Cells: []Cell{{a.source, expected}}}
}

func choose(condition bool, ifTrue, ifFalse string) string {
	if condition {
		return ifTrue
	}
	return ifFalse
}
