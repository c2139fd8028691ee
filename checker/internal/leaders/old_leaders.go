package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file looks at what an old leader answered after it was replaced, while no event says whether
// it still had the leader's role:
//
//	n1 leads
//	n2 leads
//	write 2 at n2
//	read 2 at n1, on the path local
//
// The last read tells us two things, and this file records both in one pass.
//
// The first is about n1. It returned a write of its successor, so it has heard of the successor.
// From then on, n1 is assumed to be a follower. That assumption is called up-to-date-follows, and
// addUpToDateAnswer records from when it applies.
//
// The second is about the path local. If n1 was a follower, then followers serve that path, and a
// response on it is no sign of a leader. addToProfile collects such evidence for each service. A
// service is either the writes, or the reads of one path.

// serviceProfile is all that is known about who serves one service.
type serviceProfile struct {
	// isDeclared is set if the history declares that only leaders serve it.
	isDeclared bool
	// followers says whether any node that the events show to be a follower served it, and whether
	// any refused it.
	followers followerResponses
	// These say how old leaders responded that are only assumed to be followers, because they had
	// restarted or had returned a later leader's write.
	refusedAfterRestart, servedAfterRestart, servedWhenUpToDate bool
}

// seemsLeaderOnly reports whether only leaders seem to serve the service. No known follower may have
// served it, and one of these must be true:
//
//   - A known follower refused it.
//   - An old leader refused it after a restart, and no old leader served it while it was assumed to
//     be a follower.
func (s *serviceProfile) seemsLeaderOnly() bool {
	restartedLeadersRefused := s.refusedAfterRestart && !s.servedAfterRestart && !s.servedWhenUpToDate
	return !s.followers.served && (s.followers.refused || restartedLeadersRefused)
}

// oldLeaderSurvey is the state of one call of surveyOldLeaders.
type oldLeaderSurvey struct {
	*indexedHistory
	ends        *tenureEndTable
	laterWrites *laterWriteFinder
	profiles    []serviceProfile
}

// surveyOldLeaders returns the profile of each service. It also updates the table ends, which bounds
// when each leader gave up its role: under up-to-date-follows, an old leader had done so by the time it
// returned a later leader's write.
func surveyOldLeaders(ends *tenureEndTable, followers followerSurvey, laterWrites *laterWriteFinder) []serviceProfile {
	s := &oldLeaderSurvey{indexedHistory: ends.history, ends: ends, laterWrites: laterWrites}
	for i, responses := range followers {
		s.profiles = append(s.profiles, serviceProfile{isDeclared: s.isDeclared[i], followers: responses})
	}
	for n := range s.namedNodes {
		s.surveyNode(n)
	}
	return s.profiles
}

// surveyNode goes through the operations that a node got while its role was unknown. Usually that is
// the time between its replacement and its resignation. But if the history may have missed a
// takeover, the node may have led at any time, so all its operations count.
func (s *oldLeaderSurvey) surveyNode(n *node) {
	takeovers := s.ends.takeovers
	// A gap is a part of the history in which the recorder may have missed a term of the node. A
	// term may also be missing if the history contradicts all-takeovers, the assumption that every
	// takeover is recorded.
	mayMissTerms := s.ends.gaps.hasAnyGap(n) || !takeovers.prover.accepts(verdicts.AssumeAllTakeovers)
	var newest *Term // the newest term that the node has heard of
	// t is the node's latest tenure at the time of op, or nil. A tenure is a period in which the node
	// takes itself for the leader.
	for t, op := range s.ends.tenures.operationsWithTenures(n) {
		isBeforeResignation := t.isReplaced() && op.Invoked < t.resigned.position
		if mayMissTerms || (isBeforeResignation && takeovers.wasReplacedAt(t.term, s.returned(op))) {
			newest = s.addUpToDateAnswer(n, t, op, newest)
			s.addToProfile(t, op)
		}
	}
	slices.Sort(s.ends.followed[n.index].upToDateAnswers)
}

// addUpToDateAnswer checks whether op shows that the node n has heard of a new leader, because it
// returned a write of that leader. If so, it records that n had given up its role by then. t is the
// node's latest tenure, or nil.
//
// Only the first such response for each new leader is news. So newest is the latest term that n had
// heard of before op, and the result is the latest term that n has heard of after op.
func (s *oldLeaderSurvey) addUpToDateAnswer(n *node, t *tenure, op *histories.Operation, newest *Term) *Term {
	next := s.ends.tenures.after(n, t)
	leadsAgain := next != nil && op.Completed >= next.begun
	if op.Outcome != histories.Happened || leadsAgain {
		return newest
	}
	at := s.returned(op)
	current := s.ends.takeovers.termAt(n.leadership, at)
	if current == newest { // the node has nothing more to hear of
		return newest
	}
	// shown is the term in which the value that op returned was written. It is nil unless that is a
	// term of another node, after n last led.
	shown := s.laterWrites.laterTermShownBy(n, op)
	if !shown.isAfter(newest) {
		return newest
	}
	// Suppose that n1, n2 and n3 led in that order, and that the node is n1.
	//
	// If n1 returns a write of the current leader n3, then n1 is a follower now. That is true even if
	// n1 had another term in between that the history missed, so it is recorded for the node as a
	// whole.
	//
	// If n1 returns only a write of n2, then n1 has given up its recorded tenure t. But n1 may have led
	// again after n2, so only the end of t is recorded.
	if shown == current {
		followed := &s.ends.followed[n.index]
		followed.upToDateAnswers = append(followed.upToDateAnswers, at.position)
	}
	if t != nil && (shown == current || t.isReplaced()) {
		s.ends.of(t).gaveUp.addDone(at, verdicts.AssumeUpToDateFollows)
	}
	return shown
}

// addToProfile notes how an old leader responded to an operation, if the node is assumed to be a
// follower by then. There are two reasons to assume that: the node was up to date (up-to-date-follows),
// or it had restarted (returns-following). t is the node's latest tenure, or nil.
func (s *oldLeaderSurvey) addToProfile(t *tenure, op *histories.Operation) {
	service := s.serviceOf(op)
	// The response says nothing about followers if the node may have been elected again.
	if service == noService || !t.isReplaced() || !isProven(s.ends.proveSameTenure(t, op)) {
		return
	}
	profile := &s.profiles[service]
	// gaveUp.doneUnder returns the instant by which the node had given up the role under one
	// assumption. That is the end of time if the assumption does not apply to the node.
	gaveUp := &s.ends.of(t).gaveUp
	hadRestarted := gaveUp.doneUnder(verdicts.AssumeReturnsFollowing).before(s.sent(op))
	wasUpToDate := !s.returned(op).before(gaveUp.doneUnder(verdicts.AssumeUpToDateFollows))
	switch {
	case op.Outcome != histories.Happened:
		profile.refusedAfterRestart = profile.refusedAfterRestart || (hadRestarted && s.isRefusal(t.node, op))
	case wasUpToDate:
		profile.servedWhenUpToDate = true
	case hadRestarted:
		profile.servedAfterRestart = true
	}
}
