package forensics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// mismatchSeries is the lines in which one node repeats one mismatch of ids.
type mismatchSeries struct {
	logfact.Mismatch
	node        int32
	first, last *kafkalogs.Fact
	// repaired is the line in which the broker then gave up its old replica without a restart, or nil.
	repaired *kafkalogs.Fact
}

func hasMismatch(f *kafkalogs.Fact) bool { return f.Detail != nil && f.Detail.Mismatch != nil }

// mismatchSeriesIn returns the series in the order of their first lines.
func (a *analysis) mismatchSeriesIn(facts []kafkalogs.Fact) (all []*mismatchSeries) {
	type key struct {
		replica
		logfact.Mismatch
	}
	var writers *lineAuthors
	open := map[key]*mismatchSeries{}
	for i := range facts {
		f := &facts[i]
		if !hasMismatch(f) {
			continue
		}
		if writers == nil {
			writers = new(writersOf(facts))
		}
		node := kafkalogs.Unknown
		if nodes := writers.possibleAuthors(f); len(nodes) == 1 {
			node = nodes[0]
		}
		k := key{replica{node, f.Partition}, *f.Detail.Mismatch}
		series := open[k]
		// A follower may meet the same passing error each time that its topic is created again.
		if series == nil || (k.Kind == logfact.TopicOfLeader && a.nextLineOf(series, takesNewRole, f.Time) != nil) {
			series = &mismatchSeries{Mismatch: k.Mismatch, node: node, first: f}
			open[k] = series
			all = append(all, series)
		}
		series.last = f
	}
	return all
}

func takesNewRole(f *kafkalogs.Fact) bool {
	return namesRole(f) || f.Kind == kafkalogs.Opened || f.Kind == kafkalogs.LogCreated || f.Kind == logfact.Stopped
}

// nextLineOf returns the broker's first line of some sort about the partition of a series, after that series and up to a time.
// It returns nil if there is none.
func (a *analysis) nextLineOf(s *mismatchSeries, isOfSort func(*kafkalogs.Fact) bool, until string) *kafkalogs.Fact {
	t := a.timelines[s.node]
	if t == nil || s.last.Time == "" {
		return nil
	}
	start, _ := slices.BinarySearchFunc(t.facts, s.last.Time, func(f *kafkalogs.Fact, time string) int { return strings.Compare(f.Time, time) })
	for _, f := range t.facts[start:] {
		if f.Time > until {
			break
		}
		if f.Partition == s.last.Partition && isOfSort(f) {
			return f
		}
	}
	return nil
}

// findRepair looks for a line in which a broker takes the controller's topic id, or makes a new replica, before it stops.
func (a *analysis) findRepair(s *mismatchSeries) *kafkalogs.Fact {
	t := a.timelines[s.node]
	if t == nil {
		return nil
	}
	hasNewID := func(f *kafkalogs.Fact) bool {
		return f.Kind == kafkalogs.LogCreated || (f.Kind == kafkalogs.Role && f.TopicID == s.Other)
	}
	return a.nextLineOf(s, hasNewID, firstAfter(t.life.stops, s.last))
}

// idMismatches reports the lines in which a node has another topic id or cluster id than its peer.
func (a *analysis) idMismatches(facts []kafkalogs.Fact) {
	var ofTopics []*mismatchSeries
	for _, s := range a.mismatchSeriesIn(facts) {
		switch s.Kind {
		case logfact.TopicOfController:
			s.repaired = a.findRepair(s)
			a.reportTopicIDOfController(s)
			ofTopics = append(ofTopics, s)
		case logfact.TopicOfLeader:
			a.reportTopicIDOfLeader(s)
		case logfact.ClusterOnDisk, logfact.ClusterOfPeer:
			a.reportClusterID(s)
		}
	}
	a.report.Differences = append(a.report.Differences, topicIDDifferences(ofTopics)...)
}

func (s *mismatchSeries) evidenceLines() []*kafkalogs.Fact {
	return slices.Compact([]*kafkalogs.Fact{s.first, s.last, cmp.Or(s.repaired, s.last)})
}

// reportTopicIDOfController reports a divergence, unless the broker went on to take the new id. No delay explains the
// line: a controller with ZooKeeper creates a topic again only after all replicas of the old one are gone, and a broker
// of KRaft applies the deletion before the creation. The broker refuses the partition until somebody removes its replica.
func (a *analysis) reportTopicIDOfController(s *mismatchSeries) {
	summary := fmt.Sprintf("%s has the topic id %s for %s, and the controller has %s", nodeName(s.node), s.Own, s.first.Partition, s.Other)
	f := newFinding(Conflict, s.first.Partition, summary, s.evidenceLines()...).withDetails(
		". The broker refuses the controller's changes of this partition for as long as the ids differ")
	if s.repaired != nil {
		f = newFinding(Behind, s.first.Partition, summary+" until the broker replaces its replica", s.evidenceLines()...)
	}
	if s.node != kafkalogs.Unknown {
		f.node = nodeName(s.node)
	}
	a.compared(Conflict)
	a.findings = append(a.findings, f)
}

