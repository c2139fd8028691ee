package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// needsFinalReadOfEveryNode reports whether convergence stays open if some node has no final read.
//
// It does not if the history keeps ordered lag, which is stronger, and the nodes without such a read serve none: only leaders
// do, or they were asked at the end and refused. A node that nobody asked may hold a state of its own, and one that was
// behind when it last answered may be stuck.
func (j *judgement) needsFinalReadOfEveryNode() bool {
	if j.answers[OrderedLag] != Holds || len(j.h.Nodes) < 2 {
		return true
	}
	final := recorded.FinalReads(j.h)
	isLeaderOnly := leaderOnlyPaths(j.h, false)
	servesFollowers := false
	gotFinalRequest := map[int16]bool{}
	lastReads := map[replica]*histories.Operation{}
	for _, op := range j.view.Operations {
		gotFinalRequest[op.Node] = gotFinalRequest[op.Node] || op.Node == 0 || (op.F == histories.Read && op.Invoked > final)
		if j.isRead(op) && !isLeaderOnly[op.Path] {
			servesFollowers = true
			lastReads[replica{op.Key, op.Node}] = op
		}
	}
	for _, read := range lastReads {
		if read.Invoked < final && j.answers[Linearizable] != Holds && j.pathIndex.AnyMayBeStale(read) {
			return true
		}
	}
	return servesFollowers && slices.Contains(slices.Collect(maps.Values(gotFinalRequest)), false)
}
