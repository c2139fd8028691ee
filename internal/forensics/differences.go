package forensics

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// copyComparison is the comparison of the copies of one cluster's metadata.
type copyComparison struct {
	copies []*metadataCopy
	// bySource also has the states that logs had at the offsets of snapshots.
	bySource map[kafkameta.Source]*metadataCopy
	dumps    *dumpSet
	kafkameta.Result
	// caughtUp has the differences that later readings have ended, and advice says how to decide each undecided one.
	caughtUp []caughtUp
	advice   map[kafkameta.Item]string
	// lastingLags has the items on which a copy was still behind after MaxLag, in the last round of saved output.
	lastingLags map[kafkameta.Item]bool
	// hasElectionInZooKeeper and hasElectionInQuorum say how the logs show controllers to be elected.
	hasElectionInZooKeeper, hasElectionInQuorum bool
	// hasComparedControllers is the result of compareNamedControllers.
	hasComparedControllers bool
}

// compareMetadata compares the saved output of tools, and the newest states in the logs with it. It returns nil if
// there is no such output.
func (a *analysis) compareMetadata(facts []kafkalogs.Fact, saved []*logfact.SavedCopy, dumps *dumpSet) *copyComparison {
	c := &copyComparison{copies: dumps.finalStates(), dumps: dumps, bySource: map[kafkameta.Source]*metadataCopy{}, advice: map[kafkameta.Item]string{}}
	c.lastingLags = map[kafkameta.Item]bool{}
	for _, s := range saved {
		c.copies = append(c.copies, copyOfSaved(s, a.transcripts[s.File]))
	}
	if c.copies == nil {
		return nil
	}
	if logs := a.copyOfLogs(facts, dumps.deletedIDs); logs != nil {
		c.copies = append(c.copies, logs)
	}
	slices.SortStableFunc(c.copies, func(x, y *metadataCopy) int { return int(x.Kind) - int(y.Kind) })
	for i := range facts {
		isElection := facts[i].Kind == kafkalogs.Elected
		c.hasElectionInZooKeeper = c.hasElectionInZooKeeper || (isElection && !facts[i].OfQuorum)
		c.hasElectionInQuorum = c.hasElectionInQuorum || (isElection && facts[i].OfQuorum)
	}
	nameCopies(c.copies)
	dropAssumedTopics(c.copies)
	assignListeners(c.copies)
	for _, held := range c.copies {
		c.bySource[held.Source] = held
		held.series = held.seriesKey()
	}
	c.Result = compareCopies(c.copies)
	hasConflict := a.partitionsWith(Conflict)
	for i := range c.Differences {
		c.reclassifyDifference(&c.Differences[i], hasConflict)
	}
	c.compareAtSameOffsets()
	c.applyRounds(a.unread == nil, hasConflict)
	return c
}

// compareCopies passes some copies to kafkameta. Saved files have no known order, so none of them is the authority.
func compareCopies(copies []*metadataCopy) kafkameta.Result {
	isDeleting := map[string]bool{}
	var all []*kafkameta.Copy
	for _, c := range copies {
		for _, topic := range c.DeletingTopics {
			isDeleting[topic] = true
		}
		all = append(all, &c.Copy)
	}
	result := kafkameta.Compare(kafkameta.Observation{Copies: all, Includes: func(topic string) bool { return !isDeleting[topic] }})
	if len(answersByListener(copies)) > 1 {
		result.Differences = slices.DeleteFunc(result.Differences, func(d kafkameta.Difference) bool { return d.Item.Field == kafkameta.FieldBroker })
		result.Differences = append(result.Differences, brokerDifferences(copies)...)
	}
	return result
}

// partitionsWith returns the partitions that have a finding of a kind.
func (a *analysis) partitionsWith(k Kind) map[string]bool {
	partitions := map[string]bool{}
	for i := range a.findings {
		if f := &a.findings[i]; f.Kind == k && f.Partition != "" {
			partitions[a.plainName(f.Partition)] = true
		}
	}
	return partitions
}

// partitionOf returns the partition of an item, or its topic if it is about a whole topic.
func partitionOf(item kafkameta.Item) string {
	if isOfPartition(item) {
		return fmt.Sprintf("%s-%d", item.Topic, item.Number)
	}
	return item.Topic
}

// copiesWithItem returns the copies that have a value for the item of a difference.
func (c *copyComparison) copiesWithItem(d *kafkameta.Difference) []*metadataCopy {
	return xslices.ConvertAll(d.Cells, func(cell kafkameta.Cell) *metadataCopy { return c.bySource[cell.Source] })
}

