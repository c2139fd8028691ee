package runcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds nodes that were still down at the end of a run, after all faults had been
// healed. The history shows that only through failed reads.
//
// Not every failed read is a sign, though. A system may have several read paths, which are ways to
// read. On some paths only the leader serves, and a healthy follower refuses every read. So this
// file first finds the paths that followers serve, from the time before the first fault. It then
// counts the failures on these paths after the last fault.

// minNodeSwitches is how many switches show that followers serve a read path. A switch is a read of
// a key that returns to a node which served that key earlier:
//
//	n1 n1 n1 n1 n1    no switch: only the leader may be serving
//	n1 n1 n2 n2 n2    no switch: the leader may have changed
//	n1 n2 n1 n2 n1    three switches: both nodes serve at the same time
//
// The switches of all keys on a path are added up. The value is a judgement.
const minNodeSwitches = 3

// A node counts as down only if at least minFailedReads reads failed in a row, over at least
// minDowntime. The values are a judgement: lower ones would warn of a node that is merely slow to
// reconnect, and higher ones would miss a dead node in a short run.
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
// and went on until the run ended. end is when the run's last read on a path for followers was
// sent. The last failure may be up to minDowntime before that.
func (s failureStreak) showsNodeDown(end int64) bool {
	lastedLong := s.to-s.from >= minDowntime
	lastedUntilEnd := end-s.to <= minDowntime
	return s.reads >= minFailedReads && lastedLong && lastedUntilEnd
}

// nodesDownDoubts returns a doubt for each node that was down at the end. It returns nothing if
// the run has already reported such nodes itself.
func nodesDownDoubts(info *runs.Info, h *histories.History) (notes []verdicts.Note) {
	spans := h.FaultSpans()
	if len(spans) == 0 || info.HasNote(verdicts.CodeNodesDown) || len(info.NotRestarted) > 0 {
		return nil
	}
	var lastFaultEnd int32 // a position in the history, as is op.Invoked
	for _, f := range spans {
		lastFaultEnd = max(lastFaultEnd, f.Stop)
	}
	served := pathsServedByFollowers(h, spans[0].Start)
	// Go through the operations after the last fault. Any success at a node resets its streak, and
	// a read that did not succeed on a path for followers extends it.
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
			notes = append(notes, newNote(verdicts.CodeNodesDown, fmt.Sprintf("down at the end, with no fault in force: %s, where all %d reads from %s on failed; look in its log for why",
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

// pathsServedByFollowers returns a map that is true for a node and a read path if followers serve
// that path, and the node has served a read on it. It looks only at the operations before the given
// position in the history. See minNodeSwitches for the method.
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
		// Count a switch if this node has served the key before, but another node served it last.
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
