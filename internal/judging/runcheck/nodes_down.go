package runcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/runs"
)

const (
	// Followers serve a path if its reads of one key went back and forth between nodes so many times.
	minNodeSwitches = 3
	// A node is down if so many reads failed there, for at least downFor. The last was at most that long before the end.
	minFailedReads = 3
	minDowntime    = int64(2 * time.Second)
)

// failureStreak is the reads that have failed at a node since it last served anything.
type failureStreak struct {
	reads    int
	from, to int64
}

// nodesDownWarnings returns a warning for each node that served nothing at the end, although the faults were over. Only
// failures on paths that followers serve count: on any other, a history does not tell a dead node from one that refuses.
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
	var end int64 // of the reads on such paths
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
			notes = append(notes, newNote(checker.CodeNodesDown, fmt.Sprintf("down at the end, with no fault in force: %s, where all %d reads from %.1f s on failed; look in its log for why",
				h.Nodes[node], s.reads, time.Duration(s.from).Seconds())))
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

// pathsServedByFollowers returns the paths that each node served, before some position, at the same time as other nodes.
func pathsServedByFollowers(h *histories.History, before int32) map[nodePath]bool {
	type keyPath struct {
		key  int32
		path int16
	}
	servers := map[keyPath][]int16{} // the last one at the end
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