// reclassifyDifference corrects the class of a difference with what only saved files show, or fail to show.
func (c *copyComparison) reclassifyDifference(d *kafkameta.Difference, hasConflict map[string]bool) {
	holders := c.copiesWithItem(d)
	hasFinding := hasConflict[partitionOf(d.Item)]
	isUncertain := func(held *metadataCopy) bool { return held.hasGaps || held.isFromLogs }
	switch {
	case c.splitsConflictingDumps(d):
		d.Class = kafkameta.Divergent
		d.Reason = "one offset of the metadata log has two records"
	case hasFinding && d.Item.Field == kafkameta.FieldLeader && hasTwoLeadersInEpoch(holders, d.Item):
		d.Class = kafkameta.Divergent
		d.Reason = "one leader epoch has two leaders"
	case d.Class == kafkameta.Divergent && slices.ContainsFunc(holders, isUncertain):
		d.Class = kafkameta.Undecided
		d.Reason = "one leader epoch seems to have two leaders, but lines or records are missing"
	case d.Class == kafkameta.Undecided && slices.ContainsFunc(holders, isEdited):
		d.Reason = "the znode was set by hand without a new leader epoch, and brokers ignore such a change"
	}
}

// splitsConflictingDumps reports whether two dumps with conflicting records have different values.
func (c *copyComparison) splitsConflictingDumps(d *kafkameta.Difference) bool {
	values := map[string]bool{}
	for _, cell := range d.Cells {
		if c.dumps.isInConflict[c.bySource[cell.Source].dump] {
			values[cell.Value] = true
		}
	}
	return len(values) > 1
}

// hasTwoLeadersInEpoch is the test that kafkameta makes only if both copies have the topic's id.
func hasTwoLeadersInEpoch(holders []*metadataCopy, item kafkameta.Item) bool {
	leaders := map[int32]int32{}
	for _, held := range holders {
		p := held.Topics[item.Topic].Partition(item.Number)
		if p.LeaderEpoch == kafkameta.Unknown || p.Leader < 0 {
			continue
		}
		if other, found := leaders[p.LeaderEpoch]; found && other != p.Leader {
			return true
		}
		leaders[p.LeaderEpoch] = p.Leader
	}
	return false
}

// compareAtSameOffsets adds the differences between a snapshot and another dump at the same offset.
func (c *copyComparison) compareAtSameOffsets() {
	var proven []kafkameta.Difference
	isProven := map[kafkameta.Item]bool{}
	for _, pair := range c.dumps.sameOffsetPairs(c.copies) {
		c.bySource[pair[1].Source] = pair[1]
		for _, d := range compareCopies(pair).Differences {
			if isProven[d.Item] {
				continue
			}
			d.Class = kafkameta.Divergent
			d.Reason = "both copies stand for the same offset of the metadata log"
			isProven[d.Item] = true
			proven = append(proven, d)
		}
	}
	c.Differences = slices.DeleteFunc(c.Differences, func(d kafkameta.Difference) bool { return isProven[d.Item] })
	c.Differences = append(c.Differences, proven...)
}

// unreceivedChange returns a sentence if ZooKeeper or the metadata log has a leader epoch that is in no node's log, or else "".
func (c *copyComparison) unreceivedChange(d *kafkameta.Difference) string {
	logsDiffer := slices.ContainsFunc(d.Differing, func(s kafkameta.Source) bool { return c.bySource[s].isFromLogs })
	if d.Class != kafkameta.Lag || d.Item.Field != kafkameta.FieldLeader || !logsDiffer {
		return ""
	}
	p := c.bySource[d.Reference].Topics[d.Item.Topic].Partition(d.Item.Number)
	return fmt.Sprintf("%s has leader epoch %d of %s (%s), and by these logs that change reached no broker",
		d.Reference.Name, p.LeaderEpoch, partitionOf(d.Item), leader(&kafkalogs.Fact{State: kafkalogs.State{Leader: p.Leader}}))
}

// unreceivedChanges returns the sentences of unreceivedChange, by partition. The comparison may be nil.
func (c *copyComparison) unreceivedChanges() map[string]string {
	if c == nil {
		return nil
	}
	sentences := map[string]string{}
	for i := range c.Differences {
		if sentence := c.unreceivedChange(&c.Differences[i]); sentence != "" {
			sentences[partitionOf(c.Differences[i].Item)] = sentence
		}
	}
	return sentences
}

var kindsOfClasses = map[kafkameta.Class]Kind{kafkameta.Divergent: Conflict, kafkameta.Undecided: Differ, kafkameta.Lag: Behind}

