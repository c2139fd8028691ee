package kafkameta

import (
	"cmp"
	"slices"
	"time"
)

// Observation is what was read from some copies at about the same time.
type Observation struct {
	// Copies are in the order in which a table shows them.
	Copies []*Copy
	// Authority is the copy among them that all others must follow, or nil if there is none. It must have been read
	// from a live cluster: a saved copy may be older than its followers.
	Authority *Copy
	// Includes, if it is not nil, says which topics to compare.
	Includes func(topic string) bool
	// ComparesReplicas, if it is not nil, selects the topics for which the Replicas of each copy are compared with the assignment.
	ComparesReplicas func(topic string) bool
	// ExpectsStrayLogs makes a log that a broker with ZooKeeper should not have a StrayLog, and no difference. Kafka leaves such
	// a log behind whenever it moves a replica away from a broker that is down, so most old clusters have some.
	ExpectsStrayLogs bool
	// OwesSetting, if it is not nil, selects the settings that each copy should have described.
	OwesSetting func(Subject) bool
	// SkipsLeaders is for products whose brokers choose a leader for each client.
	SkipsLeaders bool
	// MayHaveProxy means that the brokers may have been asked through a proxy that rewrites addresses. If no address in
	// their answers is a registered one, addresses are then left out. Otherwise that is a difference.
	MayHaveProxy bool
	// Unread are the copies that exist but could not be read, and HiddenTopics the topics that the user may not describe. A
	// Tracker keeps what it knows about them.
	Unread       []Source
	HiddenTopics map[string]bool

	// watched has the items that a Tracker has open.
	watched map[Item]bool
}

func (o *Observation) includes(topic string) bool { return o.Includes == nil || o.Includes(topic) }

// Result is the outcome of a comparison.
type Result struct {
	// Differences are sorted by item.
	Differences []Difference
	// Compared counts the items of each field for which at least two copies had a value.
	Compared map[Field]int
	// Uncompared are the copies that shared no item with another copy. Nothing is known about their agreement.
	Uncompared []Source
	// Unknown has the checks that were owed and could not be made.
	Unknown map[CheckGroup]UnknownChecks
	// Unverified is set by a Tracker. It has the items that differed earlier and could not be compared since, with how long ago that was.
	Unverified map[Item]time.Duration
	// StrayLogs and Observers are in no order: see Observation.ExpectsStrayLogs and Replicas.MayBeObserver.
	StrayLogs, Observers []Replica
	// Listener is the one through which the brokers were asked, or "" if no copy tells. OtherListeners are the rest.
	Listener       string
	OtherListeners []string
	// SkippedAddresses means that the registered addresses were not compared: see Observation.MayHaveProxy.
	SkippedAddresses bool

	// cleared has the copies that were seen not to deviate on a watched item.
	cleared map[deviationKey]bool
	// informed has the brokers whose metadata agrees with the assignment against which a watched item of a replica was checked.
	informed map[deviationKey]bool
}

var partitionFields = []Field{FieldLeader, FieldReplicas, FieldISR}

// comparison is the state of one call of Compare.
type comparison struct {
	Observation
	result      Result
	listener    string
	wasCompared map[*Copy]bool
}

// copyValue is a copy's value for the item that is being compared.
type copyValue struct {
	*Copy
	value string
	// topic and partition are the copy's topic and partition to which the item belongs, or nil.
	topic     *Topic
	partition *Partition
}

