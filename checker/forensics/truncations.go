package forensics

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/logfact"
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
}

const afterRestart = "It had restarted, and the new leader had not copied them"

func records(n int64) string { return words.Plural(int(n), "record") }

// truncations returns those of a broker.
func (t *brokerTimeline) truncations() (all []*truncation) {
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
		case f.Kind == kafkalogs.Fetching && c.role != nil && c.role.State.LeaderEpoch == f.State.LeaderEpoch:
		case f.Kind == logfact.Started:
			c.watermark = f
		case f.Kind == kafkalogs.Fetching && c.role == nil && c.lowest == nil:
			c.role = f
		case namesRole(f):
			c = &truncation{broker: t.broker, role: f, watermark: f, restarted: c.restarted && c.role == nil, hadRole: c.role != nil}
		case f.Kind == kafkalogs.Truncated:
			if !c.explains(f) {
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

// explains reports whether a step follows from the role. Otherwise the line of a later role is missing.
func (c *truncation) explains(step *kafkalogs.Fact) bool {
	if c.lowest != nil {
		return step.LogOffset <= c.lowest.LogOffset
	}
	return c.role == nil || (c.role.State.Leader != c.broker && step.LogOffset <= c.role.LogOffset)
}

func (c *truncation) add(step *kafkalogs.Fact) {
	if c.lowest == nil || step.LogOffset < c.lowest.LogOffset {
		c.lowest = step
	}
	if step.HighWatermark >= 0 {
		c.watermark = step
	}
}

func (c *truncation) isBelowWatermark() bool {
	return c.watermark != nil && c.watermark.HighWatermark > c.lowest.LogOffset
}

// isRoutine reports whether the log ended there anyway, or went back only to its own high watermark, as every empty one does.
func (c *truncation) isRoutine() bool {
	if c.role != nil {
		return c.role.LogOffset == c.lowest.LogOffset
	}
	return c.lowest.HighWatermark == c.lowest.LogOffset
}

// ofUnnamedBrokers returns the truncations that are in no timeline, unless a line in one tells of the same.
func ofUnnamedBrokers(facts []kafkalogs.Fact, timelines map[int32]*brokerTimeline) (all []*truncation) {
	told := map[recordPlace]bool{}
	for _, t := range timelines {
		for _, f := range t.facts {
			if f.Kind == kafkalogs.Truncated {
				told[recordPlace{f.Partition, f.LogOffset}] = true
			}
		}
	}
	for i := range facts {
		if f := &facts[i]; f.Kind == kafkalogs.Truncated && !told[recordPlace{f.Partition, f.LogOffset}] {
			all = append(all, &truncation{broker: kafkalogs.Unknown, lowest: f, watermark: f})
		}
	}
	return all
}

// truncations reports all records that were dropped: as lost, with their deposed leader, or else by themselves.
func (a *analysis) truncations(facts []kafkalogs.Fact) {
	leaders := leadersOf(facts)
	all := ofUnnamedBrokers(facts, a.timelines)
	for _, t := range a.sortedTimelines() {
		all = append(all, t.truncations()...)
	}
	all = slices.DeleteFunc(all, (*truncation).isRoutine)
	var lost, dropped []recordsGone
	for _, c := range all {
		if c.isBelowWatermark() {
			lost = append(lost, c.lost())
		}
	}
	a.reportGone(append(lost, lossesWithoutTruncation(facts, leaders, lost)...))
	if len(all) == 0 {
		return
	}
	explanations := a.deposedLeaders(leaders)
	var unknown []string
	for _, c := range all {
		if explanation, afterTerm := explanations[c.lowest]; !c.isBelowWatermark() && (!afterTerm || explanation != "") {
			dropped = append(dropped, c.dropped(explanation))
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

// recordsGone is a finding about records, with its clause for the headline and the offset of the first.
type recordsGone struct {
	Finding
	brief string
	from  int64
}

// reportGone adds findings of one kind, the largest first.
func (a *analysis) reportGone(all []recordsGone) {
	if len(all) == 0 {
		return
	}
	slices.SortStableFunc(all, func(x, y recordsGone) int { return cmp.Compare(y.Records, x.Records) })
	for _, g := range all {
		a.findings = append(a.findings, g.Finding)
	}
	brief := all[0].brief
	if len(all) > 1 {
		brief += fmt.Sprintf(" (one of %d such cases)", len(all))
	}
	a.news = append(a.news, brief)
}

func (c *truncation) lost() recordsGone {
	how := fmt.Sprintf("%s truncated its log to offset %d, below its high watermark %d", nodeName(c.broker), c.lowest.LogOffset, c.watermark.HighWatermark)
	return loss(c.broker, c.watermark, c.lowest, how)
}

// dropped describes a truncation that is not known to have lost committed records. explanation may be empty.
func (c *truncation) dropped(explanation string) recordsGone {
	step := c.lowest
	g := recordsGone{Finding: newFinding(DroppedRecords, step.Partition, "", step), from: step.LogOffset}
	if c.role == nil {
		g.brief = fmt.Sprintf("%s truncated %s to offset %d", nodeName(c.broker), step.Partition, step.LogOffset)
		g.Text = g.brief + `. Its line "starts at leader epoch" before that shows how many records it dropped, if any`
		return g
	}
	g.Records = c.role.LogOffset - step.LogOffset
	g.Lines = []Quote{quote(c.role), quote(step)}
	g.brief = fmt.Sprintf("%s dropped %s of %s", nodeName(c.broker), records(g.Records), step.Partition)
	switch {
	case c.restarted:
		explanation = afterRestart
	case !c.hadRole:
		explanation = cmp.Or(explanation, `Its line "starts at leader epoch" of the epoch before would show whether it was a deposed leader`)
	}
	g.Text = fmt.Sprintf("%s, from offset %d. %s. Producers with acks=1 may take them for written",
		g.brief, step.LogOffset, cmp.Or(explanation, "The new leader did not have them"))
	return g
}
