package forensics

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/histories/kafkalogs"
)

// DeposedLeader is a broker that led a partition past the offset at which its successor began, and then
// truncated its log to that offset.
type DeposedLeader struct {
	Broker int32 `json:"broker"`
	// Successor is the broker that took over, if the logs name it.
	Successor *int32 `json:"successor,omitempty"`
	// OverlapMS is about how long both took themselves for the leader, if the logs show it.
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	// DroppedRecords counts offsets, so it includes the markers of transactions.
	DroppedRecords int64 `json:"dropped_records"`
}

// term is a broker's time as leader of a partition, and what it did right afterwards.
type term struct {
	of *brokerTimeline
	// began shows that it led. It is another node's line if the broker's own roles are not in the logs.
	began *kafkalogs.Fact
	// since is the index in the timeline of the broker's last line with a role, up to began.
	since int
	// ended made it a follower, and truncated is the last truncation that followed from that.
	ended, truncated *kafkalogs.Fact
	// lastAlive is set if the broker restarted before ended. It still ran at that line.
	lastAlive *kafkalogs.Fact
	// missedFollowers is set if its last attempt to shrink the ISR is not known to have succeeded.
	missedFollowers bool
}

// leaderLines has the facts that name the leader of an epoch, for each partition.
type leaderLines map[string][]*kafkalogs.Fact

func leadersOf(facts []kafkalogs.Fact) leaderLines {
	all := leaderLines{}
	for i := range facts {
		if f := &facts[i]; namesRole(f) && f.State.Leader >= 0 && f.Node != kafkalogs.Unknown {
			all[f.Partition] = append(all[f.Partition], f)
		}
	}
	for _, list := range all {
		slices.SortStableFunc(list, func(a, b *kafkalogs.Fact) int { return cmp.Compare(a.State.LeaderEpoch, b.State.LeaderEpoch) })
	}
	return all
}

func namesRole(f *kafkalogs.Fact) bool {
	return f.Kind == kafkalogs.Role || f.Kind == kafkalogs.Fetching
}

// inEpochsUpTo returns the facts about the partition of f whose epoch is above after, and not above that of f.
func (all leaderLines) inEpochsUpTo(after int32, f *kafkalogs.Fact) (found []*kafkalogs.Fact) {
	list := all[f.Partition]
	first, _ := slices.BinarySearchFunc(list, int64(after)+1, func(g *kafkalogs.Fact, epoch int64) int { return cmp.Compare(int64(g.State.LeaderEpoch), epoch) })
	for _, g := range list[first:] {
		if g.State.LeaderEpoch > f.State.LeaderEpoch {
			break
		}
		if g.TopicID == "" || f.TopicID == "" || g.TopicID == f.TopicID {
			found = append(found, g)
		}
	}
	return found
}

// replicaState is what a timeline has shown of one partition so far.
type replicaState struct {
	role    *kafkalogs.Fact // its last Role or Fetching
	index   int             // of role
	created bool            // since the broker started
	loaded  bool            // from the disk, when the broker started
	leading *kafkalogs.Fact // shows that it led since then
	acted   *kafkalogs.Fact // its last attempt as leader to shrink the ISR, unless that succeeded
	term    *term           // that has just ended, while its log may still be truncated for it
	// interrupted is the term that the broker's restart ended, if it had lost contact before.
	interrupted *term
}

// restart forgets the role. outOfTouch is the broker's last line that shows it running without the controller, or nil.
func (r *replicaState) restart(t *brokerTimeline, outOfTouch *kafkalogs.Fact) {
	if r.leading != nil && outOfTouch != nil {
		r.interrupted = &term{of: t, began: r.leading, since: r.index, lastAlive: outOfTouch}
	}
	*r = replicaState{loaded: true, interrupted: r.interrupted}
}

