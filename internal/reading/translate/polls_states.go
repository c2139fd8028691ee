package translate

import (
	"cmp"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file finds what a poll shows if its answer lacks the leader or the epoch.

type keyEpoch struct {
	key   int32
	epoch int64
}

// An electedState is a leader with its epoch.
type electedState struct {
	keyEpoch
	leader int32
}

// markStepsBack finds the answers between which a node's epoch went back, whether or not they name a leader. A node
// that starts up may answer with zeros, which are no epoch.
func markStepsBack(decided *plan.Plan, polls []leaderPoll) {
	last := map[view]*leaderPoll{}
	for i := range polls {
		p := &polls[i]
		if logged, _ := plan.ParseCount(decided.Get(*p.request, vocab.Epoch)); !p.isComplete() && logged <= 0 {
			continue
		}
		if before := last[p.view]; before != nil && p.epoch < before.epoch {
			before.isInStepBack = true
			p.isInStepBack = true
		}
		last[p.view] = p
	}
}

// electedStates knows which leader each epoch had, and follows the polls in their order.
type electedStates struct {
	leaders   map[keyEpoch]int32
	lastEpoch map[view]int64 // of each leader
	// newest and shown have the newest epoch with a leader so far: of each key, and in each view.
	newest map[int32]int64
	shown  map[view]electedState
}

func newElectedStates(polls []leaderPoll) *electedStates {
	s := &electedStates{leaders: map[keyEpoch]int32{}, lastEpoch: map[view]int64{}, newest: map[int32]int64{}, shown: map[view]electedState{}}
	for _, p := range polls {
		if p.isComplete() {
			s.leaders[keyEpoch{p.key, p.epoch}] = cmp.Or(s.leaders[keyEpoch{p.key, p.epoch}], p.leader)
			s.lastEpoch[view{p.leader, p.key}] = max(s.lastEpoch[view{p.leader, p.key}], p.epoch)
		}
	}
	return s
}

// shownBy returns the state that a node had in the next poll. An answer that lacks the leader or the epoch is evidence
// only if it shows a step back, or a lag: another node has already named the leader of a later epoch. Otherwise the node
// may be ahead, as a candidate of Raft is that raises its term in vain.
func (s *electedStates) shownBy(p leaderPoll) (state electedState, isEvidence bool) {
	state = electedState{keyEpoch{p.key, p.epoch}, p.leader}
	if p.isComplete() {
		s.newest[p.key] = max(s.newest[p.key], p.epoch)
		s.shown[p.view] = state
		return state, true
	}
	if last, hasLed := s.lastEpoch[view{p.leader, p.key}]; hasLed {
		state.epoch = last
	}
	previous, hasPrevious := s.shown[p.view]
	state.leader = s.leaders[state.keyEpoch]
	switch {
	case p.isInStepBack:
	case state.epoch < previous.epoch || state.epoch >= s.newest[p.key]:
		return state, false
	case hasPrevious && state.epoch == previous.epoch:
		state = previous
	}
	return state, state.leader != nobody || state.epoch > 0
}

// doubtLeaderlessNodes doubts a log in which a node names no leader until the end, while another node keeps naming
// one. No read can stand for such an answer, because it is not an older state.
func doubtLeaderlessNodes(o *output, log *pollLog) {
	const defaultPatience = 10 * time.Second
	// gaps has the first and the last of a node's answers without a leader, since its last one with a leader. Only
	// answers count before which some other node has named one again.
	gaps := map[view][2]*leaderPoll{}
	lastNamed := make([]int, len(log.keys.Values)) // the number of the poll
	lastAnswer := map[view]int{}
	for i := range log.polls {
		p := &log.polls[i]
		switch {
		case !p.isAnswered:
			continue
		case p.leader != nobody:
			lastNamed[p.key] = i + 1
			delete(gaps, p.view)
		case lastNamed[p.key] > lastAnswer[p.view]:
			gaps[p.view] = [2]*leaderPoll{cmp.Or(gaps[p.view][0], p), p}
		}
		lastAnswer[p.view] = i + 1
	}
	// Numbers without any sign of their unit count as seconds, so that a long time is not overlooked.
	scale := time.Duration(1)
	if !o.Clock.IsUnitKnown {
		scale = time.Second / max(o.Clock.Unit, 1)
	}
	for i := range log.polls {
		p := &log.polls[i]
		gap := gaps[p.view]
		if gap[0] != p {
			continue
		}
		if length := time.Duration(gap[1].at.Call - p.at.Call); length > cmp.Or(o.MaxStaleness, defaultPatience)/scale {
			o.Doubt("from line %d to the end, %s names no leader, although another node does for %s; the log cannot show that %[2]s caught up",
				o.Table.Line(p.request.Last()), log.nodes.Values[p.node], timetext.Lag(length*scale))
			return
		}
	}
}