// reportTopicIDOfLeader reports refused fetches. They are normal for a moment while a topic is created or deleted.
func (a *analysis) reportTopicIDOfLeader(s *mismatchSeries) {
	summary := fmt.Sprintf("the leader of %s refused the topic id in the fetches of %s", s.first.Partition, nodeName(s.node))
	lasted, _ := timeBetween(s.first, s.last)
	if lasted < maxOrdinaryRefusal {
		a.findings = append(a.findings, newFinding(Refused, s.first.Partition, summary, s.evidenceLines()...).withDetails(
			". That is normal for a moment while a topic is created or deleted"))
		a.unmatched = summary + ", and these lines do not show whether that lasted"
		return
	}
	a.compared(Differ)
	a.findings = append(a.findings, newFinding(Differ, s.first.Partition, fmt.Sprintf("%s for %v", summary, roundedDuration(lasted)), s.evidenceLines()...).withDetails(
		". The leader has another topic of that name, or has not heard of the topic"))
	a.doubt("the fetcher's lines name no topic id; add state-change.log of both brokers, and the output of `kafka-topics --describe` or `get /brokers/topics/T`")
}

// reportClusterID reports a node that was kept out of a cluster. That is a safeguard if the node was misconfigured, but
// the same lines appear if the cluster has lost its metadata.
func (a *analysis) reportClusterID(s *mismatchSeries) {
	node := "a node"
	if s.node != kafkalogs.Unknown {
		node = fmt.Sprint("node ", s.node)
	}
	var summary string
	switch {
	case s.Kind == logfact.ClusterOnDisk:
		summary = fmt.Sprintf("%s did not start, because it has the cluster id %s on its disk and was given %s", node, s.Own, cmp.Or(s.Other, "another one"))
	case s.Own != "":
		summary = fmt.Sprintf("%s has the cluster id %s, and refused a broker that has %s", node, s.Own, s.Other)
	default:
		summary = node + " was refused by a controller, because their cluster ids differ"
	}
	a.compared(Differ)
	a.findings = append(a.findings, newFinding(Differ, "", summary, s.evidenceLines()...).withDetails(
		". Either the node is configured for the wrong cluster, or ZooKeeper or the controllers lost their data and began a new one. "+
			"Do not delete meta.properties before you know which: in a new cluster, the node's topics are unknown"))
	a.doubt("the lines do not show which cluster id is the right one; compare meta.properties of all nodes, and `get /cluster/id` in ZooKeeper's shell")
}

// topicIDDifferences returns one difference for each id that the controller has given to a topic.
func topicIDDifferences(all []*mismatchSeries) (differences []kafkameta.Difference) {
	type wantedID struct{ topic, id string }
	wantedBy := func(s *mismatchSeries) wantedID { return wantedID{splitPartition(s.first.Partition).Topic, s.Other} }
	for _, group := range groupBy(all, func(i int) wantedID { return wantedBy(all[i]) }) {
		wanted := wantedBy(group[0])
		copyWithID := func(source kafkameta.Source, id string) *kafkameta.Copy {
			return &kafkameta.Copy{Source: source, Topics: map[string]*kafkameta.Topic{wanted.topic: {ID: id}}}
		}
		copies := []*kafkameta.Copy{copyWithID(kafkameta.Source{Kind: kafkameta.Controller, Name: "the controller"}, wanted.id)}
		for _, s := range group {
			broker := kafkameta.Source{Kind: kafkameta.Broker, Name: nodeName(s.node)}
			if !slices.ContainsFunc(copies, func(held *kafkameta.Copy) bool { return held.Source == broker }) {
				copies = append(copies, copyWithID(broker, s.Own))
			}
		}
		// Each line shows both ids at one moment, so here the controller is the authority.
		for _, d := range kafkameta.Compare(kafkameta.Observation{Copies: copies, Authority: copies[0]}).Differences {
			d.Class = kafkameta.Lag
			d.Reason = "the broker later replaced its replica"
			if slices.ContainsFunc(group, func(s *mismatchSeries) bool { return s.repaired == nil }) {
				d.Class = kafkameta.Divergent
				d.Reason = "the broker has received the controller's id, and refuses it"
			}
			differences = append(differences, d)
		}
	}
	return differences
}
