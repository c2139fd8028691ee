package leaders

import "github.com/stalemate-io/stalemate/histories"

// A node has the role while it takes itself for the leader, and a tenure is an unbroken time in which it
// does. A service is a kind of operation: the writes, or the reads of one path. Some services need the
// role, such as the writes in Redis. The history may declare that, and otherwise this file infers it from
// what followers and old leaders did.

// leaderOnlyTable decides whether an old leader needed the leader's role to serve an operation. If it
// did, the success of the operation shows that the node still had the role. watchLeaderAnswers builds
// the table.
type leaderOnlyTable struct {
	history *indexedHistory
	// profiles has an entry for each service, that is, for the writes and for the reads of each path.
	profiles []serviceProfile
	// firstFailures has the position at which a replaced leader was first sent a request that failed,
	// after the start of the fault that ended its term.
	firstFailures map[tenureService]int32
}

type tenureService struct {
	tenure  *tenure
	service service
}

// addFailure notes a failed operation in firstFailures, unless that has an earlier one.
func (table *leaderOnlyTable) addFailure(t *tenure, s service, op *histories.Operation) {
	if _, hasFailed := table.firstFailures[tenureService{t, s}]; !hasFailed {
		table.firstFailures[tenureService{t, s}] = op.Invoked
	}
}

// forwardsWrites reports whether a follower acknowledged a write.
func (table *leaderOnlyTable) forwardsWrites() bool {
	return table.profiles[writeService].followers.served
}

// proveNeedsRole proves that the node of a replaced tenure needed the role to serve an operation, which
// was sent during or after that tenure. The result is fact if the history declares it, the assumption
// leaderOnly if it is inferred, and otherwise unproven. The evidence says how it is known.
func (table *leaderOnlyTable) proveNeedsRole(t *tenure, op *histories.Operation) (Assumptions, Evidence) {
	s := table.history.serviceOf(op)
	if s == noService {
		return unproven, ""
	}
	profile := &table.profiles[s]
	switch {
	case profile.isDeclared:
		return fact, LeaderOnly
	case profile.followers.served:
		return unproven, ""
	}
	// If the end of a partition is not recorded, a successful write more likely shows that it is over.
	isCutOff := t.term.wasCutOffAt(op) && (s != writeService || t.term.Fault.Stop != histories.Open)
	failedAt, hasFailed := table.firstFailures[tenureService{t, s}]
	switch {
	case isCutOff && hasFailed && failedAt < op.Invoked:
		// The node failed an earlier request, so it may have stepped down, and now serve as a follower.
		return unproven, ""
	case profile.seemsLeaderOnly() && !profile.servedWhenUpToDate:
		// Followers refuse the service, and no old leader served it after hearing of its successor.
		return leaderOnly, LeaderOnly
	}
	// No follower's refusal shows that the service needs the role. But a node that is cut off cannot
	// have heard of its successor, so we take it to be still leading. That is unsafe if old leaders also
	// serve this after a restart, or when they have a later leader's writes. They may then have served
	// it as followers all along, as in etcd.
	//
	// ZooKeeper's old leaders serve reads when they are up to date too, but stop serving while they are
	// cut off. If this node did so, its answers up to then did need the role.
	stoppedWhileCutOff := isCutOff && hasFailed && failedAt < t.term.Fault.Stop
	mayNeedNoRole := profile.servedAfterRestart || (profile.servedWhenUpToDate && !stoppedWhileCutOff)
	return provenIf(isCutOff && !mayNeedNoRole, leaderOnly), CutOff
}
