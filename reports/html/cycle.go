package html

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/algorithms/cycle"
)

// arrow means that one operation of a witness comes before another, and why. Its ends
// are positions in the witness.
type arrow struct {
	from, to int
	why      string
	// sentence replaces why if the verdict has the arrow.
	sentence string
}

// inferArrows finds the cycle that a witness proves: operations each of which has to come
// before the next, and the last before the first. Kinds that are about one order are
// proved by the order of states, of writes in real time and of each observer's and
// client's operations. If those form no cycle, real time between any two operations
// does, as linearizability requires. If there is no cycle at all, it returns which
// write each read saw.
func inferArrows(h *histories.History, line *checker.Timeline, operations []int32) []arrow {
	for _, strict := range []bool{false, true} {
		if cycle := shortestCycle(len(operations), relations(h, line, operations, strict)); cycle != nil {
			return cycle
		}
	}
	var reads []arrow
	for _, a := range relations(h, line, operations, false) {
		if a.why == whyRead {
			reads = append(reads, a)
		}
	}
	return reads
}

// Why one operation comes before another.
const (
	whyRead       = "was read by"
	whyVersion    = "has the same version as"
	whyOverwrites = "is followed by"
	whyNotYet     = "had not seen"
	whyOver       = "was over before"
	whyObserver   = "came, at the same node, before"
	whyClient     = "came, from the same client, before"
)

// relations returns every pair of operations whose order is known.
func relations(h *histories.History, line *checker.Timeline, operations []int32, strict bool) []arrow {
	var out []arrow
	for i, a := range operations {
		for j, b := range operations {
			if i == j {
				continue
			}
			x, y := &h.Operations[a], &h.Operations[b]
			if why := byState(x, y, line.Seen[a].Place, line.Seen[b].Place); why != "" {
				out = append(out, arrow{from: i, to: j, why: why})
			}
			if x.Completed >= y.Invoked {
				continue
			}
			read := x.F == histories.Read && y.F == histories.Read
			switch {
			case read && x.Node == y.Node && x.Node > 0:
				out = append(out, arrow{from: i, to: j, why: whyObserver})
			case x.Process == y.Process:
				out = append(out, arrow{from: i, to: j, why: whyClient})
			case strict || x.F != histories.Read && y.F != histories.Read:
				out = append(out, arrow{from: i, to: j, why: whyOver})
			}
		}
	}
	return out
}

// byState returns what the order of one key's states implies for two operations.
func byState(x, y *histories.Operation, a, b int32) string {
	if x.Key != y.Key || a == checker.NoPlace || b == checker.NoPlace {
		return ""
	}
	xReads, yReads := x.F == histories.Read, y.F == histories.Read
	switch {
	case x.F == histories.Write && yReads && a == b && x.Argument != y.Result:
		return whyVersion
	case !xReads && yReads && a == b:
		return whyRead
	case xReads && !yReads && a < b:
		return whyNotYet
	case !xReads && !yReads && a < b:
		return whyOverwrites
	}
	return ""
}

// shortestCycle returns the shortest cycle, or nil if there is none. Witnesses are
// small.
func shortestCycle(n int, all []arrow) []arrow {
	next := make([][]arrow, n)
	starts := make([]int32, n)
	for i := range starts {
		starts[i] = int32(i)
	}
	for _, a := range all {
		next[a.from] = append(next[a.from], a)
	}
	return cycle.Shortest(n, starts, func(i int32) []arrow { return next[i] }, func(a arrow) int32 { return int32(a.to) })
}
