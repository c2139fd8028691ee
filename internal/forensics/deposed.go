package forensics

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// DeposedLeader is a broker that led a partition past the offset at which its successor began. It then
// truncated its log to that offset, or its lines end while it still leads. It may also be a controller of KRaft that
// stayed active after its successor was elected.
type DeposedLeader struct {
	Broker int32 `json:"broker"` // The id of the deposed broker or controller.
	// Successor is the broker that took over, if the logs name it.
	Successor *int32 `json:"successor,omitempty"`
	// OverlapMS is about how long both took themselves for the leader, if the logs show it.
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	// DroppedRecords is how many records the broker dropped. It counts offsets, so it includes the markers of transactions.
	// It is 0 if the logs do not show it.
	DroppedRecords int64 `json:"dropped_records"`
}

// successorLine returns the line that best shows when the next leader began, or nil. That is the leader's own
// line, or else a follower's line.
func (m *leaderTerm) successorLine(all leaderLines) (best *kafkalogs.Fact) {
	after := m.began.State.LeaderEpoch
	if after == kafkalogs.Unknown && m.ended.State.LeaderEpoch >= 0 {
		after = m.ended.State.LeaderEpoch - 1
	}
	distance := func(f *kafkalogs.Fact) time.Duration {
		d, _ := timeBetween(f, m.ended)
		return d.Abs()
	}
	ofLeader := func(f *kafkalogs.Fact) bool { return f.Node == f.State.Leader }
	for _, f := range all.inEpochsUpTo(after, m.ended) {
		if f.State.Leader == m.of.broker || f.Node == m.of.broker || !mayShareTopic(f, m.began) {
			continue
		}
		best = cmp.Or(best, f)
		if f.State.LeaderEpoch > best.State.LeaderEpoch {
			break
		}
		// A node logs an epoch twice if the topic or the cluster was created again.
		nearer := f.Node == best.Node && f.Kind == best.Kind && distance(f) < distance(best)
		if nearer || (ofLeader(f) && (!ofLeader(best) || best.LogOffset < 0)) {
			best = f
		}
	}
	return best
}

// overlapWith returns for how long the broker went on leading after the line of its successor.
func (m *leaderTerm) overlapWith(successor *kafkalogs.Fact, witness *brokerTimeline) (d time.Duration, known bool) {
	if d, known = timeBetween(successor, cmp.Or(m.lastAlive, m.ended)); !known {
		return 0, false
	}
	d -= m.of.clockAhead(witness, m.since)
	return d, d > -assumedClockSkew
}

// clearlyOverlapsSuccessor reports whether the broker acted as leader well after the line of its successor. No truncation confirms that,
// so the clocks must leave no doubt.
func (m *leaderTerm) clearlyOverlapsSuccessor(successor *kafkalogs.Fact, witness *brokerTimeline) bool {
	overlap, known := m.overlapWith(successor, witness)
	return known && overlap > assumedClockSkew
}

// deposedLeaders reports the deposed leaders, sorted by how long they went on leading, longest first.
// For each truncation after a term, it returns the innocent explanation, or "" if it has reported that
// term.
func (a *analysis) deposedLeaders(all leaderLines) map[*kafkalogs.Fact]string {
	explanations := map[*kafkalogs.Fact]string{}
	var found []Finding
	for _, t := range a.sortedTimelines() {
		for _, m := range t.suspectTerms(all) {
			successor := m.successorLine(all)
			hasOffsets := successor != nil && successor.Node == successor.State.Leader && min(successor.LogOffset, m.ended.LogOffset) >= 0
			if hasOffsets && successor.LogOffset >= m.ended.LogOffset {
				continue // the successor had all its records
			}
			if m.truncated == nil && (!hasOffsets || !m.clearlyOverlapsSuccessor(successor, a.timelines[successor.Node])) {
				continue
			}
			f, innocent := a.describeDeposed(m, successor)
			explanations[m.truncated] = innocent
			if innocent == "" {
				found = append(found, f)
			}
		}
	}
	slices.SortStableFunc(found, func(x, y Finding) int {
		none := new(0.0)
		return cmp.Or(cmp.Compare(*cmp.Or(y.DeposedLeader.OverlapMS, none), *cmp.Or(x.DeposedLeader.OverlapMS, none)),
			cmp.Compare(y.DeposedLeader.DroppedRecords, x.DeposedLeader.DroppedRecords))
	})
	a.findings = append(a.findings, found...)
	return explanations
}