// reportDifferences adds the differences to the report, and one finding of each kind for each partition, topic or broker.
// The checks of epochs and offsets may have made that finding already.
func (a *analysis) reportDifferences(c *copyComparison) {
	if c == nil {
		return
	}
	type findingKey struct {
		kind    Kind
		subject logfact.Subject
	}
	isReported := map[findingKey]bool{}
	hasFinding := map[Kind]map[string]bool{Conflict: a.partitionsWith(Conflict), Behind: a.partitionsWith(Behind)}
	for i := range c.Differences {
		d := &c.Differences[i]
		key := findingKey{kindsOfClasses[d.Class], subjectOf(d.Item)}
		if isReported[key] || hasFinding[key.kind][partitionOf(d.Item)] || c.splitsConflictingDumps(d) {
			continue
		}
		isReported[key] = true
		a.findings = append(a.findings, c.findingOf(key.kind, d))
		switch {
		case key.kind != Differ:
		case hasFinding[Conflict][partitionOf(d.Item)] || isReported[findingKey{Conflict, key.subject}]: // more rounds would add nothing
			a.doubt("the copies also differ on the %s", d.Item)
		default:
			a.doubt("%s", c.adviceOn(d))
		}
	}
	if len(c.unreceivedChanges()) > 0 {
		a.reserve("the logs may end before the newest change. To see whether the brokers still lack it, add the output of `kcat -L` from each")
	}
	a.markLastingLags(c)
	a.reportCaughtUp(c)
	a.report.Differences = append(a.report.Differences, c.Differences...)
	c.hasComparedControllers = a.compareNamedControllers(c)
	a.describeCoverage(c)
}

// markLastingLags sets the concern of the findings about copies that may never have caught up.
func (a *analysis) markLastingLags(c *copyComparison) {
	isSuspected := map[string]bool{} // by partition
	for i := range c.Differences {
		if d := &c.Differences[i]; c.lastingLags[d.Item] || c.mayHaveReachedNoBroker(d) {
			isSuspected[partitionOf(d.Item)] = true
		}
	}
	for i := range a.findings {
		if f := &a.findings[i]; f.Kind == Behind && isSuspected[a.plainName(f.Partition)] {
			f.Concern = SuspectedLastingLag
		}
	}
}

// mayHaveReachedNoBroker reports whether a new leader is in no node's log, and in no broker's saved answer either. A change
// that leaves no leader does not count, because no broker is left to log it when the last replica stops.
func (c *copyComparison) mayHaveReachedNoBroker(d *kafkameta.Difference) bool {
	if c.unreceivedChange(d) == "" {
		return false
	}
	leaderIn := func(held *metadataCopy) int32 { return held.Topics[d.Item.Topic].Partition(d.Item.Number).Leader }
	newLeader := leaderIn(c.bySource[d.Reference])
	confirms := func(held *metadataCopy) bool {
		isAnswerOfBroker := held.Kind == kafkameta.Broker && !held.isFromLogs
		return isAnswerOfBroker && leaderIn(held) == newLeader
	}
	return newLeader >= 0 && !slices.ContainsFunc(c.copiesWithItem(d), confirms)
}

// adviceOn says what to collect to decide about a difference.
func (c *copyComparison) adviceOn(d *kafkameta.Difference) string {
	if slices.ContainsFunc(c.copiesWithItem(d), isEdited) {
		return "brokers may not have taken the state that was set by hand. Save the output of `kcat -L` from each, and the znode again"
	}
	return c.advice[d.Item]
}

func isEdited(c *metadataCopy) bool { return c.IsEdited }

func (c *copyComparison) findingOf(k Kind, d *kafkameta.Difference) Finding {
	f := newFinding(k, partitionOf(d.Item), d.Sentence()).withDetails("; %s", d.Reason)
	if k == Behind {
		f.Summary = cmp.Or(c.unreceivedChange(d), fmt.Sprintf("%s is behind %s (%s)", d.Differing[0].Name, d.Reference.Name, d.Item))
	}
	if d.For > 0 {
		f.Summary = fmt.Sprintf("for %s, %s", d.For, f.Summary)
	}
	f.Lines = []Quote{}
	isQuoted := map[string]bool{}
	for _, cell := range d.Cells {
		q, found := c.bySource[cell.Source].quoteOf(d.Item)
		if found && !isQuoted[cell.Value] {
			isQuoted[cell.Value] = true
			f.Lines = append(f.Lines, q)
		}
	}
	return f
}
