package forensics

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// splitPartition returns the topic and the index in a name such as "orders-0".
func splitPartition(name string) logfact.Subject {
	dash := strings.LastIndexByte(name, '-')
	index, err := strconv.ParseInt(name[dash+1:], 10, 32)
	if dash < 0 || err != nil {
		return logfact.TopicSubject(name)
	}
	return logfact.Subject{Topic: name[:dash], Number: int32(index)}
}

// logsState reports whether a fact is a node's own line about the state of a partition.
func logsState(f *kafkalogs.Fact) bool {
	switch f.Kind {
	case kafkalogs.Decided:
		return f.Detail == nil && f.Controller != kafkalogs.Unknown
	case kafkalogs.SentRole, kafkalogs.SentCache, kafkalogs.Received, kafkalogs.Cached, kafkalogs.Role, kafkalogs.Replayed:
		return true
	}
	return false
}

func isOfController(f *kafkalogs.Fact) bool {
	return f.Kind == kafkalogs.Decided || f.Kind == kafkalogs.SentRole || f.Kind == kafkalogs.SentCache || f.Kind == kafkalogs.Replayed
}

// loggedStates has the states of partitions that the nodes logged.
type loggedStates struct {
	// lines are all lines with a state, and subjects has the partition of each.
	lines    []*kafkalogs.Fact
	subjects map[*kafkalogs.Fact]logfact.Subject
	// idLines has the first line of each topic's newest id.
	idLines map[string]*kafkalogs.Fact
}

func (a *analysis) loggedStatesIn(facts []kafkalogs.Fact) loggedStates {
	s := loggedStates{subjects: map[*kafkalogs.Fact]logfact.Subject{}, idLines: map[string]*kafkalogs.Fact{}}
	maybeDiscarded := maybeDiscardedRecords(facts)
	isKnownID := map[string]bool{}
	for i := range facts {
		f := &facts[i]
		if !logsState(f) || maybeDiscarded[f] || a.anew[f.Partition] {
			continue
		}
		subject := splitPartition(a.plainName(f.Partition))
		s.lines = append(s.lines, f)
		s.subjects[f] = subject
		newest := s.idLines[subject.Topic]
		if f.TopicID != "" && !isKnownID[f.TopicID] && (newest == nil || f.Time >= newest.Time) {
			s.idLines[subject.Topic] = f
		}
		isKnownID[f.TopicID] = true
	}
	return s
}

// plainName returns the name of a partition without the topic id that byTopicID may have added.
func (a *analysis) plainName(partition string) string {
	return cmp.Or(a.plainNames[partition], partition)
}

// newestByPartition returns the line with the highest leader epoch of each partition. It prefers a line that names the leader.
func (s loggedStates) newestByPartition() map[logfact.Subject]*kafkalogs.Fact {
	newest := map[logfact.Subject]*kafkalogs.Fact{}
	for _, f := range s.lines {
		subject := s.subjects[f]
		isOfEarlierTopic := f.TopicID != "" && f.TopicID != s.idLines[subject.Topic].TopicID
		// By default, a controller of KRaft logs the creation of a partition and none of its ordinary changes.
		isOnlyCreation := f.Kind == kafkalogs.Replayed && f.State.LeaderEpoch == 0
		if isOfEarlierTopic || isOnlyCreation {
			continue
		}
		old := newest[subject]
		if old == nil || f.State.LeaderEpoch > old.State.LeaderEpoch ||
			(f.State.LeaderEpoch == old.State.LeaderEpoch && old.State.Leader < 0 && f.State.Leader > old.State.Leader) {
			newest[subject] = f
		}
	}
	return newest
}

// copyOfLogs returns the newest leaders and topic ids in the nodes' logs as one copy, or nil if there are none. It has no
// ISRs, because the logs leave out most changes of them. deletedIDs are the topics that are known to be gone.
func (a *analysis) copyOfLogs(facts []kafkalogs.Fact, deletedIDs map[string]bool) *metadataCopy {
	states := a.loggedStatesIn(facts)
	if states.lines == nil {
		return nil
	}
	c := &metadataCopy{SavedCopy: *logfact.NewSavedCopy(0, "", 0), isFromLogs: true, quotes: map[logfact.Subject]Quote{}}
	c.Source = sourceOfLogs(states.lines)
	newest := states.newestByPartition()
	for _, f := range states.lines {
		subject := states.subjects[f]
		if newest[subject] != f {
			continue
		}
		p := kafkameta.NewPartition(subject.Number)
		p.Leader = f.State.Leader
		p.LeaderEpoch = f.State.LeaderEpoch
		c.PutPartition(subject.Topic, p)
		c.quotes[subject] = quote(f)
		c.quotes[logfact.TopicSubject(subject.Topic)] = quote(f)
	}
	c.SortPartitions()
	for name, f := range states.idLines {
		c.AddTopic(name).ID = f.TopicID
		c.quotes[logfact.TopicSubject(name)] = quote(f)
	}
	for name, topic := range c.Topics {
		c.AssumedTopics[name] = true
		if deletedIDs[topic.ID] {
			delete(c.Topics, name)
		}
	}
	// Logs may not show that a topic was deleted. Only a controller with ZooKeeper always logs that it takes the leaders away first.
	for _, f := range states.lines {
		last := newest[states.subjects[f]]
		if f.Kind == kafkalogs.Decided && last != nil && f.State.LeaderEpoch == last.State.LeaderEpoch && last.State.Leader >= 0 {
			delete(c.AssumedTopics, states.subjects[f].Topic)
		}
	}
	return c
}

// sourceOfLogs names the writers of some lines. The kind decides which explanation is given.
func sourceOfLogs(lines []*kafkalogs.Fact) kafkameta.Source {
	first := lines[0]
	source := kafkameta.Source{Kind: kafkameta.Controller, Name: fmt.Sprintf("controller %s's log", id(first.Node))}
	if first.Kind == kafkalogs.Replayed {
		source.Kind = kafkameta.MetadataLog
	}
	for _, f := range lines {
		if !isOfController(f) {
			return kafkameta.Source{Kind: kafkameta.Broker, Name: "the nodes' logs"}
		}
		if f.Node != first.Node || f.Node == kafkalogs.Unknown {
			source.Name = "the controllers' logs"
		}
	}
	return source
}
