package leaders

import "github.com/stalemate-io/stalemate/internal/histories"

// This file is part of inferring events about leaders from the roles on answers (see role_answers.go). It decides what
// it means that a node answers as leader. There are three outcomes:
//
//	elect    the node has won a new term, so add the event "leads"
//	claim    the node is deposed and still acts as leader, so add the event "claims"
//	nothing  the newest leader goes on, or the answers do not tell
//
// In all functions, the sighting s is the answer, and n is the node that it shows as leader. An epoch is a number that
// grows with each election, like a term in Raft. In each switch, the stronger evidence comes first.

// heardOfLeader handles an answer in which another node names n as leader. That node may be out of date, so only a new
// epoch counts.
func (t *termTracer) heardOfLeader(n *tracedNode, s sighting) {
	if epoch, hasEpoch := s.Epoch.Get(); hasEpoch && epoch > t.highestEpoch {
		t.elect(n, s, n.earliestElection(), false)
		n.wasNamed = true
	}
}

// sawLeader handles an answer of n as leader. It decides by the epoch if it can.
func (t *termTracer) sawLeader(n *tracedNode, s sighting) {
	epoch, hasEpoch := s.Epoch.Get()
	isNewest := n == t.leader
	hasHigherEpoch := hasEpoch && t.highestEpoch >= 0 && epoch > t.highestEpoch
	hasLowerEpoch := hasEpoch && epoch < t.highestEpoch
	switch {
	case isNewest && n.hasRole && t.isOnlyRecorded:
		// This is the first answer after a recorded election. Its epoch belongs to that term, and begins no other.
		t.isOnlyRecorded = false
		if hasEpoch {
			t.highestEpoch = max(t.highestEpoch, epoch)
			t.lacksEpoch = false
		}
	case t.leader == nil, hasHigherEpoch:
		t.elect(n, s, n.earliestElection(), false)
	case hasLowerEpoch:
		// The node is deposed. If it has no term yet and its epoch is the oldest, it led before the history began.
		if n.termBegan < 0 && epoch < t.firstEpoch {
			t.electBeforeHistory(n, s)
		} else {
			t.electInSkippedEpoch(n, epoch)
		}
		t.claim(n, s)
	case isNewest && (n.hasRole || n.wasNamed):
		// The newest leader goes on.
	default:
		if hasEpoch && epoch == t.highestEpoch {
			// Two terms cannot share an epoch, so this number must count something else. Ignore it.
			s.Epoch = histories.Version{}
		}
		t.electOrClaim(n, s)
	}
	n.hasRole = true
	n.wasNamed = false
	n.lastLeading = s.Operation
}

// electOrClaim handles an answer as leader that no epoch explains, from a node that is not the acting leader. If it adds
// no event, the later stages leave undecided whether a deposed leader served the operation.
//
// The examples continue "write 1 at a; write 2 at b", so b is the successor of a. All answers are as leader, except
// that "a follows" stands for an answer as follower.
func (t *termTracer) electOrClaim(n *tracedNode, s sighting) {
	successor := t.leader
	hasLed := n.termBegan >= 0
	isFirstAnswer := n.lastLeading == nil && n.lastFollowing == nil
	wasSentBeforeResigning := n.resignedBy != nil && s.Invoked < n.resignedBy.Completed
	wasSentBeforeElection := s.Invoked < t.electedBy.Completed
	tookWrite := t.tookWrite(s)
	switch {
	case hasLed && (wasSentBeforeElection || wasSentBeforeResigning):
		// The node may have served the request in its old term, and only the answer came late.
		t.claim(n, s)
	case isFirstAnswer && !tookWrite && t.missesRivalsWrite(n):
		// "read 0 at c": c may have led, and been cut off, before the history began.
		t.claim(n, s)
	case !hasLed || n == successor:
		// The node has no old term to cling to: it leads for the first time, or has stepped down as the newest leader.
		t.elect(n, s, n.earliestElection(), false)
	case t.missesRivalsWrite(n) && (n.hasRole || successor.leadsNext()):
		// "read 1 at a": a new leader would have the write of b. If a has stepped down in between and b no longer
		// leads, the next case takes a as a new leader that lost the write.
		t.claim(n, s)
		n.isDeposed = true
	case !n.hasRole || t.hasReturned(n, s):
		// "a follows; a answers" is a new term. That is only assumed if a never followed, or if it lacks the write of b: a node
		// may also get its old role back without an election, for example from its configuration after a restart.
		isAssumed := n.hasRole || t.missesRivalsWrite(n)
		t.elect(n, s, max(n.earliestElection(), t.electedBy.Return+1), isAssumed)
	case tookWrite && t.isSplitBrain(n, successor):
		// "write 3 at a; read 2 at b" is a split brain.
		t.claim(n, s)
		n.isDeposed = true
	case tookWrite:
		// "write 3 at a", and nothing else. Both a new term and the old one fit.
		n.mayLeadAgain = true
	case !n.mayLeadAgain:
		// Nothing suggests a new election, so the node is still in its old term.
		t.claim(n, s)
	}
}

// isSplitBrain reports whether the successor of an old leader goes on answering as leader too, although the two have
// diverged. They have if the old leader is already known to be deposed, or if the successor misses another node's write.
func (t *termTracer) isSplitBrain(old, successor *tracedNode) bool {
	return successor.leadsNext() && (old.isDeposed || t.missesRivalsWrite(successor))
}

// hasReturned reports whether an old leader that never answered as follower seems to be elected again. There are four
// signs of that. As above, each example continues "write 1 at a; write 2 at b".
func (t *termTracer) hasReturned(n *tracedNode, s sighting) bool {
	successor := t.leader
	own := t.lookAhead(n)
	tookWrite := t.tookWrite(s)

	// "b follows; a answers": b has stepped down.
	if !successor.hasRole {
		return true
	}
	// "read 2 at a": a has caught up. If b answers as leader again before that read, a must also have taken a write.
	if hasCaughtUp := own.has != nil && own.has.Invoked < s.Completed; hasCaughtUp {
		successorLeadsMeanwhile := successor.leadsNext() && successor.pending[0].position <= own.until
		return tookWrite || !successorLeadsMeanwhile
	}
	if !tookWrite {
		return false
	}
	// "write 3 at a; read 3 at b": b has followed a.
	seen := t.lookAhead(successor).has
	successorHasFollowed := seen != nil && seen.Completed <= n.leadsUntil()
	// "write 3 at a; b follows": b steps down, and a outlasts it.
	outlastsSuccessor := n.leadsUntil() > successor.leadsUntil() && !n.isDeposed
	successorStepsDown := successor.countLeadingAhead() < len(successor.pending)
	return successorHasFollowed || (outlastsSuccessor && successorStepsDown)
}

// tookWrite reports whether an answer is to a write that the node did not decline.
func (t *termTracer) tookWrite(s sighting) bool { return t.roles.Writes(s.Operation) && !s.Declined }
