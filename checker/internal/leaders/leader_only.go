package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Suppose that n2 has taken over from n1, and n1 then serves an operation. Does n1 still take
// itself for the leader, or in short, does it still have the role? It does if only leaders serve
// such operations, as is true of writes in Redis. This file decides that for each service. The
// writes are one service, and the reads of each path are another.

// leaderOnlyTable decides whether an old leader needed the leader's role to serve an operation. If it
// did, the success of the operation shows that the node still had the role. watchLeaderAnswers builds
// the table.
type leaderOnlyTable struct {
	history *indexedHistory
	// profiles has an entry for each service, that is, for the writes and for the reads of each path.
	profiles []serviceProfile
	// firstFailures has, for each replaced leader and service, the position at which the first
	// failed request was sent. Only requests count that were sent after the start of the fault
	// which ended the leader's term.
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

// proveNeedsRole decides whether a replaced leader needed the role to serve an operation. t is the
// node's tenure (its unbroken time in the role), and the operation was sent during or after t. The
// result is the set of assumptions under which the role was needed, and the kind of evidence. There are
// three ways to know, which are tried in this order:
//
//  1. The history declares that only leaders serve the service. The result is NoAssumptions.
//  2. Followers were asked for the service, and always refused. The result is the assumption
//     leaderOnly.
//  3. The node was cut off, so it cannot have heard of its successor. The result is leaderOnly too,
//     with the evidence CutOff.
//
// Otherwise the result is unproven.
func (table *leaderOnlyTable) proveNeedsRole(t *tenure, op *histories.Operation) (verdicts.Assumptions, verdicts.Evidence) {
	s := table.history.serviceOf(op)
	if s == noService || op.Declined { // a follower that takes no writes may still compare values
		return unproven, ""
	}
	// profile sums up how followers and old leaders responded to this service in the whole history.
	profile := &table.profiles[s]
	switch {
	case profile.isDeclared:
		return verdicts.NoAssumptions, verdicts.EvidenceLeaderOnly // the first way
	case profile.followers.served:
		return unproven, "" // a follower served it, so it needs no role
	}
	// A partition whose end is not recorded seems to last for ever. But if the node acknowledges a
	// write, the partition has more likely healed. So the node does not count as cut off for such a
	// write.
	isCutOff := t.term.wasCutOffAt(op) && (s != writeService || t.term.Fault.Stop != histories.Open)
	failedAt, hasFailed := table.firstFailures[tenureService{t, s}]
	switch {
	case isCutOff && hasFailed && failedAt < op.Invoked:
		// The node failed an earlier request, so it may have stepped down, and now serve as a follower.
		return unproven, ""
	case profile.seemsLeaderOnly() && !profile.servedWhenUpToDate:
		// The second way. servedWhenUpToDate means that some old leader served the service after it had
		// received a later leader's writes. That node was probably a follower by then, so its response
		// would be a counterexample.
		return verdicts.AssumeLeaderOnly, verdicts.EvidenceLeaderOnly
	}
	// Only the third way remains. It is wrong for a service that any node serves in any role, such as
	// etcd's local reads: a node that is cut off goes on serving them after it has stepped down. We
	// suspect such a service if a probable follower served it. That is an old leader that had restarted
	// (servedAfterRestart), or that had received a later leader's writes (servedWhenUpToDate).
	//
	// But ZooKeeper's reads would be suspected too:
	//
	//	n1 is cut off; n2 leads
	//	read at n1          succeeds, since n1 still has the role
	//	read at n1          fails, since n1 has stepped down
	//	the partition heals
	//	read at n1          succeeds with a write of n2, which sets servedWhenUpToDate
	//
	// The failure during the partition shows that the first read did need the role. So
	// servedWhenUpToDate does not count against a node that stopped serving while it was cut off.
	stoppedWhileCutOff := isCutOff && hasFailed && failedAt < t.term.Fault.Stop
	mayNeedNoRole := profile.servedAfterRestart || (profile.servedWhenUpToDate && !stoppedWhileCutOff)
	return provenIf(isCutOff && !mayNeedNoRole, verdicts.AssumeLeaderOnly), verdicts.EvidenceCutOff
}
