package loss

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A system may have several read paths, such as a linearizable one and a cache. If the cache lacks
// a write, the linearizable path can show that the write is not lost, but only if it was read late
// enough. This file checks that for the decision about lost writes.

// leavesLossOpen reports whether a write may be lost although one read path is linearizable. A
// linearizable path usually rules out a loss, but not in this history:
//
//	write 1
//	read 1 on the linearizable path
//	write 2
//	read 2 from the cache of n1
//	read 1 from the cache of n1
//
// Either the cache went back, or the write of 2 is lost. The linearizable path was read too early to
// tell, so the result is true. Had it been read once more at the end, it would have shown that the 2
// still exists.
//
// So each possibly stale read on another path needs a confirmation: a linearizable read of the same
// key that begins afterwards. If a node returns the same stale value several times in a row, only the
// first of these reads needs a confirmation.
//
// isLinearizable has an element for each of History.Paths.
func leavesLossOpen(h *histories.History, index *written.Index, isLinearizable []bool) bool {
	final := recorded.FinalReads(h) // the position from which the system has settled
	// A copy is a key as one node serves it on one path.
	type copyOfKey struct {
		recorded.NodeAndPath
		key written.Key
	}
	lastResult := map[copyOfKey]histories.Step{}
	wasStale := map[copyOfKey]bool{}
	// For each key, lackedAt is the end of the last read that needs a confirmation, and confirmedAt is
	// the start of the last linearizable read. Both are positions in the history.
	lackedAt := map[written.Key]int32{}
	confirmedAt := map[written.Key]int32{}
	for i := range h.Operations {
		op := &h.Operations[i]
		for read := range written.Accesses(h, op) {
			if read.Changes() || op.Outcome != histories.Happened {
				continue
			}
			if isLinearizable[op.Path] {
				confirmedAt[read.Key] = op.Invoked
				continue
			}
			at := copyOfKey{recorded.NodeAndPath{Node: op.Node, Path: op.Path}, read.Key}
			repeatsStaleValue := wasStale[at] && lastResult[at] == read.Step
			if repeatsStaleValue {
				continue
			}
			lastResult[at] = read.Step
			wasStale[at] = index.MayBeStale(op, read)
			if wasStale[at] {
				// Once the system has settled, a linearizable read confirms the key whether it
				// comes before or after this read.
				lackedAt[read.Key] = min(op.Completed, final)
			}
		}
	}
	for key, position := range lackedAt {
		if confirmedAt[key] <= position {
			return true
		}
	}
	return false
}
