package kafkameta

import "slices"

// A comparison owes one check for each copy and item. Each check begins as unknown, and only an answer makes it agree or
// differ. This file keeps the account of the checks that stay unknown. Those that agree are only counted.

// Subject is a field within one topic, or within the whole cluster if Topic is empty.
type Subject struct {
	Field Field
	Topic string
}

// Reason says why checks are unknown.
type Reason struct {
	// Text completes "were not checked, because".
	Text   string
	Weight Weight
	// IsTemporary means that the same request may get an answer in a moment.
	IsTemporary bool
	// WasNotAsked means that the request was not sent, so the node is not known to refuse it.
	WasNotAsked bool
}

// Weight is what an unknown check does to a result. With any weight, a pass does not claim the check's field.
type Weight uint8

// The weights, the heaviest first.
const (
	LeavesUndecided Weight = iota
	NeedsNote
	// NeedsNoMention is for a check that only follows from another finding, or that does not apply to this cluster.
	NeedsNoMention
)

// postponed is the reason of a check that has no meaning while something else is wrong. For example, a broker that does
// not know its assignment cannot be expected to follow it.
var postponed = Reason{Weight: NeedsNoMention}

// CheckGroup identifies the checks of one copy on one subject.
type CheckGroup struct {
	Source Source
	Subject
}

// UnknownChecks are the checks of a group that have stayed unknown, with the heaviest of their reasons.
type UnknownChecks struct {
	Reason Reason
	// Partitions has the index of each check's partition. It is empty unless the subject has a topic and one of the ReplicaFields.
	Partitions []int32
}

// checkState is the outcome of one check.
type checkState uint8

const (
	checkUnknown checkState = iota
	checkPostponed
	// checkNotOwed means that the item does not apply to the copy, such as the ISR of a partition of which it has no replica.
	checkNotOwed
	checkAgrees
	checkDiffers
)

// noteUnanswered records an unknown check, with the reason that the copy gives.
func (c *comparison) noteUnanswered(held *Copy, item Item) {
	reason, isExplained := held.Reasons[Subject{item.Field, item.Topic}]
	if !isExplained {
		reason, isExplained = held.Reasons[Subject{Field: item.Field}]
		if isExplained && !reason.IsTemporary {
			item.Topic = "" // nobody will ask again about these topics, so one entry can stand for them all
		}
	}
	if !isExplained {
		reason = Reason{Text: "the response left them out", IsTemporary: true}
	}
	// Plugins and managed services fail requests for settings in ways of their own, which must not stop a healthy cluster.
	if item.Field.IsSetting() && !reason.WasNotAsked {
		reason.Weight = max(reason.Weight, NeedsNote)
	}
	c.noteUnknown(held, item, reason)
}

func (c *comparison) noteUnknown(held *Copy, item Item, reason Reason) {
	group := CheckGroup{held.Source, Subject{item.Field, item.Topic}}
	unknown, isListed := c.result.Unknown[group]
	if !isListed || reason.Weight < unknown.Reason.Weight {
		unknown.Reason = reason
	}
	if item.Topic != "" && item.Field.isOfReplica() {
		unknown.Partitions = append(unknown.Partitions, item.Number)
	}
	c.result.Unknown[group] = unknown
}

// noteCleared records that a copy was seen not to deviate on an item, if a Tracker wants to know that.
func (c *comparison) noteCleared(item Item, source Source) {
	if c.watched[item] {
		c.result.cleared[deviationKey{item, source}] = true
	}
}

// clearItemsThatAreGone clears the watched items of topics and partitions that no copy has any more.
func (c *comparison) clearItemsThatAreGone() {
	for item := range c.watched {
		if item.Topic == "" || c.HiddenTopics[item.Topic] {
			continue
		}
		isLeftOut := item.Field != FieldCoordinator && !c.includes(item.Topic)
		// A broker may keep a replica of a topic that is gone, so compareReplicas decides about those items.
		isGone := !item.Field.isOfReplica() && !slices.ContainsFunc(c.Copies, func(held *Copy) bool { return held.mayHave(item) })
		if !isLeftOut && !isGone {
			continue
		}
		for _, held := range c.Copies {
			c.noteCleared(item, held.Source)
		}
	}
}

// mayHave reports whether a copy is not known to lack the topic or the partition of an item.
func (c *Copy) mayHave(item Item) bool {
	topic, isKnown := c.Topics[item.Topic]
	if topic == nil {
		return !isKnown && !c.HasAllTopics
	}
	return !item.Field.isOfPartition() || topic.Partition(item.Number) != nil
}
