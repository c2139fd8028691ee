package html

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// thin returns the operations that a page contains, in order. If there are at most
// limit, it returns all. Otherwise it keeps everything that the picture or an anomaly
// consists of: what changes a key, what the witnesses name, what contradicts one
// order, and each read that differs from the read before or after it in its lane. The
// reads within a run of equal ones only add marks to the picture; as many of these
// are kept as fit, evenly spread.
func thin(h *histories.History, line *checker.Timeline, witnesses map[int32]bool, limit int) []int32 {
	n := len(h.Operations)
	all := make([]int32, 0, min(n, limit))
	inner := make([]bool, n)
	count := 0
	if n > limit {
		inner, count = innerReads(h, line, witnesses)
	}
	// Of count inner reads, room are kept: each one at which the share of those that may
	// be kept grows past a whole number.
	room := max(0, limit-(n-count))
	seen := 0
	for i := range n {
		if inner[i] {
			before := seen * room / max(count, 1)
			seen++
			if seen*room/max(count, 1) == before {
				continue
			}
		}
		all = append(all, int32(i))
	}
	return all
}

// lane identifies the reads that follow each other: those of one key through one node
// and path.
type lane struct {
	node, path int16
	process    int32 // if the node is unknown
	key        int32
}

func laneOf(op *histories.Operation) lane {
	l := lane{node: op.Node, path: op.Path, key: op.Key, process: -1}
	if op.Node == 0 {
		l.process = op.Process
	}
	return l
}

// innerReads marks the reads that are equal to both neighbours in their lane, and counts them.
func innerReads(h *histories.History, line *checker.Timeline, witnesses map[int32]bool) (inner []bool, count int) {
	inner = make([]bool, len(h.Operations))
	last := make(map[lane]int32)  // the last read of each lane
	before := make(map[lane]bool) // whether it is equal to the one before it
	like := func(a, b int32) bool {
		x, y := &line.Seen[a], &line.Seen[b]
		return h.Operations[a].Result == h.Operations[b].Result && x.Place == y.Place && (x.Missed < 0) == (y.Missed < 0)
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read || op.Outcome != histories.Happened {
			continue
		}
		at := laneOf(op)
		previous, some := last[at]
		same := some && like(previous, int32(i))
		if same && before[at] && !witnesses[previous] && line.Broken[previous] == "" {
			inner[previous] = true
			count++
		}
		last[at], before[at] = int32(i), same
	}
	return inner, count
}
