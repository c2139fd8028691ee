package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// This file looks at what old leaders did between their replacement and their resignation, when no
// event says which role they had. It learns two things:
//
//   - From when each old leader is assumed to be a follower, because it is up to date: it returned a
//     later leader's write. That assumption is upToDateFollows. A node that has restarted is assumed to
//     be a follower too, by returnsFollowing.
//   - Which services, that is, writes or reads of a path, old leaders still served once they are assumed
//     to be followers. Such a service may not need the leader's role.
//
// A term runs from one recorded takeover to the next. A tenure is the time in which a node takes itself
// for the leader, and its gaveUp has the bounds on the end of that time, each under some assumption.

// serviceProfile is all that is known about who serves one service.
type serviceProfile struct {
	// isDeclared is set if the history declares that only leaders serve it.
	isDeclared bool
	// followers says how nodes responded that the events show to be followers.
	followers followerResponses
	// These say how old leaders responded that are only assumed to be followers, because they had
	// restarted or had returned a later leader's write.
	refusedAfterRestart, servedAfterRestart, servedWhenUpToDate bool
}

// seemsLeaderOnly reports whether followers were asked for the service, and never served it. If no
// known follower was asked, restarted leaders stand in for followers.
func (s *serviceProfile) seemsLeaderOnly() bool {
	restartedLeadersRefused := s.refusedAfterRestart && !s.servedAfterRestart && !s.servedWhenUpToDate
	return !s.followers.served && (s.followers.refused || restartedLeadersRefused)
}

type oldLeaderSurvey struct {
	*indexedHistory
	ends        *tenureEndTable
	laterWrites *laterWriteFinder
	profiles    []serviceProfile
}

// surveyOldLeaders returns the profile of each service. It also adds the bounds under
// up-to-date-follows to ends.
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

// surveyNode goes through the operations that a node got while its role was unknown. If terms may be
// missing, its role is never known.
func (s *oldLeaderSurvey) surveyNode(n *node) {
	takeovers := s.ends.takeovers
	mayMissTerms := s.ends.gaps.hasAnyGap(n) || !takeovers.prover.accepts(allTakeovers)
	var newest *Term // the newest term that the node has heard of
	for t, op := range s.ends.tenures.operationsWithTenures(n) {
		isBeforeResignation := t.isReplaced() && op.Invoked < t.resigned.position
		if mayMissTerms || (isBeforeResignation && takeovers.wasReplacedAt(t.term, s.returned(op))) {
			newest = s.addUpToDateAnswer(n, t, op, newest)
			s.addToProfile(t, op)
		}
	}
	slices.Sort(s.ends.followed[n.index].upToDateAnswers)
}

// addUpToDateAnswer notes that a node was a follower, if an operation shows that the node has heard of
// a later term than newest. t is the node's tenure, or nil. The result is the newest term that the node
// has heard of now.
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
	shown := s.laterWrites.laterTermShownBy(n, op)
	if !shown.isAfter(newest) {
		return newest
	}
	// Only a write of the current leader also rules out a role from a missing term. A write of an older
	// leader ends just the recorded tenure.
	if shown == current {
		followed := &s.ends.followed[n.index]
		followed.upToDateAnswers = append(followed.upToDateAnswers, at.position)
	}
	if t != nil && (shown == current || t.isReplaced()) {
		s.ends.of(t).gaveUp.addDone(at, upToDateFollows)
	}
	return shown
}

// addToProfile notes how a node responded to an operation, if the node is assumed to have given up the
// tenure t by then. t may be nil.
func (s *oldLeaderSurvey) addToProfile(t *tenure, op *histories.Operation) {
	service := s.serviceOf(op)
	// The response says nothing about followers if the node may have been elected again.
	if service == noService || !t.isReplaced() || !hasEvidence(s.ends.proveSameTenure(t, op)) {
		return
	}
	profile := &s.profiles[service]
	gaveUp := &s.ends.of(t).gaveUp
	hadRestarted := gaveUp.doneUnder(returnsFollowing).before(s.sent(op))
	wasUpToDate := !s.returned(op).before(gaveUp.doneUnder(upToDateFollows))
	switch {
	case op.Outcome != histories.Happened:
		profile.refusedAfterRestart = profile.refusedAfterRestart || (hadRestarted && s.isRefusal(t.node, op))
	case wasUpToDate:
		profile.servedWhenUpToDate = true
	case hadRestarted:
		profile.servedAfterRestart = true
	}
}
