package forensics

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// leaderTerm is a broker's time as leader of a partition, and what it did right afterwards.
type leaderTerm struct {
	of *brokerTimeline
	// began shows that it led. It is another node's line if the broker's own roles are not in the logs.
	began *kafkalogs.Fact
	// since is the index in the timeline of the broker's last line with a role, up to began.
	since int
	// ended made it a follower, and truncated is the last truncation that followed from that. If it still leads,
	// ended is its last line with the end of its log, and truncated is nil.
	ended, truncated *kafkalogs.Fact
	// lastAlive is set if the broker restarted before ended. It still ran at that line.
	lastAlive *kafkalogs.Fact
	// missedFollowers is set if its last attempt to shrink the ISR is not known to have succeeded.
	missedFollowers bool
}

// leaderLines has the facts that name the leader of an epoch, for each partition.
type leaderLines map[string][]*kafkalogs.Fact

func leadersOf(timelines []*brokerTimeline) leaderLines {
	all := leaderLines{}
	for _, t := range timelines {
		for _, f := range t.facts {
			if namesRole(f) && f.State.Leader >= 0 && f.State.LeaderEpoch >= 0 && f.Node != kafkalogs.Unknown {
				all[f.Partition] = append(all[f.Partition], f)
			}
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

// inEpochsUpTo returns the facts about the partition of f whose epoch is above after, and not above f's
// epoch. If f has no epoch, it returns the facts of the next known epoch.
func (all leaderLines) inEpochsUpTo(after int32, f *kafkalogs.Fact) (found []*kafkalogs.Fact) {
	list := all[f.Partition]
	first, _ := slices.BinarySearchFunc(list, int64(after)+1, func(g *kafkalogs.Fact, epoch int64) int { return cmp.Compare(int64(g.State.LeaderEpoch), epoch) })
	upTo := f.State.LeaderEpoch
	if upTo == kafkalogs.Unknown && after != kafkalogs.Unknown && first < len(list) {
		upTo = list[first].State.LeaderEpoch
	}
	for _, g := range list[first:] {
		if g.State.LeaderEpoch > upTo {
			break
		}
		if mayShareTopic(f, g) {
			found = append(found, g)
		}
	}
	return found
}

func mayShareTopic(f, g *kafkalogs.Fact) bool {
	return f.TopicID == "" || g.TopicID == "" || f.TopicID == g.TopicID
}

// replicaState is what a timeline has shown of one partition so far.
type replicaState struct {
	role    *kafkalogs.Fact // its last Role or Fetching
	index   int             // of role
	created bool            // since the broker started
	loaded  bool            // from the disk, when the broker started
	leading *kafkalogs.Fact // shows that it led since then
	acted   *kafkalogs.Fact // its last attempt as leader to shrink the ISR, unless that succeeded
	reached *kafkalogs.Fact // the last such attempt that has the end of its log
	term    *leaderTerm     // that has just ended, while its log may still be truncated for it
	// interrupted is the term that the broker's restart ended, if it had lost contact before.
	interrupted *leaderTerm
}

// restart forgets the role. outOfTouch is the broker's last line that shows it running without the controller, or nil.
func (r *replicaState) restart(t *brokerTimeline, outOfTouch *kafkalogs.Fact) {
	if r.leading != nil && outOfTouch != nil {
		r.interrupted = &leaderTerm{of: t, began: r.leading, since: r.index, lastAlive: outOfTouch}
	}
	*r = replicaState{loaded: true, interrupted: r.interrupted}
}

// suspectTerms returns the terms of a broker after which it truncated its log, and the terms in which
// it still misses its followers. A leader that crashed also has records that nobody copied, but it was
// not running meanwhile. So a restart ends a term, at the last line before it.
func (t *brokerTimeline) suspectTerms(all leaderLines) (found []*leaderTerm) {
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
		case isLeadersWork(f) && r.term != nil && f.Time != "" && isWithin(maxLogTimeJitter, r.term.ended, f): // another thread had begun it
		case f.Kind == kafkalogs.Accepted:
			r.leading = cmp.Or(r.leading, f)
			r.acted = nil
			r.reached = nil
		case isLeadersWork(f):
			r.leading = cmp.Or(r.leading, f)
			r.acted = f
			if f.LogOffset >= 0 {
				r.reached = f
			}
			outOfTouch = f
		case f.Kind == kafkalogs.Truncated && r.term != nil && mayDrop(r.term.ended, f):
			if r.term.truncated == nil {
				found = append(found, r.term)
			}
			if r.term.truncated == nil || f.LogOffset < r.term.truncated.LogOffset {
				r.term.truncated = f
			}
		}
	}
	for _, partition := range slices.Sorted(maps.Keys(replicas)) {
		if r := replicas[partition]; r.reached != nil && r.leading == r.role {
			found = append(found, &leaderTerm{of: t, began: r.leading, since: r.index, ended: r.reached, missedFollowers: true})
		}
	}
	return found
}

// isLeadersWork reports whether a broker tries to change the ISR in a line of its own.
func isLeadersWork(f *kafkalogs.Fact) bool {
	return f.Kind == kafkalogs.Leading || (f.Kind == kafkalogs.Stale && f.To[0] == f.Node)
}

// mayDrop reports whether a truncation may drop records that a broker had when it took a role. Up to Kafka 2.5, a follower
// does not log the end of its log, so only the time shows that a truncation belongs to the role.
func mayDrop(role, step *kafkalogs.Fact) bool {
	if role.LogOffset < 0 {
		return isWithin(maxTruncationDelay, role, step)
	}
	return step.LogOffset < role.LogOffset
}

// maxTruncationDelay is how soon a new follower truncates its log. A request to its former leader may have to time out first.
const maxTruncationDelay = time.Minute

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
	case r.leading != nil && (r.leading.State.LeaderEpoch < f.State.LeaderEpoch || f.State.LeaderEpoch == kafkalogs.Unknown):
		r.term = &leaderTerm{of: t, began: r.leading, since: r.index, ended: f, missedFollowers: r.acted != nil}
	case r.interrupted != nil:
		r.term = r.interrupted
		r.term.ended = f
	case r.term == nil, isSameRole(r.term.ended, f):
	case r.term.truncated != nil, f.LogOffset != r.term.ended.LogOffset:
		r.term = nil // its log has changed, so a later truncation has another reason
	}
	r.role = f
	r.index = index
	r.leading = nil
	r.reached = nil
	r.acted = nil
	r.interrupted = nil
}

// isSameRole reports whether two lines tell of one role. Without epochs, only their leaders can show that they do not.
func isSameRole(first, next *kafkalogs.Fact) bool {
	return first.State.LeaderEpoch == next.State.LeaderEpoch && (first.State.LeaderEpoch >= 0 || first.State.Leader == next.State.Leader)
}
