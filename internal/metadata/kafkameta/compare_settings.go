package kafkameta

import (
	"cmp"
	"maps"
	"slices"
)

// compareSettings compares configs, ACLs, quotas and coordinators. sameTopic has, for each topic that was compared, the copies
// that have this very topic.
func (c *comparison) compareSettings(sameTopic map[string][]*Copy) {
	wellInformed := c.findWellInformedBrokers()
	copiesFor := func(subject Subject) []*Copy {
		switch subject.Field {
		case FieldTopicConfig:
			return sameTopic[subject.Topic]
		case FieldCoordinator:
			return wellInformed[subject.Topic]
		default:
			return c.Copies
		}
	}
	items := keysOfAll(c.Copies, func(held *Copy) map[Item]string { return held.Settings })
	maps.Copy(items, c.watched)
	for item := range items {
		if item.Field.IsSetting() {
			c.compareItem(item, copiesFor(Subject{item.Field, item.Topic}))
		}
	}
	if c.OwesSetting == nil {
		return
	}
	subjects := []Subject{{Field: FieldBrokerConfig}, {Field: FieldACL}, {Field: FieldQuota}}
	for topic := range sameTopic {
		subjects = append(subjects, Subject{FieldTopicConfig, topic})
	}
	for topic := range wellInformed {
		subjects = append(subjects, Subject{FieldCoordinator, topic})
	}
	for _, subject := range subjects {
		if c.OwesSetting(subject) && len(copiesFor(subject)) > 0 {
			c.accountForSetting(subject, copiesFor(subject))
		}
	}
}

// accountForSetting records which copies have not described a subject. A subject without any item, such as the ACLs of a
// cluster that has none, still counts as compared.
func (c *comparison) accountForSetting(subject Subject, candidates []*Copy) {
	item := Item{Field: subject.Field, Topic: subject.Topic}
	described := 0
	for _, held := range c.Copies {
		switch {
		case subject.Field == FieldCoordinator && held.Kind != Broker:
		case !slices.Contains(candidates, held):
			c.noteUnknown(held, item, postponed)
		case held.hasDescribed(subject):
			described++
		default:
			c.noteUnanswered(held, item)
		}
	}
	if described > 1 {
		c.result.Compared[subject.Field]++
	}
}

// findWellInformedBrokers returns, for the topic of each CoordinatorKind, the brokers that have the topic and do not deviate on
// it. A broker that names old leaders of that topic names old coordinators too, which is only a consequence.
func (c *comparison) findWellInformedBrokers() map[string][]*Copy {
	brokers := map[string][]*Copy{}
	for _, kind := range CoordinatorKinds() {
		misinformed := map[Source]bool{}
		for _, d := range c.result.Differences {
			for _, v := range d.deviations {
				misinformed[v.Source] = misinformed[v.Source] || (d.Item.Topic == kind.Topic && d.Item.Field != FieldISR)
			}
		}
		for _, held := range c.Copies {
			if held.Kind == Broker && held.Topics[kind.Topic] != nil && !misinformed[held.Source] {
				brokers[kind.Topic] = append(brokers[kind.Topic], held)
			}
		}
	}
	return brokers
}

// withOwnMetadata adds a reference for a broker's config that the authority does not show: the value that the brokers were told.
// So a config is checked even if all brokers have failed to apply it, or if only one broker has it.
func (c *comparison) withOwnMetadata(item Item, views []copyValue) []copyValue {
	if item.Field != FieldBrokerConfig || views[0].Kind != Broker {
		return views
	}
	told := ""
	if item.Owner != allBrokers {
		told = views[0].value
	}
	for _, v := range views {
		told = cmp.Or(v.Unapplied[item], told)
	}
	if told == "" {
		return views
	}
	return slices.Insert(views, 0, copyValue{Copy: &Copy{Source: brokersMetadata}, value: told})
}

// configsAgree reports whether two different texts stand for the same config.
func configsAgree(item Item, a, b copyValue) bool {
	// After an upgrade, the log keeps the topic configs that Kafka has removed, and brokers ignore them.
	isUndefined := func(v copyValue) bool {
		return item.Field == FieldTopicConfig && v.Kind == Broker && v.value == Missing && !v.TopicConfigKeys[item.Key]
	}
	if a.value == Missing || b.value == Missing {
		return isUndefined(a) || isUndefined(b)
	}
	return a.value == HiddenValue || b.value == HiddenValue || NormalizeConfig(a.value) == NormalizeConfig(b.value)
}
