package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// needsFinalReadOfEveryNode reports whether eventual consistency must stay undecided if some node
// has no final read, which is a read after the system has settled. judgeEventual calls it.
//
// Usually it must, because the unread node may hold a different value. But in many systems only the
// leader serves reads, and such a system could then never pass:
//
//	write 1 at n1, the leader
//	n2 takes over, and the system settles
//	a read at n1 is refused, since n1 is a follower now
//	read 1 at n2
//
// So the missing read is excused if all of the following are true:
//
//   - The history keeps ordered lag, which is stronger than eventual consistency.
//   - No node's last read was possibly stale and came before the final reads. Such a node may be
//     stuck.
//   - Only leaders serve the reads, or else every node was sent a final read, even if it refused. A
//     node that was not tried may hold a state of its own.
//
// The second rule does not apply to read paths that only leaders serve, or to a linearizable
// history.
func (j *judgement) needsFinalReadOfEveryNode() bool {
	// History.Nodes always begins with the unnamed node, so fewer than two means that no node is
	// named.
	if j.answers[OrderedLag] != Holds || len(j.h.Nodes) < 2 {
		return true
	}
	final := recorded.FinalReads(j.h)
	isLeaderOnly := leaderOnlyPaths(j.h, false /* onlyClusterLeaders */)
	followersServeReads := false
	gotFinalRequest := map[int16]bool{}
	lastReads := map[replica]*histories.Operation{}
	for _, op := range j.view.Operations {
		// Every node that took part gets an entry. Node 0 is the unnamed node, which needs no read.
		isFinalRequest := op.F == histories.Read && op.Invoked > final
		gotFinalRequest[op.Node] = gotFinalRequest[op.Node] || op.Node == 0 || isFinalRequest
		if j.isRead(op) && !isLeaderOnly[op.Path] {
			followersServeReads = true
			lastReads[replica{op.Key, op.Node}] = op
		}
	}
	for _, read := range lastReads {
		if read.Invoked < final && j.answers[Linearizable] != Holds && j.pathIndex.AnyMayBeStale(read) {
			return true
		}
	}
	hasUntriedNode := slices.Contains(slices.Collect(maps.Values(gotFinalRequest)), false)
	return followersServeReads && hasUntriedNode
}
