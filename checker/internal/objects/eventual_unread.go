package objects

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// needsFinalReadOfEveryNode reports whether eventual consistency must stay undecided if some node
// has no final read. A final read is a successful read after the system has settled.
//
// Usually the answer is yes, because the unread node may hold a different value. But in many
// systems only the leader serves reads, and such a system could then never pass:
//
//	write 1 at n1, the leader
//	n2 takes over, and the system settles
//	a read at n1 is refused, since n1 is a follower now
//	read 1 at n2
//
// So a missing final read is excused, unless there is one of three reasons to distrust the node:
//
//   - The history is not known to keep ordered lag, a level that is stronger than eventual
//     consistency.
//   - A node may be stuck: its last read of a key may have been stale, and it has no final read of
//     that key. This does not apply to paths that only leaders serve, or to a linearizable history.
//   - Followers serve reads, and some node was not even sent a final read. That node may hold a
//     state of its own. A node that was sent a final read and refused it, like n1 above, is
//     excused.
func (j *judgement) needsFinalReadOfEveryNode() bool {
	// History.Nodes always begins with the unnamed node, so fewer than two means that no node is
	// named.
	if j.answers[verdicts.OrderedLag] != verdicts.Holds || len(j.History.Nodes) < 2 {
		return true
	}
	final := recorded.FinalReads(j.History)
	isLeaderOnly := leaders.LeaderOnlyPaths(j.History, false /* onlyClusterLeaders */)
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
		if read.Invoked < final && j.answers[verdicts.Linearizable] != verdicts.Holds && j.pathIndex.AnyMayBeStale(read) {
			return true // the node may be stuck
		}
	}
	hasUntriedNode := slices.Contains(slices.Collect(maps.Values(gotFinalRequest)), false)
	return followersServeReads && hasUntriedNode
}
