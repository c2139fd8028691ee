package forensics

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file says which copies were compared with each other, so that a pass claims no more than that.

// znodesToBring is the advice on what to save in ZooKeeper's shell.
const znodesToBring = "`get /brokers/topics/T/partitions/N/state` for each partition, `get /brokers/topics/T` and `ls /brokers/ids`"

// insteadOfOneCopy is the advice for somebody who has one piece of saved output, which names no leader.
const insteadOfOneCopy = "This output names no leader, and there is nothing to compare it with. In ZooKeeper's shell, save " + znodesToBring +
	". With KRaft, save all output of `kafka-dump-log --cluster-metadata-decoder`. Check it together with the output of `kcat -L` from each broker"

// ownerName returns who holds a copy. Two answers of one broker say nothing about any other broker.
func (c *metadataCopy) ownerName() string {
	if c.Broker != kafkameta.Unknown {
		return nodeName(c.Broker)
	}
	return c.Name
}

// topicDetail is an item within a topic.
type topicDetail struct {
	field kafkameta.Field
	index int32
}

// detailsOf returns the items of a topic that are worth a pass if they agree. That the topic exists is not. It may be nil.
func detailsOf(name string, topic *kafkameta.Topic) (details []topicDetail) {
	if topic == nil {
		return nil
	}
	if topic.ID != "" && topic.ID != name { // a dump may know a topic only by its id
		details = append(details, topicDetail{field: kafkameta.FieldTopicID})
	}
	for _, p := range topic.Partitions {
		if p.Leader != kafkameta.Unknown {
			details = append(details, topicDetail{kafkameta.FieldLeader, p.Index})
		}
		if p.Replicas != nil {
			details = append(details, topicDetail{kafkameta.FieldReplicas, p.Index})
		}
	}
	return details
}

// copyCoverage says which owners were compared, directly or through others.
type copyCoverage struct {
	// groups has the names of the owners that are connected by shared details.
	groups [][]string
	// sharedItems counts, by field, how often an owner has a detail that an earlier owner has too.
	sharedItems map[kafkameta.Field]int
	// loneTopics are the topics of which no two owners share a detail.
	loneTopics []string
}

