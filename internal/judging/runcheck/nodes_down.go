package runcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/timetext"
	"github.com/stalemate-io/stalemate/runs"
)

// This file warns of nodes that were still down at the end of a run, after all faults had been
// healed. The history shows that only indirectly, through failed reads. But a healthy follower also
// fails the reads that only a leader may serve. So only failures on read paths (ways to read) that
// followers serve are counted.

const (
	// Followers are taken to serve a path if its reads of a key switched back to an earlier node at
	// least minNodeSwitches times before the first fault. A single leader would serve them all.
	minNodeSwitches = 3
	// A node counts as down if at least minFailedReads failed there in a row, over at least
	// minDowntime, and the last of them was at most minDowntime before the end of all such reads.
	minFailedReads = 3
	minDowntime    = int64(2 * time.Second)
)

// failureStreak counts the reads that have failed at a node since its last successful operation,
// and has the times of the first and the last.
type failureStreak struct {
	reads    int
	from, to int64
}

// nodesDownWarnings returns a warning for each node that was down at the end. It returns nothing if
// the run has already reported such nodes itself.
func nodesDownWarnings(info *runs.Info, h *histories.History) (notes []checker.Note) {
	spans := h.FaultSpans()
	if len(spans) == 0 || hasNote(info, checker.CodeNodesDown) || len(info.NotRestarted) > 0 {
		return nil
	}
	var lastFaultEnd int32
	for _, f := range spans {
		lastFaultEnd = max(lastFaultEnd, f.Stop)
	}
	served := pathsServedByFollowers(h, spans[0].Start)
	streaks := make([]failureStreak, len(h.Nodes))
	var end int64 // when the last read on a path for followers was sent
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Invoked < lastFaultEnd {
			continue
		}
		isFollowerPath := served[nodePath{op.Node, op.Path}]
		if isFollowerPath {
			end = op.Call
		}
		switch s := &streaks[op.Node]; {
		case op.Outcome == histories.Happened:
			*s = failureStreak{}
		case isFollowerPath && s.reads == 0:
			*s = failureStreak{reads: 1, from: op.Call, to: op.Call}
		case isFollowerPath:
			s.reads++
			s.to = returnOrCall(op)
		}
	}
	for node, s := range streaks {
		if s.reads >= minFailedReads && s.to-s.from >= minDowntime && end-s.to <= minDowntime {
			notes = append(notes, newNote(checker.CodeNodesDown, fmt.Sprintf("down at the end, with no fault in force: %s, where all %d reads from %s on failed; look in its log for why",
				h.Nodes[node], s.reads, timetext.Time(time.Duration(s.from)))))
		}
	}
	return notes
}

func returnOrCall(op *histories.Operation) int64 {
	if op.Return == histories.OpenTime {
		return op.Call
	}
	return op.Return
}

type nodePath struct{ node, path int16 }

// pathsServedByFollowers returns the pairs of a node and a read path on which the node serves reads
// even as a follower. It looks only at the operations before the given position.
func pathsServedByFollowers(h *histories.History, before int32) map[nodePath]bool {
	type keyPath struct {
		key  int32
		path int16
	}
	servers := map[keyPath][]int16{} // the nodes that served such reads, with the most recent one last
	switches := make([]int, len(h.Paths))
	for i := 0; i < len(h.Operations) && h.Operations[i].Invoked < before; i++ {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || op.Node == 0 || op.Path == 0 {
			continue
		}
		at := keyPath{op.Key, op.Path}
		nodes := servers[at]
		if n := slices.Index(nodes, op.Node); n < 0 {
			servers[at] = append(nodes, op.Node)
		} else if n < len(nodes)-1 {
			switches[op.Path]++
			servers[at] = append(slices.Delete(nodes, n, n+1), op.Node)
		}
	}
	leaderOnly := h.LeaderOnly().Paths
	served := map[nodePath]bool{}
	for at, nodes := range servers {
		for _, node := range nodes {
			served[nodePath{node, at.path}] = switches[at.path] >= minNodeSwitches && !slices.Contains(leaderOnly, h.Paths[at.path])
		}
	}
	return served
}