// describeDeposed returns the finding about a term, and another explanation of its truncation, or "" if there is none.
// successor may be nil.
func (a *analysis) describeDeposed(m *leaderTerm, successor *kafkalogs.Fact) (f Finding, innocent string) {
	d := &DeposedLeader{Broker: m.of.broker}
	lines := []*kafkalogs.Fact{m.began}
	next := "its successor took over"
	if m.ended.State.Leader >= 0 && m.began.State.LeaderEpoch == m.ended.State.LeaderEpoch-1 {
		d.Successor = new(m.ended.State.Leader)
		next = fmt.Sprintf("%s began epoch %d", nodeName(*d.Successor), m.ended.State.LeaderEpoch)
	}
	var overlap time.Duration
	known := false
	if successor != nil {
		d.Successor = new(successor.State.Leader)
		next = fmt.Sprintf("%s began epoch %d", nodeName(*d.Successor), successor.State.LeaderEpoch)
		lines = append(lines, successor)
		overlap, known = m.overlapWith(successor, a.timelines[successor.Node])
	}
	ended, _ := timeOf(cmp.Or(m.lastAlive, m.ended))
	why := m.of.causeOf(ended.Add(-max(overlap, 0)), ended)
	epoch := ""
	if e := m.began.State.LeaderEpoch; e != kafkalogs.Unknown {
		epoch = fmt.Sprintf(" in epoch %d", e)
	}
	text := fmt.Sprintf("%s led %s%s, although %s. ", nodeName(d.Broker), m.ended.Partition, epoch, next)
	if m.ended.LogOffset >= 0 {
		text = fmt.Sprintf("%s led %s%s up to offset %d, although %s at offset %d. ", nodeName(d.Broker), m.ended.Partition, epoch, m.ended.LogOffset, next, cmp.Or(m.truncated, successor).LogOffset)
	}
	if known && overlap > 0 {
		d.OverlapMS = new(float64(overlap.Milliseconds()))
		text += fmt.Sprintf("It stayed leader for about %v after that", roundedDuration(overlap))
	} else {
		text += "It stayed leader for a time that these logs do not show"
	}
	if m.lastAlive != nil {
		text += " or longer, was restarted"
		if !slices.ContainsFunc(why, func(f *kafkalogs.Fact) bool { return quote(f) == quote(m.lastAlive) }) {
			lines = append(lines, m.lastAlive)
		}
	}
	d.DroppedRecords = m.droppedRecords()
	lines = slices.Compact(slices.Concat(lines, why, []*kafkalogs.Fact{m.ended, cmp.Or(m.truncated, m.ended)}))
	f = newFinding(Deposed, m.ended.Partition, fmt.Sprintf("%s was a deposed leader of %s, and %s", nodeName(d.Broker), m.ended.Partition, m.describeOutcome()), lines...)
	f.Text = fmt.Sprintf("%s, and %s%s", text, m.describeOutcome(), why)
	f = f.withDetails(". Producers with acks=1 get no error for records that a deposed leader takes and then drops")
	f.DeposedLeader = d
	f.Concern = m.concern(d)
	f.node = nodeName(d.Broker)
	if d.Successor != nil {
		f.successor = nodeName(*d.Successor)
	}
	logged := loggedTerm{
		Overlap: overlap, HasOverlap: known, Restarted: m.lastAlive != nil, MayHaveRestarted: why == nil && m.mayHideRestart(),
		LostContact: why != nil, LostFollowers: m.missedFollowers,
	}
	return f, innocentEndings[logged.Ending()]
}

// concern returns what prevents a pass after a deposed leader's term, or "" if the term was brief.
//
// Any network partition leaves a deposed leader until its session times out, and Kafka documents that producers with acks=1
// then lose records. So a brief term is lag. Records that were dropped after a longer term, or after one of unknown
// length, are a possible loss.
func (m *leaderTerm) concern(d *DeposedLeader) Concern {
	isBrief := d.OverlapMS != nil && *d.OverlapMS < float64(MaxLag.Milliseconds())
	switch {
	case isBrief:
		return ""
	case m.truncated == nil:
		return LastingLag
	}
	return PossibleLoss
}

func (m *leaderTerm) droppedRecords() int64 {
	if m.truncated == nil {
		return 0
	}
	return max(m.ended.LogOffset-m.truncated.LogOffset, m.truncated.Records)
}

// describeOutcome says what became of a deposed leader, beginning with the verb.
func (m *leaderTerm) describeOutcome() string {
	switch {
	case m.truncated == nil:
		return "still leads when its lines end"
	case m.droppedRecords() == 0:
		return fmt.Sprintf("truncated its log to offset %d", m.truncated.LogOffset)
	}
	return "truncated " + formatRecordCount(m.droppedRecords())
}

var innocentEndings = map[termEnding]string{
	endedByDeath:    afterRestart,
	endedByHandover: "They were in flight during an ordinary change of leader",
	takeoverUnknown: `It had led the partition, and only its successor's line "starts at leader epoch" shows whether that was an ordinary change`,
	deathUnknown:    "It had led the partition, and only the other lines of its server.log show whether it restarted or went on leading",
}

// mayHideRestart reports whether the lines would be the same if the broker had been down. They would not if the one that
// ends the term names an earlier epoch, or if they have more than roles and fetchers from before that one.
func (m *leaderTerm) mayHideRestart() bool {
	if m.truncated == nil || (m.ended.Kind == kafkalogs.Role && m.ended.PreviousEpoch != m.ended.State.LeaderEpoch) {
		return false
	}
	if m.of.life.firstDetail == nil {
		return true
	}
	before, timed := timeBetween(m.of.life.firstDetail, m.ended)
	return timed && before < maxLogTimeJitter
}
