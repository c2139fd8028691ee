package leaders

import "github.com/stalemate-io/stalemate/histories"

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

// forwardsWrites reports whether a follower acknowledged a write.
func (table *leaderOnlyTable) forwardsWrites() bool {
	return table.profiles[writeService].followers.served
}

// proveNeedsRole proves that the node of a replaced tenure needed the role to serve an operation, which
// was sent during or after that tenure. The evidence says how that is known.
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
	case isCutOff && hasFailed && failedAt < op.Invoked: // the node may have stepped down, and come back as a follower
		return unproven, ""
	case profile.seemsLeaderOnly() && !profile.servedWhenUpToDate:
		return leaderOnly, LeaderOnly
	}
	// No follower's refusal shows that the service needs the role. But a node that is cut off cannot
	// have heard of its successor, so we take it to be still leading, unless old leaders also serve
	// this after a restart or when they are up to date. They may then have served it as followers all
	// along, as etcd does. Up-to-date answers do not count if this node stopped serving while cut
	// off, as ZooKeeper does.
	stoppedWhileCutOff := isCutOff && hasFailed && failedAt < t.term.Fault.Stop
	mayNeedNoRole := profile.servedWhenUpToDate && !stoppedWhileCutOff
	return provenIf(isCutOff && !profile.servedAfterRestart && !mayNeedNoRole, leaderOnly), CutOff
}