// termsEndedByTruncation returns the terms of a broker after which it truncated its log. A leader that crashed also has
// records that nobody copied, but it was not running meanwhile. So a restart ends a term, at the last line before it.
func (t *brokerTimeline) termsEndedByTruncation(all leaderLines) (found []*term) {
	replicas := map[string]*replicaState{}
	restarted := false
	var outOfTouch *kafkalogs.Fact
	for i, f := range t.facts {
		r := replicas[f.Partition]
		if r == nil {
			r = new(replicaState)
			replicas[f.Partition] = r
		}
		if startsReplica(f) {
			r.restart(t, r.acted) // lines about anything else may be from after the start
		}
		switch {
		case startsBroker(f):
			for _, r := range replicas {
				r.restart(t, outOfTouch)
			}
			restarted = true
		case f.Kind == kafkalogs.LogCreated:
			*r = replicaState{index: i, created: true}
		case f.Kind == kafkalogs.Disconnected:
			outOfTouch = f
		case namesRole(f) && f.State.Leader == t.broker:
			*r = replicaState{role: f, index: i, leading: f}
		case namesRole(f):
			if r.leading == nil && f.Kind == kafkalogs.Fetching && (r.role != nil || r.created || (!restarted && !r.loaded)) {
				r.leading = r.namedLeader(all, f)
			}
			r.becomeFollower(t, i)
		case f.Kind == kafkalogs.Accepted:
			r.leading = cmp.Or(r.leading, f)
			r.acted = nil
		case f.Kind == kafkalogs.Leading, f.Kind == kafkalogs.Stale && f.To[0] == t.broker:
			r.leading = cmp.Or(r.leading, f)
			r.acted = f
			outOfTouch = f
		case f.Kind == kafkalogs.Truncated && r.term != nil && f.LogOffset < r.term.ended.LogOffset:
			if r.term.truncated == nil {
				found = append(found, r.term)
			}
			if r.term.truncated == nil || f.LogOffset < r.term.truncated.LogOffset {
				r.term.truncated = f
			}
		}
	}
	return found
}

// namedLeader returns a line of another broker that followed this one since its last known role, or nil.
func (r *replicaState) namedLeader(all leaderLines, f *kafkalogs.Fact) *kafkalogs.Fact {
	after := kafkalogs.Unknown
	if r.role != nil {
		after = r.role.State.LeaderEpoch
	}
	for _, g := range slices.Backward(all.inEpochsUpTo(after, f)) {
		if g.State.Leader == f.Node && g.State.LeaderEpoch < f.State.LeaderEpoch {
			return g
		}
		if r.role == nil && g.State.LeaderEpoch < f.State.LeaderEpoch {
			break // it may have followed that leader before its log begins
		}
	}
	return nil
}

// becomeFollower processes the line at an index, in which the broker becomes a follower.
func (r *replicaState) becomeFollower(t *brokerTimeline, index int) {
	f := t.facts[index]
	switch {
	case r.leading != nil && r.leading.State.LeaderEpoch < f.State.LeaderEpoch:
		r.term = &term{of: t, began: r.leading, since: r.index, ended: f, missedFollowers: r.acted != nil}
	case r.interrupted != nil:
		r.term = r.interrupted
		r.term.ended = f
	case r.term == nil, f.State.LeaderEpoch == r.term.ended.State.LeaderEpoch:
	case r.term.truncated != nil, f.LogOffset != r.term.ended.LogOffset:
		r.term = nil // its log has changed, so a later truncation has another reason
	}
	r.role = f
	r.index = index
	r.leading = nil
	r.acted = nil
	r.interrupted = nil
}

// successorLine returns the line that best shows when the next leader began, or nil. That is the leader's own
// line, or else that of a follower.
func (m *term) successorLine(all leaderLines) (best *kafkalogs.Fact) {
	after := m.began.State.LeaderEpoch
	if after == kafkalogs.Unknown {
		after = m.ended.State.LeaderEpoch - 1
	}
	distance := func(f *kafkalogs.Fact) time.Duration {
		d, _ := timeBetween(f, m.ended)
		return d.Abs()
	}
	ofLeader := func(f *kafkalogs.Fact) bool { return f.Node == f.State.Leader }
	for _, f := range all.inEpochsUpTo(after, m.ended) {
		if f.State.Leader == m.of.broker || f.Node == m.of.broker {
			continue
		}
		if best == nil {
			best = f
		}
		if f.State.LeaderEpoch > best.State.LeaderEpoch {
			break
		}
		// A node logs an epoch twice if the topic or the cluster was created again.
		nearer := f.Node == best.Node && f.Kind == best.Kind && distance(f) < distance(best)
		if nearer || (ofLeader(f) && !ofLeader(best)) {
			best = f
		}
	}
	return best
}

