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

// minNodeSwitches tells the paths that followers serve from the paths that only a leader serves.
// Before the first fault, one leader serves all reads of a key on the latter, so they do not go back
// and forth between nodes. A switch is a read at a node that has served the key before, but not
// most recently. For example, reads at n1, n2, n1, n2 and n1 have three switches.
const minNodeSwitches = 3

// The thresholds of failureStreak.showsNodeDown.
const (
	minFailedReads = 3
	minDowntime    = int64(2 * time.Second)
)

// failureStreak counts the reads that have failed at a node since its last successful operation,
// and has the times of the first and the last.
type failureStreak struct {
	reads    int
	from, to int64
}

// showsNodeDown reports whether the failures are too many and too long to be a brief disturbance,
// and lasted until about end, the time of the last counted read at any node.
func (s failureStreak) showsNodeDown(end int64) bool {
	lastedLong := s.to-s.from >= minDowntime
	lastedUntilEnd := end-s.to <= minDowntime
	return s.reads >= minFailedReads && lastedLong && lastedUntilEnd
}

// nodesDownWarnings returns a warning for each node that was down at the end. It returns nothing if
// the run has already reported such nodes itself.
func nodesDownWarnings(info *runs.Info, h *histories.History) (notes []checker.Note) {
	spans := h.FaultSpans()
	if len(spans) == 0 || hasNote(info, checker.CodeNodesDown) || len(info.NotRestarted) > 0 {
		return nil
	}
	var lastFaultEnd int32 // a position in the history, as is op.Invoked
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
		if s.showsNodeDown(end) {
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
		if op.Outcome != histories.Happened || op.Node == 0 || op.Path == 0 { // 0 means no node, or no read path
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
	leaderOnly := h.LeaderOnly().Paths // what the system itself declares overrides the heuristic
	served := map[nodePath]bool{}
	for at, nodes := range servers {
		for _, node := range nodes {
			served[nodePath{node, at.path}] = switches[at.path] >= minNodeSwitches && !slices.Contains(leaderOnly, h.Paths[at.path])
		}
	}
	return served
}
