package readpath

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// ReadsOfSilentPaths returns the number of attempted reads for each silent path, and 0 for every
// other path. It is indexed like History.Paths.
func ReadsOfSilentPaths(h *histories.History, m *catalog.Descriptor) []int {
	roles := m.RolesIn(h)
	failed := make([]int, len(h.Paths))
	answered := make([]bool, len(h.Paths))
	// History.Paths always begins with the unnamed path.
	silent := len(h.Paths) - 1
	for i := 0; i < len(h.Operations) && silent > 0; i++ {
		switch op := &h.Operations[i]; {
		case op.Path == 0 || answered[op.Path]:
		case op.Outcome == histories.Happened && (roles.Reads(op) || op.F.HasSteps()): // a read or a transaction
			answered[op.Path] = true
			failed[op.Path] = 0
			silent--
		case roles.Reads(op):
			failed[op.Path]++
		}
	}
	return failed
}

// NodesWithoutFinalAnswer returns one message for each node and path that fell silent at the end.
// final is the position at which the final reads begin. A node fell silent if it answered reads
// about leaders before final, and none afterwards, while other nodes still answered on that path.
// The function compares the two periods because a history may not record unanswered reads.
//
// Keys that hold data, and paths that only controllers serve, are left out. Only the leader answers
// such reads, and by the end the leader may be another node.
func NodesWithoutFinalAnswer(h *histories.History, final int32) (why []string) {
	const valuesAreLeaders = true
	scopes := leaders.ScopesOf(h, valuesAreLeaders)
	answeredBefore := map[recorded.NodeAndPath]bool{}
	answeredAfter := map[recorded.NodeAndPath]bool{}
	pathsWithFinalReads := map[int16]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		switch at := (recorded.NodeAndPath{Node: op.Node, Path: op.Path}); {
		case op.F != histories.Read || op.Outcome != histories.Happened || !scopes.NamesLeaders(op):
			// Only successful reads about leaders count.
		case op.Invoked < final:
			answeredBefore[at] = true
		default:
			answeredAfter[at] = true
			pathsWithFinalReads[op.Path] = true
		}
	}
	if len(pathsWithFinalReads) == 0 {
		return []string{"no node answered the final reads"}
	}
	const onlyClusterLeaders = true
	isLeaderOnly := leaders.LeaderOnlyPaths(h, onlyClusterLeaders)
	for at := range answeredBefore {
		if pathsWithFinalReads[at.Path] && !answeredAfter[at] && !isLeaderOnly[at.Path] {
			why = append(why, fmt.Sprintf("%s answered none of the final reads over the path %s", h.Nodes[at.Node], h.Paths[at.Path]))
		}
	}
	slices.Sort(why)
	return why
}
