package leaders

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file is part of inferring events about leaders from answers (see role_answers.go). An answer with a new epoch shows
// a takeover, even if its node is not the leader:
//
//	a answers as leader in epoch 1
//	c answers as follower in epoch 2    the term of a is over, and here the event "leads" is added
//	b answers as leader in epoch 2      so that event is about b
//
// If the history never shows who led in the epoch, the event names a stand-in, such as "the leader of term 2".

// standInFlag is the name of a field of inferred elections. It is true if the event's node is a stand-in.
const standInFlag = "stand-in"

// withNewEpochs adds a sighting for each answer that shows a new epoch, although its node does not answer as leader. The
// sightings and the result are in order. witnesses has the first answer that showed each epoch.
func withNewEpochs(h *histories.History, sightings []sightingRef, witnesses map[histories.Version]int32) []sightingRef {
	count := len(sightings)
	for _, i := range witnesses {
		if op := &h.Operations[i]; h.RoleAnswerOf(op).Role != histories.LeaderRole {
			sightings = append(sightings, sightingRef{position: op.Completed, operation: i, answerOf: i, kind: ofEpoch})
		}
	}
	if len(sightings) > count {
		slices.SortFunc(sightings, byPosition)
	}
	return sightings
}

// findWinners returns the node that led in each epoch, as far as the recorded elections and the answers show it.
func findWinners(h *histories.History, elections []histories.RoleReport, sightings []sightingRef) map[histories.Version]string {
	winners := map[histories.Version]string{}
	add := func(epoch histories.Version, node string) {
		if epoch != (histories.Version{}) && winners[epoch] == "" {
			winners[epoch] = node
		}
	}
	for _, r := range elections {
		add(r.Epoch, r.Node)
	}
	for _, ref := range sightings {
		if ref.kind == ofOwnRole && ref.leads {
			s := ref.resolve(h)
			add(s.Epoch, h.Nodes[s.Node])
		}
	}
	for _, ref := range sightings {
		if s := ref.resolve(h); s.Leader != "" && slices.Contains(h.Nodes, s.Leader) {
			add(s.Epoch, s.Leader)
		}
	}
	return winners
}

// sawEpoch handles the first answer with some epoch, from a node that did not answer as leader.
func (t *termTracer) sawEpoch(s sighting) {
	epoch, _ := s.Epoch.Get()
	if epoch <= t.highestEpoch {
		return
	}
	winner := t.winners[s.Epoch]
	// A recorded election without an epoch may be the very one that the answer shows.
	mayBeRecordedTerm := t.lacksEpoch && (winner == "" || winner == t.leader.name)
	if mayBeRecordedTerm {
		t.highestEpoch = epoch
		t.lacksEpoch = false
		return
	}
	nextElectionLacksEpoch := len(t.elections) > 0 && t.elections[0].Epoch == (histories.Version{})
	if winner == "" && nextElectionLacksEpoch && mayHaveHappened(t.elections[0], s) {
		winner = t.elections[0].Node
	}
	n := t.node(winner)
	if winner == "" {
		n = t.node(fmt.Sprintf("the leader of term %d", epoch))
		n.isStandIn = true
	}
	t.elect(n, s, n.earliestElection(), false)
	n.wasNamed = true
}

// electInSkippedEpoch adds the election of a node that answers as leader in an epoch between two terms' epochs. It does
// nothing for any other epoch.
//
//	a answers as leader in epoch 1
//	c answers as leader in epoch 3    the event "b leads" is added just before this election
//	b answers as leader in epoch 2
func (t *termTracer) electInSkippedEpoch(n *tracedNode, epoch int64) {
	for i := len(t.starts) - 1; i > 0; i-- {
		next := t.starts[i]
		lower, hasLower := t.starts[i-1].epoch.Get()
		higher, hasHigher := next.epoch.Get()
		isBetween := hasLower && hasHigher && lower < epoch && epoch < higher
		if !isBetween {
			continue
		}
		start := tracedTerm{histories.At(epoch), max(next.position-1, t.starts[i-1].position), next.at}
		later := slices.IndexFunc(t.events, func(e histories.Event) bool { return e.F == "leads" && e.Index >= int(next.position) })
		if later < 0 {
			later = len(t.events)
		}
		t.events = slices.Insert(t.events, later, t.event(histories.Leads(n.name, start.epoch, histories.UnknownTime), start.position, start.at))
		t.starts = slices.Insert(t.starts, i, start)
		n.termBegan = max(n.termBegan, start.position)
		return
	}
}