// Compare returns the items on which the copies disagree.
func Compare(o Observation) Result {
	c := &comparison{Observation: o, wasCompared: map[*Copy]bool{}}
	c.chooseListener()
	c.result.Compared = map[Field]int{}
	c.result.Unknown = map[CheckGroup]UnknownChecks{}
	c.result.cleared = map[deviationKey]bool{}
	c.result.informed = map[deviationKey]bool{}
	// sameTopic has, for each topic, the copies whose configs of it can be compared.
	sameTopic := map[string][]*Copy{}
	for name := range keysOfAll(o.Copies, func(held *Copy) map[string]*Topic { return held.Topics }) {
		if o.includes(name) {
			sameTopic[name] = c.compareTopic(name)
		}
	}
	brokers := keysOfAll(o.Copies, func(held *Copy) map[int32]Registration { return held.Brokers })
	for item := range o.watched {
		if item.Field == FieldBroker {
			brokers[item.Number] = true
		}
	}
	for id := range brokers {
		c.compareItem(Item{Field: FieldBroker, Number: id}, o.Copies)
	}
	if o.ComparesReplicas != nil && !o.SkipsLeaders {
		c.compareReplicas()
	}
	c.compareSettings(sameTopic)
	c.clearItemsThatAreGone()
	for _, held := range o.Copies {
		if !c.wasCompared[held] {
			c.result.Uncompared = append(c.result.Uncompared, held.Source)
		}
	}
	slices.SortFunc(c.result.Differences, func(a, b Difference) int { return compareItems(a.Item, b.Item) })
	return c.result
}

func keysOfAll[K comparable, V any](copies []*Copy, entries func(*Copy) map[K]V) map[K]bool {
	keys := map[K]bool{}
	for _, held := range copies {
		for key := range entries(held) {
			keys[key] = true
		}
	}
	return keys
}

// compareTopic compares a topic from the outside in. A copy that lacks the topic, or has another topic under the same
// name, is left out of the details, which would only repeat that difference. It returns the copies that remain.
func (c *comparison) compareTopic(name string) []*Copy {
	reference := c.compareItem(Item{Field: FieldTopic, Topic: name}, c.Copies)
	if reference.Copy == c.Authority && reference.topic == nil {
		return nil
	}
	copies := slices.DeleteFunc(slices.Clone(c.Copies), func(held *Copy) bool { return held.Topics[name] == nil })
	reference = c.compareItem(Item{Field: FieldTopicID, Topic: name}, copies)
	copies = slices.DeleteFunc(copies, func(held *Copy) bool {
		topic := held.Topics[name]
		return topic.hasID() && reference.topic.hasID() && topic.ID != reference.topic.ID
	})
	c.compareItem(Item{Field: FieldPartitionCount, Topic: name}, copies)
	indexes := map[int32]bool{}
	for _, held := range copies {
		for _, p := range held.Topics[name].Partitions {
			indexes[p.Index] = true
		}
	}
	for index := range indexes {
		for _, field := range partitionFields {
			if field != FieldLeader || !c.SkipsLeaders {
				c.compareItem(Item{Field: field, Topic: name, Number: index}, copies)
			}
		}
	}
	return copies
}

// compareItem compares one item among the copies that have a value for it, and returns the reference: the
// value with which the others were compared. It is zero if no copy has a value.
func (c *comparison) compareItem(item Item, copies []*Copy) copyValue {
	views := make([]copyValue, 0, len(copies))
	for _, held := range copies {
		v := copyValue{Copy: held, value: held.valueOf(item, c.listener), topic: held.Topics[item.Topic]}
		if item.Field.isOfPartition() {
			v.partition = v.topic.Partition(item.Number)
		}
		if v.value != "" {
			views = append(views, v)
		}
	}
	if len(views) == 0 {
		return copyValue{}
	}
	views = c.withOwnMetadata(item, views)
	reference := c.chooseReference(item, views)
	if len(views) == 1 {
		return reference
	}
	c.result.Compared[item.Field]++
	d := Difference{Item: item, Reference: reference.Source}
	for _, v := range views {
		c.wasCompared[v.Copy] = true
		switch {
		case !c.agreesWithReference(item, v, reference):
			isCaughtUp := v.Kind == Broker && reference.Kind != ZooKeeper && v.NextOffset > 0 && !v.IsBehind && !item.Field.IsSetting()
			d.deviations = append(d.deviations, deviation{Cell: Cell{v.Source, v.value}, cause: c.findCause(item, v, reference), isCaughtUp: isCaughtUp})
		case v.Copy != reference.Copy:
			c.noteCleared(item, v.Source)
		}
	}
	// A copy that only won a vote may be the wrong one, so it is cleared only if nobody contradicts it.
	if d.deviations == nil || reference.Copy == c.Authority {
		c.noteCleared(item, reference.Source)
	}
	if d.deviations == nil {
		return reference
	}
	for _, v := range views {
		d.Cells = append(d.Cells, Cell{v.Source, v.value})
	}
	d.classifyByWorstDeviation()
	c.result.Differences = append(c.result.Differences, d)
	return reference
}

