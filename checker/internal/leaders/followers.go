package leaders

import "github.com/stalemate-io/stalemate/internal/histories"

// followerSurvey records what followers do with requests. Later stages use it to tell which
// operations need the leader's role. For example, if followers always refuse reads on the path
// "linearizable", then an old leader that serves this path probably still has the role.
//
// The survey has one entry for each service, which is a class of requests: all writes are one
// service, and the reads of each path are another. Services that the history declares to be
// leader-only are not surveyed.
type followerSurvey []followerResponses

// followerResponses says whether any follower served an operation of one service, and whether any
// refused one. The survey of a service ends when a follower serves it.
type followerResponses struct{ served, refused bool }

// forwardsWrites reports whether a follower acknowledged a write, which it must have forwarded to
// the leader. In such a system, a write at a node does not show that the node leads.
func (s followerSurvey) forwardsWrites() bool { return s[writeService].served }

// surveyFollowers looks at each operation that was sent to a follower. A node counts as a follower
// outside its tenures, which are the times in which it takes itself for the leader: that is, before
// its first tenure, and after it has resigned.
func surveyFollowers(history *indexedHistory, tenures *tenureTable) followerSurvey {
	survey := make(followerSurvey, serviceCount(history.h))
	for n := range history.namedNodes {
		for t, op := range tenures.operationsWithTenures(n) {
			if t != nil && t.resigned.position >= op.Invoked {
				continue // the node had been leader, and had not resigned yet
			}
			switch s := history.serviceOf(op); {
			case s == noService || survey[s].served || history.isDeclared[s]:
				// There is nothing to learn about this service.
			case op.Outcome != histories.Happened:
				survey[s].refused = survey[s].refused || history.isRefusal(n, op)
			default:
				survey[s].served = returnedBeforeTenure(tenures, op, s, tenures.after(n, t))
			}
		}
	}
	return survey
}

// returnedBeforeTenure reports whether an operation of the service s returned before the next tenure
// of its node, which may be nil. If it did not, the node may have served the operation as leader.
func returnedBeforeTenure(tenures *tenureTable, op *histories.Operation, s service, next *tenure) bool {
	returned := tenures.history.returned(op)
	switch {
	case next == nil:
		return true
	case next.isResumed: // the node got the role back without a takeover, at some time after resumedAfter
		return returned.before(next.resumedAfter)
	}
	// A takeover is recorded some time after it happens. from is the earliest plausible time of the
	// takeover. isBounded is false if the history gives no useful hint at that time.
	from, isBounded := tenures.plausibleStart(next.term)
	if returned.before(from) {
		return true
	}
	// The operation returned after from, so the node may already have led. But without a hint, from
	// may be as early as the previous takeover, which would exclude far too much. In that case, a
	// read that returned before the takeover was recorded counts as a follower's. A write does not,
	// because a write is more often a sign that the node has already taken over.
	return !isBounded && s != writeService && op.Completed < next.begun
}
