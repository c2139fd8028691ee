package forensics

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// truncation is what a broker dropped from one log while it had one role. That may take several steps.
type truncation struct {
	broker int32
	// role has the end of the log before, and watermark the high watermark. Either may be nil.
	role, watermark *kafkalogs.Fact
	// lowest is the step that went furthest back.
	lowest *kafkalogs.Fact
	// restarted is set if the role is the first since the broker started, and hadRole if the lines have an earlier one.
	restarted, hadRole bool
	steps              []*kafkalogs.Fact
	// takenBack is set if the line after its only step says that nothing was dropped.
	takenBack bool
	// resetFrom is the end of the log before, if a step has it.
	resetFrom int64
}

const afterRestart = "It had restarted, and the new leader had not copied them"

func formatRecordCount(n int64) string { return english.Count(int(n), "record") }

// findTruncations returns the log truncations of one broker. The steps that a replica took in one role
// count as one truncation.
func (t *brokerTimeline) findTruncations() (all []*truncation) {
	if !slices.ContainsFunc(t.facts, func(f *kafkalogs.Fact) bool { return f.Kind == kafkalogs.Truncated }) {
		return nil
	}
	current := map[string]*truncation{}
	restarted := false
	for _, f := range t.facts {
		c := current[f.Partition]
		if c == nil || startsReplica(f) || f.Kind == kafkalogs.LogCreated {
			c = &truncation{broker: t.broker, restarted: restarted || startsReplica(f)}
		}
		switch {
		case startsBroker(f):
			clear(current)
			restarted = true
		case f.Kind == kafkalogs.Fetching && c.role != nil && isSameRole(c.role, f) && (c.lowest == nil || f.HighWatermark < 0):
			if f.HighWatermark >= 0 {
				c.watermark = f
			}
		case f.Kind == logfact.Started:
			c.watermark = f
		case f.Kind == kafkalogs.Fetching && c.role == nil && c.lowest == nil && f.HighWatermark < 0:
			c.role = f
		case f.Kind == logfact.NotTruncated && len(c.steps) == 1 && c.lowest.LogOffset == f.LogOffset && isAnnouncement(c.lowest):
			c.takenBack = c.takenBack || isWithin(maxLogTimeJitter, c.lowest, f)
		case namesRole(f):
			c = &truncation{broker: t.broker, role: f, watermark: f, restarted: c.restarted && c.role == nil, hadRole: c.role != nil}
		case f.Kind == kafkalogs.Truncated:
			if !c.explainsStep(f) {
				c = &truncation{broker: t.broker}
			}
			if c.lowest == nil {
				all = append(all, c)
			}
			c.add(f)
		}
		current[f.Partition] = c
	}
	return all
}

// explainsStep reports whether a step follows from the role. Otherwise the line of a later role is missing.
func (c *truncation) explainsStep(step *kafkalogs.Fact) bool {
	if c.lowest != nil {
		return step.LogOffset <= c.lowest.LogOffset && (!c.takenBack || c.logEnd() >= 0)
	}
	return c.role == nil || (c.role.State.Leader != c.broker && (step.LogOffset == c.role.LogOffset || mayDrop(c.role, step)))
}

// isAnnouncement reports whether a step is a fetcher's line. Only the log's own line after it says whether there was anything to drop.
func isAnnouncement(step *kafkalogs.Fact) bool { return step.State.Leader != kafkalogs.Unknown }

// logEnd returns where the log ended before, or -1.
func (c *truncation) logEnd() int64 {
	switch {
	case c.resetFrom > 0:
		return c.resetFrom
	case c.role != nil:
		return c.role.LogOffset
	}
	return -1
}

// trustsRole reports whether the high watermark in the line of the role counts, rather than the
// watermark in a step of the truncation. Up to Kafka 3.4.0, a new follower may raise its watermark over
// uncommitted records just before it drops them.
func (c *truncation) trustsRole(step *kafkalogs.Fact) bool {
	role := c.watermark
	if role == nil || !namesRole(role) || role.HighWatermark < 0 {
		return false
	}
	return step.HighWatermark <= max(role.LogOffset, step.LogOffset) && isWithin(maxTruncationDelay, role, step)
}

func (c *truncation) add(step *kafkalogs.Fact) {
	c.steps = append(c.steps, step)
	if step.Records > 0 {
		c.resetFrom = max(c.resetFrom, step.LogOffset+step.Records)
	}
	if c.lowest == nil || step.LogOffset < c.lowest.LogOffset {
		c.lowest = step
	}
	if step.HighWatermark >= 0 && !c.trustsRole(step) {
		c.watermark = step
	}
}

func (c *truncation) isBelowWatermark() bool {
	return c.watermark != nil && c.watermark.HighWatermark > c.lowest.LogOffset
}

// isRoutine reports whether the log ended there anyway, or went back only to its own high watermark, as every empty one does.
func (c *truncation) isRoutine() bool {
	if c.logEnd() >= 0 {
		return c.logEnd() == c.lowest.LogOffset
	}
	return !c.isBelowWatermark() && (c.takenBack || c.lowest.HighWatermark == c.lowest.LogOffset)
}

