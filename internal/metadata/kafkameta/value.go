package kafkameta

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// The values of items that only exist or do not.
const (
	Exists  = "exists"
	Missing = "missing"
)

// noLeaderText is the leader of an offline partition, as users see it.
const noLeaderText = "none"

// These stand for the listener if the brokers' answers match none. The addresses are then ignored, or all are shown.
const (
	noListener   = ""
	allListeners = "*"
)

// valueOf returns a copy's value for an item as users see it, or "" if the copy does not show it. listener is the
// name of the listener whose addresses are compared.
func (c *Copy) valueOf(item Item, listener string) string {
	switch item.Field {
	case FieldBroker:
		registration, isListed := c.Brokers[item.Number]
		switch {
		case isListed:
			return registration.expectedText(listener)
		case c.HasAllBrokers || c.AbsentBrokers[item.Number]:
			return Missing
		}
		return ""
	case FieldCoordinator:
		return c.Settings[item]
	case FieldTopicConfig, FieldBrokerConfig, FieldACL, FieldQuota:
		isOfOtherBroker := c.Replicas != nil && item.Field == FieldBrokerConfig && item.Owner != allBrokers &&
			item != BrokerConfig(strconv.Itoa(int(c.Replicas.Broker)), item.Key)
		if isOfOtherBroker || !c.hasDescribed(Subject{item.Field, item.Topic}) {
			return ""
		}
		value, isSet := c.Settings[item]
		if !isSet {
			return Missing
		}
		return value
	}
	topic, isKnown := c.Topics[item.Topic]
	if !isKnown && !c.HasAllTopics {
		return ""
	}
	return topic.valueOf(item)
}

// valueOf is the part of Copy.valueOf for the items of a topic, which is nil if it is missing.
func (t *Topic) valueOf(item Item) string {
	switch {
	case item.Field == FieldTopic && t == nil:
		return Missing
	case item.Field == FieldTopic:
		return Exists
	case t == nil:
		return ""
	case item.Field == FieldTopicID:
		return t.ID
	case item.Field == FieldPartitionCount && t.PartitionCount == 0:
		return ""
	case item.Field == FieldPartitionCount:
		return strconv.Itoa(t.PartitionCount)
	}
	return t.Partition(item.Number).valueOf(item.Field)
}

func (p *Partition) valueOf(field Field) string {
	switch {
	case p == nil:
		return ""
	case field == FieldReplicas:
		return formatBrokerSet(p.Replicas)
	case field == FieldISR:
		return formatBrokerSet(p.ISR)
	case p.Leader == Unknown:
		return ""
	case p.Leader == NoState:
		return "no znode"
	}
	leader := strconv.Itoa(int(p.Leader))
	if p.Leader < 0 {
		leader = noLeaderText
	}
	if p.LeaderEpoch == Unknown {
		return leader
	}
	return leader + " (epoch " + strconv.Itoa(int(p.LeaderEpoch)) + ")"
}

func formatBrokerSet(brokers []int32) string {
	if brokers == nil {
		return ""
	}
	if len(brokers) == 0 {
		return "empty"
	}
	// This runs twice for each partition of each copy, so small sets stay on the stack.
	sorted := append(make([]int32, 0, 8), brokers...)
	slices.Sort(sorted)
	text := make([]byte, 0, 64)
	for _, id := range sorted {
		text = strconv.AppendInt(append(text, ','), int64(id), 10)
	}
	return string(text[1:])
}

// expectedText returns what a broker that is asked through a listener should say about this registration.
func (r Registration) expectedText(listener string) string {
	if r.IsFenced {
		return Missing
	}
	return r.address(listener)
}

func (r Registration) address(listener string) string {
	address, isFromBroker := r.Addresses[""]
	if isFromBroker {
		return address
	}
	if listener == noListener || len(r.Addresses) == 0 {
		return Exists
	}
	if listener == allListeners {
		return strings.Join(slices.Sorted(maps.Values(r.Addresses)), ",")
	}
	address, hasListener := r.Addresses[listener]
	if !hasListener {
		return Missing
	}
	return address
}
