package lexicon

import (
	"slices"
	"strings"
)

// ConsumerGroupNames are the folded names of fields that have the group of a consumer, the likeliest first.
var ConsumerGroupNames = strings.Fields("group groupid groupname consumergroup consumergroupid consumergroupname cg subscription subscriptionid subscriptionname")

// NamesConsumerGroup reports whether a field has one of these names. It may be inside an object, as in consumer.group
// or kafka.group_id.
func NamesConsumerGroup(name string) bool {
	lastPart := name[strings.LastIndexByte(name, '.')+1:]
	return slices.Contains(ConsumerGroupNames, Fold(name)) || slices.Contains(ConsumerGroupNames, Fold(lastPart))
}
