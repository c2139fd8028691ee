package forensics

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/words"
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

// In an ordinary change, two brokers take themselves for the leader too, since the news reaches one before the
// other. The records that are in flight then are dropped. Such an overlap is shorter than ordinaryOverlap. If the
// old leader had just lost contact, only shortestOverlap is taken for ordinary.
const (
	ordinaryOverlap = time.Second
	shortestOverlap = 200 * time.Millisecond
)

// term is a broker's time as leader of a partition, and what it did right afterwards.
type term struct {
	of *brokerTimeline
	// began shows that it led. It is another node's line if the broker's own roles are not in the logs.
	began *kafkalogs.Fact
	// since is the index in the timeline of the broker's last line with a role, up to began.
	since int
	// ended made it a follower, and truncated is the last truncation that followed from that.
	ended, truncated *kafkalogs.Fact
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
	leading *kafkalogs.Fact // shows that it led since then
	term    *term           // that has just ended, while its log may still be truncated for it
}

// termsEndedByTruncation returns the terms of a broker after which it truncated its log. A restart ends a term without a
// finding: a leader that crashed also has records that nobody copied, but it was not running meanwhile.
func (t *brokerTimeline) termsEndedByTruncation(all leaderLines) (found []*term) {
	replicas := map[string]*replicaState{}
	restarted := false
	for i, f := range t.facts {
		switch f.Kind {
		case kafkalogs.Joined:
			clear(replicas)
			restarted = true
			continue
		case kafkalogs.Opened:
			delete(replicas, f.Partition)
			continue
		case kafkalogs.LogCreated:
			replicas[f.Partition] = &replicaState{index: i, created: true}
			continue
		}
		r := replicas[f.Partition]
		if r == nil {
			r = new(replicaState)
			replicas[f.Partition] = r
		}
		switch {
		case namesRole(f) && f.State.Leader == t.broker:
			*r = replicaState{role: f, index: i, leading: f}
		case namesRole(f):
			if r.leading == nil && f.Kind == kafkalogs.Fetching && (r.role != nil || r.created || !restarted) {
				r.leading = r.namedLeader(all, f)
			}
			r.becomeFollower(t, i)
		case f.Kind == kafkalogs.Leading, f.Kind == kafkalogs.Accepted, f.Kind == kafkalogs.Stale && f.To[0] == t.broker:
			r.leading = cmp.Or(r.leading, f)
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
		r.term = &term{of: t, began: r.leading, since: r.index, ended: f}
	case r.term == nil, f.State.LeaderEpoch == r.term.ended.State.LeaderEpoch:
	case r.term.truncated != nil, f.LogOffset != r.term.ended.LogOffset:
		r.term = nil // its log has changed, so a later truncation has another reason
	}
	r.role = f
	r.index = index
	r.leading = nil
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
	if d, known = timeBetween(successor, m.ended); !known {
		return 0, false
	}
	d -= m.of.clockAhead(witness, m.since)
	return d, d > -skew
}

// deposedLeaders reports the deposed leaders, those that lasted longest first.
func (a *analysis) deposedLeaders(facts []kafkalogs.Fact) {
	if !slices.ContainsFunc(facts, func(f kafkalogs.Fact) bool { return f.Kind == kafkalogs.Truncated }) {
		return
	}
	all := leadersOf(facts)
	var found []Finding
	var inFlight []string
	for _, t := range a.sortedTimelines() {
		for _, m := range t.termsEndedByTruncation(all) {
			successor := m.successorLine(all)
			if successor != nil && successor.Node == successor.State.Leader && successor.LogOffset >= m.ended.LogOffset {
				continue // the successor had all its records
			}
			if f, ordinary := a.describeDeposed(m, successor); ordinary {
				inFlight = append(inFlight, fmt.Sprintf("%d of %s (%s:%d)", f.DeposedLeader.DroppedRecords, f.Partition, m.truncated.File, m.truncated.Line))
			} else {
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
		a.unmatched = "a deposed leader truncated records; to see whether brokers also disagreed, add the logs of the other brokers"
	}
	if inFlight != nil {
		a.warn("ordinary changes of leader dropped records that were in flight, which producers with acks=1 take for written: %s", some(inFlight))
	}
}

// describeDeposed returns the finding about a term, and whether it ended with an ordinary change of leader.
// successor may be nil.
func (a *analysis) describeDeposed(m *term, successor *kafkalogs.Fact) (f Finding, ordinary bool) {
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
	ended, _ := timeOf(m.ended)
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
	text += fmt.Sprintf(", and then truncated %s%s", words.Plural(int(d.DroppedRecords), "record"), why)
	f = newFinding(Deposed, m.ended.Partition, text, slices.Concat(lines, why, []*kafkalogs.Fact{m.ended, m.truncated})...)
	f.DeposedLeader = d
	return f, known && (overlap < shortestOverlap || (overlap < ordinaryOverlap && why == nil))
}