// overlapWith returns for how long the broker went on leading after the line of its successor.
func (m *term) overlapWith(successor *kafkalogs.Fact, witness *brokerTimeline) (d time.Duration, known bool) {
	if d, known = timeBetween(successor, cmp.Or(m.lastAlive, m.ended)); !known {
		return 0, false
	}
	d -= m.of.clockAhead(witness, m.since)
	return d, d > -skew
}

// deposedLeaders reports the deposed leaders, those that lasted longest first. For each truncation after a term, it returns
// the innocent explanation, or "" if it has reported that term.
func (a *analysis) deposedLeaders(all leaderLines) map[*kafkalogs.Fact]string {
	explanations := map[*kafkalogs.Fact]string{}
	var found []Finding
	for _, t := range a.sortedTimelines() {
		for _, m := range t.termsEndedByTruncation(all) {
			successor := m.successorLine(all)
			if successor != nil && successor.Node == successor.State.Leader && successor.LogOffset >= m.ended.LogOffset {
				continue // the successor had all its records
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
	if found != nil {
		first := found[0]
		a.news = append(a.news, fmt.Sprintf("%s was a deposed leader of %s, and truncated %s", first.node, first.Partition, records(first.DeposedLeader.DroppedRecords)))
	}
	return explanations
}

// describeDeposed returns the finding about a term, and another explanation of its truncation, or "" if there is none.
// successor may be nil.
func (a *analysis) describeDeposed(m *term, successor *kafkalogs.Fact) (f Finding, innocent string) {
	d := &DeposedLeader{Broker: m.of.broker, DroppedRecords: m.ended.LogOffset - m.truncated.LogOffset}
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
	text := fmt.Sprintf("%s led %s%s up to offset %d, although %s at offset %d. ", nodeName(d.Broker), m.ended.Partition, epoch, m.ended.LogOffset, next, m.truncated.LogOffset)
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
	text += fmt.Sprintf(", and then truncated %s%s", records(d.DroppedRecords), why)
	f = newFinding(Deposed, m.ended.Partition, text, slices.Concat(lines, why, []*kafkalogs.Fact{m.ended, m.truncated})...)
	f.DeposedLeader = d
	f.node = nodeName(d.Broker)
	if d.Successor != nil {
		f.successor = nodeName(*d.Successor)
	}
	logged := leaders.LoggedTerm{
		Overlap: overlap, HasOverlap: known, Restarted: m.lastAlive != nil, MayHaveRestarted: why == nil && m.mayHideRestart(),
		LostContact: why != nil, LostFollowers: m.missedFollowers,
	}
	return f, innocentEndings[logged.Ending()]
}

var innocentEndings = map[leaders.Ending]string{
	leaders.Died:            afterRestart,
	leaders.HandedOver:      "They were in flight during an ordinary change of leader",
	leaders.TakeoverUnknown: `It had led the partition, and only its successor's line "starts at leader epoch" shows whether that was an ordinary change`,
	leaders.DeathUnknown:    "It had led the partition, and only the other lines of its server.log show whether it restarted or went on leading",
}

// mayHideRestart reports whether the lines would be the same if the broker had been down. They would not if the one that
// ends the term names an earlier epoch, or if they have more than roles and fetchers from before that one.
func (m *term) mayHideRestart() bool {
	if m.ended.Kind == kafkalogs.Role && m.ended.PreviousEpoch != m.ended.State.LeaderEpoch {
		return false
	}
	i := slices.IndexFunc(m.of.facts, func(f *kafkalogs.Fact) bool {
		switch f.Kind {
		case kafkalogs.Opened, kafkalogs.Stale, kafkalogs.Leading, kafkalogs.LogCreated, kafkalogs.Registered:
			return true
		}
		return ofLife(f.Kind) || (f.Kind == kafkalogs.Accepted && f.State.LeaderEpoch == kafkalogs.Unknown)
	})
	if i < 0 {
		return true
	}
	before, timed := timeBetween(m.of.facts[i], m.ended)
	return timed && before < jitter
}
