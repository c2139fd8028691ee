package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// An epoch fences a leader only if no other leader has the same one. This file finds two nodes that both acknowledged
// writes as the leader of one epoch:
//
//	n1 leads in epoch 3; write 1 at n1; n2 leads in epoch 3; write 2 at n2; n1 claims; write 3 at n1
//
// An equal number alone proves nothing, because recorders sometimes note an outdated epoch for a new leader. So it
// takes the last write to prove that both led at once. Without that write the history is suspect, unless n1 is seen to
// give up its role.

// DualLeader is an epoch in which two nodes acknowledged writes as leader.
type DualLeader struct {
	// Key is the key or shard that was led, as verdicts print it. It is empty for the cluster.
	Key   string
	Epoch int64
	// Writes has a write of the first node and one of the second. If IsProven is set, another one of the first follows.
	Writes   []*histories.Operation
	IsProven bool
}

// epochWrite is a write that the leader of a term acknowledged.
type epochWrite struct {
	*histories.Operation
	term *Term
}

// FindDualLeader returns a proven DualLeader if the history has one, or else a suspected one, or nil.
func (t *Timeline) FindDualLeader() (suspected *DualLeader) {
	faults := recorded.Faults(t.history.h)
	for _, term := range t.Terms.all {
		isFirstOfSeveral := term.previous == nil && term.next != nil
		if !isFirstOfSeveral {
			continue
		}
		dual := t.findDualLeaderOf(term.node.leadership, faults)
		if dual != nil && dual.IsProven {
			return dual
		}
		if suspected == nil {
			suspected = dual
		}
	}
	return suspected
}

func (t *Timeline) findDualLeaderOf(l *leadership, faults []recorded.Fault) (suspected *DualLeader) {
	// writers has, for each epoch, the last write of each node that may still have the role. The latest comes last.
	writers := map[int64][]epochWrite{}
	for _, ack := range l.acks {
		term, epoch, isLeader := t.leaderEpochOf(l, ack)
		if !isLeader {
			continue
		}
		write := epochWrite{ack, term}
		earlier := writers[epoch]
		if len(earlier) > 0 && earlier[len(earlier)-1].Node == ack.Node {
			earlier[len(earlier)-1] = write
			continue
		}
		own := slices.IndexFunc(earlier, func(other epochWrite) bool { return other.Node == ack.Node })
		for n, rival := range earlier {
			if n == own {
				continue
			}
			dual := &DualLeader{Key: term.KeyName(), Epoch: epoch, Writes: []*histories.Operation{rival.Operation, ack}}
			gaveUpAt := rival.gaveUpAt(faults)
			wroteBeforeRival := own >= 0 && own < n
			rivalStillLeads := gaveUpAt > ack.Completed
			if wroteBeforeRival && rival.Precedes(ack) && rivalStillLeads {
				dual.Writes = slices.Insert(dual.Writes, 0, earlier[own].Operation)
				dual.IsProven = true
				return dual
			}
			if suspected == nil && gaveUpAt == histories.Open {
				suspected = dual
			}
		}
		isOutdated := func(other epochWrite) bool { return other.Node == ack.Node || other.gaveUpAt(faults) < ack.Completed }
		writers[epoch] = append(slices.DeleteFunc(earlier, isOutdated), write)
	}
	return suspected
}

// leaderEpochOf returns the epoch in which a node acknowledged a write as leader, and that node's last term.
func (t *Timeline) leaderEpochOf(l *leadership, write *histories.Operation) (_ *Term, epoch int64, isLeader bool) {
	h := t.history.h
	term := t.Terms.LastTerm(h.Nodes[write.Node], l.key, write.Completed)
	answer := h.RoleAnswerOf(write)
	if term == nil || answer.Role == histories.FollowerRole {
		return nil, 0, false
	}
	if said, hasSaid := answer.Epoch.Get(); hasSaid && answer.Role == histories.LeaderRole {
		return term, said, true
	}
	// A node that no longer has the role may forward writes.
	hasResigned := term.Resigned != nil && term.Resigned.Position < write.Completed
	isCurrent := term.next.recordedAt() > write.Completed
	claimsLater := term.Claimed != nil && term.Claimed.Position >= write.Completed
	insists := term.Claimed != nil && term.Claimed.Position > term.next.recordedAt() && term.Resigned == nil
	epoch, hasEpoch := term.Epoch.Get()
	if !hasEpoch || hasResigned {
		return nil, 0, false
	}
	isShownByEvents := isCurrent || claimsLater || insists
	return term, epoch, isShownByEvents || t.Blamer.blameOperation(term.node, write).Deposed == term
}

// gaveUpAt returns the position at which the node of a write resigned or was killed afterwards, or histories.Open.
func (w epochWrite) gaveUpAt(faults []recorded.Fault) int32 {
	position := histories.Open
	if w.term.Resigned != nil && w.term.Resigned.Position > w.Invoked {
		position = w.term.Resigned.Position
	}
	for i := range faults {
		if f := &faults[i]; f.Start > w.Invoked && f.Kills() && f.MayHit(w.term.Node) {
			return min(position, f.Start)
		}
	}
	return position
}
