package kafkameta

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// The values of items that only exist or do not.
const (
	Exists  = "exists"
	Missing = "missing"
)

// valueOf returns a copy's value for an item as users see it, or "" if the copy does not show it. listener is the
// name of the listener whose addresses are compared.
func (c *Copy) valueOf(item Item, listener string) string {
	switch item.Field {
	case FieldBroker:
		if c.Brokers == nil {
			return ""
		}
		registration, isListed := c.Brokers[item.Number]
		if !isListed {
			return Missing
		}
		return registration.text(listener)
	case FieldTopicConfig, FieldBrokerConfig, FieldACL, FieldQuota:
		if !slices.Contains(c.SettingFields, item.Field) {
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
		leader = "none"
	}
	if p.LeaderEpoch == Unknown {
		return leader
	}
	return fmt.Sprintf("%s (epoch %d)", leader, p.LeaderEpoch)
}

func formatBrokerSet(brokers []int32) string {
	if brokers == nil {
		return ""
	}
	if len(brokers) == 0 {
		return "empty"
	}
	var ids []string
	for _, id := range slices.Sorted(slices.Values(brokers)) {
		ids = append(ids, strconv.Itoa(int(id)))
	}
	return strings.Join(ids, ",")
}

// text returns what a broker that is asked through a listener should say about this registration.
func (r Registration) text(listener string) string {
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
	if listener == "" || len(r.Addresses) == 0 {
		return Exists
	}
	address, hasListener := r.Addresses[listener]
	if !hasListener {
		return Missing
	}
	return address
}