func coverageOfCopies(copies []*metadataCopy) copyCoverage {
	coverage := copyCoverage{sharedItems: map[kafkameta.Field]int{}}
	groupOf := map[string]string{} // each owner's group, named after one of its members
	topics := map[string]bool{}
	var owners []string
	for _, c := range copies {
		if owner := c.ownerName(); groupOf[owner] == "" && !c.IsList {
			groupOf[owner] = owner
			owners = append(owners, owner)
		}
		for name := range c.Topics {
			topics[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(topics)) {
		coverage.addTopic(name, copies, groupOf)
	}
	for _, group := range owners {
		members := slices.DeleteFunc(slices.Clone(owners), func(owner string) bool { return groupOf[owner] != group })
		if len(members) > 0 {
			coverage.groups = append(coverage.groups, members)
		}
	}
	return coverage
}

// addTopic counts the shared details of a topic, and merges the groups of their owners.
func (coverage *copyCoverage) addTopic(name string, copies []*metadataCopy, groupOf map[string]string) {
	firstOwner := map[topicDetail]string{}
	isShared := false
	isInSavedOutput := false // logs name every topic that a node ever had, so theirs are not worth a mention
	for _, c := range copies {
		owner := c.ownerName()
		for _, detail := range detailsOf(name, c.Topics[name]) {
			isInSavedOutput = isInSavedOutput || !c.isFromLogs
			first, isKnown := firstOwner[detail]
			if !isKnown {
				firstOwner[detail] = owner
			} else if first != owner {
				isShared = true
				coverage.sharedItems[detail.field]++
				mergeGroups(groupOf, groupOf[owner], groupOf[first])
			}
		}
	}
	if isInSavedOutput && !isShared {
		coverage.loneTopics = append(coverage.loneTopics, name)
	}
}

// mergeGroups moves the members of one group into another.
func mergeGroups[Group comparable](groupOf map[string]Group, from, into Group) {
	if from == into {
		return
	}
	for owner, group := range groupOf {
		if group == from {
			groupOf[owner] = into
		}
	}
}

// describeCoverage counts the comparisons, and says what was compared and what was not.
func (a *analysis) describeCoverage(c *copyComparison) {
	coverage := coverageOfCopies(c.copies)
	shared := slices.Max(append(slices.Collect(maps.Values(coverage.sharedItems)), len(c.Differences)))
	if shared > 0 {
		a.report.Compared[Differ] += shared
		a.noteComparedFields(c)
	}
	switch {
	case len(c.copies) == 1:
		a.report.hasUncomparedCopies = true
		a.reserve("the only copy of the metadata is in %s, so nothing shows that another agrees with it", c.copies[0].File)
	case shared == 0 && slices.ContainsFunc(c.copies, func(held *metadataCopy) bool { return held.IsList }):
		a.unmatched = "the lists of topics agree, but no two copies show the same partition; add the output of `kcat -L` from each broker, or of `kafka-topics --describe`"
	case len(coverage.groups) == 1 && len(coverage.groups[0]) == 1:
		a.unmatched = "the answers are all from " + coverage.groups[0][0] + "; ask the other brokers too, each by its own address"
	case len(coverage.groups) > 1 && shared == 0:
		a.unmatched = "no two copies show the same partition, so nothing could be compared; ask each for the same topics"
		a.reserveUncompared(c, coverage.groups)
	case len(coverage.groups) > 1:
		a.reserveUncompared(c, coverage.groups)
	}
	a.reportRefusedTopics(c)
	a.doubtFilesWithoutAnswers(c)
	a.reserveUnknownBrokers(c)
	a.reserveUnmatchedAddresses(c.copies)
	differing := map[string]bool{}
	for _, d := range c.Differences {
		differing[d.Item.Topic] = true
	}
	lone := slices.DeleteFunc(coverage.loneTopics, func(topic string) bool { return differing[topic] })
	if shared > 0 && len(lone) > 0 {
		a.report.hasUncomparedCopies = true
		a.reserve("only one copy shows the topic %s. The others may lack it, or may have been saved without it", some(lone))
	}
	if shared > 0 && len(c.Differences) == 0 && coverage.sharedItems[kafkameta.FieldLeader] == 0 {
		a.report.hasUncomparedCopies = true
		a.reserve("no two copies show the leader of the same partition, so their leaders were not compared")
	}
	a.listMissingCopies(c)
}

func (a *analysis) noteComparedFields(c *copyComparison) {
	var names, fields []string
	for _, held := range c.copies {
		if !slices.Contains(c.Uncompared, held.Source) {
			names = append(names, held.Name)
		}
	}
	for _, field := range kafkameta.Fields() {
		if c.Compared[field] > 0 {
			fields = append(fields, field.Plural())
		}
	}
	a.note("copies of the metadata: %s. Compared wherever two of them show it: %s", some(names), english.List(fields))
}

// reserveUncompared names the copies that share no partition with the largest group.
func (a *analysis) reserveUncompared(c *copyComparison, groups [][]string) {
	largest := slices.MaxFunc(groups, func(x, y []string) int { return len(x) - len(y) })
	isCoveredByDifference := map[string]bool{}
	for i := range c.Differences {
		for _, held := range c.copiesWithItem(&c.Differences[i]) {
			isCoveredByDifference[held.ownerName()] = true
		}
	}
	others := slices.DeleteFunc(slices.Concat(groups...), func(owner string) bool {
		return slices.Contains(largest, owner) || isCoveredByDifference[owner]
	})
	if len(others) > 0 {
		a.report.hasUncomparedCopies = true
		a.reserve("no partition was compared between %s and %s, so nothing shows that they agree", some(others), some(largest))
	}
}

// reserveUnknownBrokers warns that kafka-topics may get its answer from any broker, and not from the host that it was given.
func (a *analysis) reserveUnknownBrokers(c *copyComparison) {
	const anyBroker = "`kafka-topics` asks any broker, not only the one whose address it was given. "
	isFromAnyBroker := func(held *metadataCopy) bool { return held.IsFromAnyBroker }
	for i := range c.Differences {
		if slices.ContainsFunc(c.Differences[i].Differing, func(s kafkameta.Source) bool { return isFromAnyBroker(c.bySource[s]) }) {
			a.reserve(anyBroker + "Find the broker that differs with `kcat -L`, which names the broker that answered")
			return
		}
	}
	answers := xslices.Count(c.copies, isFromAnyBroker)
	if answers > 1 && len(c.Differences) == 0 {
		a.report.hasUncomparedCopies = true
		a.reserve(anyBroker + "So one broker may have given all of its answers. `kcat -L` names the broker that answered")
	}
}

// reportRefusedTopics adds a doubt for each error that came in place of a topic.
func (a *analysis) reportRefusedTopics(c *copyComparison) {
	for _, held := range c.copies {
		for _, name := range slices.Sorted(maps.Keys(held.RefusedTopics)) {
			a.doubt("%s answered %q for the topic %s, so that was not compared; ask again when the error is gone", held.Name, held.RefusedTopics[name], name)
		}
	}
}

// listMissingCopies says which output would let more be compared.
func (a *analysis) listMissingCopies(c *copyComparison) {
	hasAnswer := false
	hasStore := false
	inZooKeeper := map[kafkameta.Field]bool{}
	for _, held := range c.copies {
		hasAnswer = hasAnswer || (held.Kind == kafkameta.Broker && !held.isFromLogs)
		hasStore = hasStore || held.dump != nil || held.Kind == kafkameta.ZooKeeper
		if held.Kind != kafkameta.ZooKeeper {
			continue
		}
		inZooKeeper[kafkameta.FieldTopic] = true
		for name, topic := range held.Topics {
			for _, detail := range detailsOf(name, topic) {
				inZooKeeper[detail.field] = true
			}
		}
	}
	var missing []string
	if !hasStore {
		missing = append(missing, "ZooKeeper or the metadata log, so all brokers may agree and be wrong; add "+znodesToBring+
			" from ZooKeeper's shell, or the output of `kafka-dump-log --cluster-metadata-decoder`")
	}
	if !hasAnswer {
		missing = append(missing, "what the brokers tell clients; add the output of `kcat -L` from each")
	}
	if inZooKeeper[kafkameta.FieldTopic] && !inZooKeeper[kafkameta.FieldLeader] {
		missing = append(missing, "the leaders and ISRs in ZooKeeper; add `get /brokers/topics/T/partitions/N/state`")
	}
	if inZooKeeper[kafkameta.FieldTopic] && !inZooKeeper[kafkameta.FieldReplicas] {
		missing = append(missing, "the topic ids and replicas in ZooKeeper; add `get /brokers/topics/T`")
	}
	if c.hasComparedControllers {
		missing = append(missing, "the copies' configs, ACLs and quotas")
	} else {
		missing = append(missing, "the copies' configs, ACLs and quotas, and which controller they name")
	}
	for _, text := range missing {
		if !slices.Contains(a.report.NotChecked, text) {
			a.notChecked("%s", text)
		}
	}
}