// ofUnnamedBrokers returns a truncation for the lines about each place that are in no timeline, unless they add
// nothing to a named one.
func ofUnnamedBrokers(unnamed []*kafkalogs.Fact, named []*truncation) (all []*truncation) {
	told := map[recordPlace]*truncation{}
	for _, c := range named {
		for _, step := range c.steps {
			if !c.takenBack || !c.isRoutine() {
				told[placeOf(step)] = c
			}
		}
	}
	at := map[recordPlace]*truncation{}
	for _, f := range unnamed {
		if c := told[placeOf(f)]; c != nil && (f.HighWatermark <= f.LogOffset || c.isBelowWatermark() || c.trustsRole(f)) {
			continue
		}
		if at[placeOf(f)] == nil {
			at[placeOf(f)] = &truncation{broker: kafkalogs.Unknown}
			all = append(all, at[placeOf(f)])
		}
		at[placeOf(f)].add(f)
	}
	return all
}

func placeOf(f *kafkalogs.Fact) recordPlace { return recordPlace{f.Partition, f.LogOffset} }

// allTruncations returns the log truncations of all brokers. unnamed are the lines that are in no timeline.
func (a *analysis) allTruncations(unnamed []*kafkalogs.Fact, leaders leaderLines) (all []*truncation) {
	slices.SortStableFunc(unnamed, func(x, y *kafkalogs.Fact) int { return cmp.Compare(x.Time, y.Time) })
	byPlace := map[recordPlace][]*kafkalogs.Fact{}
	for _, f := range unnamed {
		byPlace[placeOf(f)] = append(byPlace[placeOf(f)], f)
	}
	for _, t := range a.sortedTimelines() {
		t.claimTruncations(byPlace, leaders)
		all = append(all, t.findTruncations()...)
	}
	return append(all, ofUnnamedBrokers(unnamed, all)...)
}

// reportTruncations reports all records that were dropped: as lost, with their deposed leader, or else by themselves.
func (a *analysis) reportTruncations(facts []kafkalogs.Fact, unnamed []*kafkalogs.Fact) {
	leaders := leadersOf(a.sortedTimelines())
	all := a.allTruncations(unnamed, leaders)
	all = slices.DeleteFunc(all, (*truncation).isRoutine)
	var lost, dropped []recordsGone
	for _, c := range all {
		if c.isBelowWatermark() {
			lost = append(lost, c.describeAsLost())
		}
	}
	a.reportGone(append(lost, lossesWithoutTruncation(facts, leaders, lost)...))
	explanations := a.deposedLeaders(leaders)
	isLost := placesOf(lost)
	var unknown []string
	for _, c := range all {
		if c.logEnd() < 0 && isLost[placeOf(c.lowest)] {
			continue
		}
		if explanation, afterTerm := explanations[c.lowest]; !c.isBelowWatermark() && (!afterTerm || explanation != "") {
			dropped = append(dropped, c.describeAsDropped(explanation))
		}
		if c.watermark == nil || c.watermark.HighWatermark < 0 {
			unknown = append(unknown, fmt.Sprintf("%s:%d", c.lowest.File, c.lowest.Line))
		}
	}
	a.reportGone(dropped)
	if unknown != nil {
		a.notChecked(`whether truncated records had been committed, for lack of the line "starts at leader epoch" with the high watermark: %s`, some(unknown))
	}
}

// recordsGone is a finding about records, with the offset of the first.
type recordsGone struct {
	Finding
	from int64
}

// reportGone adds findings of one kind, the largest first.
func (a *analysis) reportGone(all []recordsGone) {
	slices.SortStableFunc(all, func(x, y recordsGone) int { return cmp.Compare(y.Records, x.Records) })
	for _, g := range all {
		a.findings = append(a.findings, g.Finding)
	}
}

func (c *truncation) describeAsLost() recordsGone {
	how := fmt.Sprintf("%s truncated its log to offset %d, below its high watermark %d", nodeName(c.broker), c.lowest.LogOffset, c.watermark.HighWatermark)
	return describeCommittedLoss(c.broker, c.watermark, c.lowest, how)
}

// describeAsDropped describes a truncation that is not known to have lost committed records. explanation may be empty.
func (c *truncation) describeAsDropped(explanation string) recordsGone {
	step := c.lowest
	g := recordsGone{Finding: newFinding(DroppedRecords, step.Partition, "", step), from: step.LogOffset}
	if c.logEnd() < 0 {
		g.Summary = fmt.Sprintf("%s truncated %s to offset %d", nodeName(c.broker), step.Partition, step.LogOffset)
		g.Text = g.Summary + `. From Kafka 2.6, its line "starts at leader epoch" before that shows how many records it dropped, if any`
		return g
	}
	g.Records = c.logEnd() - step.LogOffset
	if c.role != nil {
		g.Lines = []Quote{quote(c.role), quote(step)}
	}
	g.Summary = fmt.Sprintf("%s dropped %s of %s", nodeName(c.broker), formatRecordCount(g.Records), step.Partition)
	switch {
	case c.resetFrom > 0:
		explanation = "The log of its leader ended there, as after an unclean election"
		g.Concern = PossibleLoss
	case c.restarted:
		explanation = afterRestart
	case !c.hadRole:
		explanation = cmp.Or(explanation, `Its line "starts at leader epoch" of the epoch before would show whether it was a deposed leader`)
	}
	g.Text = fmt.Sprintf("%s, from offset %d. %s. Producers with acks=1 may take them for written",
		g.Summary, step.LogOffset, cmp.Or(explanation, "The new leader did not have them"))
	return g
}