// chooseReference returns the authority's value. Without an authority it returns the value that is most likely right:
// one from a copy that is not behind, follows its own metadata and has the highest leader epoch, and then the most common one.
func (c *comparison) chooseReference(item Item, views []copyValue) copyValue {
	position := slices.IndexFunc(views, func(v copyValue) bool { return v.Copy == c.Authority || v.Source == brokersMetadata })
	if position >= 0 {
		return views[position]
	}
	if !slices.ContainsFunc(views, func(v copyValue) bool { return v.value != views[0].value }) {
		return views[0]
	}
	compareFreshness := func(a, b copyValue) int {
		return cmp.Or(compareBools(!a.IsBehind, !b.IsBehind), compareBools(a.Unapplied[item] == "", b.Unapplied[item] == ""),
			cmp.Compare(a.leaderEpoch(), b.leaderEpoch()), cmp.Compare(a.znodeVersion(), b.znodeVersion()))
	}
	newest := slices.MaxFunc(views, compareFreshness)
	candidates := slices.DeleteFunc(slices.Clone(views), func(v copyValue) bool { return compareFreshness(v, newest) < 0 })
	votes := map[string]int{}
	for _, v := range candidates {
		votes[v.value]++
	}
	return slices.MaxFunc(candidates, func(a, b copyValue) int {
		byDetail := compareBools(a.value != Exists, b.value != Exists)
		byVotes := cmp.Compare(votes[a.value], votes[b.value])
		// "Exists" agrees with every address of a broker, so as the reference it would hide that two addresses differ.
		if item.Field == FieldBroker {
			return cmp.Or(byDetail, byVotes)
		}
		return cmp.Or(byVotes, byDetail)
	})
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

func (v copyValue) leaderEpoch() int32 {
	if v.partition == nil {
		return Unknown
	}
	return v.partition.LeaderEpoch
}

// agreesWithReference reports whether a value equals the reference, or differs from it only as it may in a healthy cluster.
func (c *comparison) agreesWithReference(item Item, v, reference copyValue) bool {
	switch {
	case v.value == reference.value:
		return true
	case item.Field == FieldLeader:
		return leadersAgree(v, reference)
	case item.Field == FieldTopicConfig, item.Field == FieldBrokerConfig:
		return configsAgree(item, v, reference)
	case item.Field != FieldBroker || v.value == Missing:
		return false
	}
	registration, isRegistered := reference.Brokers[item.Number]
	// Only brokers that use ZooKeeper list fenced brokers, and such brokers have no offset.
	if !isRegistered || (registration.IsFenced && v.NextOffset > 0) {
		return false
	}
	address := registration.address(c.listener)
	return address == v.value || address == Exists || (v.value == Exists && address != Missing)
}

func leadersAgree(a, b copyValue) bool {
	epochsDiffer := a.leaderEpoch() != Unknown && b.leaderEpoch() != Unknown && a.leaderEpoch() != b.leaderEpoch()
	if epochsDiffer {
		return false
	}
	return a.partition.Leader == b.partition.Leader || a.hidesLeader(b.partition.Leader) || b.hidesLeader(a.partition.Leader)
}

// hidesLeader reports whether a broker names no leader because it does not list that leader as alive. If the broker is
// wrong about that, the item for the leader's registration shows it.
func (v copyValue) hidesLeader(leader int32) bool {
	_, isListed := v.Brokers[leader]
	return v.Kind == Broker && v.partition.Leader == NoLeader && leader >= 0 && v.HasAllBrokers && !isListed
}
