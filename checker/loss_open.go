package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A system may have several read paths, such as a linearizable one and a cache. If the cache lacks
// a write, the linearizable path can show that the write is not lost, but only if it was read late
// enough. This file checks that for loss_decision.go.

// leavesLossOpen reports whether some path is linearizable, and yet does not show that the writes
// which other paths lack still exist. It returns false if the history keeps ordered lag (reads
// are only old, and agree on one order of the writes), which already rules out a loss.
//
//	write 1
//	read 1 on the path sync    shows nothing about the write of 2
//	write 2
//	read 2 at n1
//	read 1 at n1
//
// Here n1 went back to 1 on another path, and no later read on the path sync shows that the write
// of 2 still exists, so the result is true.
//
// A linearizable read reflects every write that was acknowledged before it began. So a key is
// confirmed if such a read begins after the last time that any node returned a new stale value for
// it. A node that only repeats its stale value needs no further confirmation.
func leavesLossOpen(h *histories.History, index *written.Index, v *Verdict) bool {
	isLinearizable := linearizablePaths(h, v)
	if v.Levels[OrderedLag] == Holds || !slices.Contains(isLinearizable, true) {
		return false
	}
	final := recorded.FinalReads(h) // the position from which the system has settled
	// A copy is a key as one node serves it on one path.
	type copyOfKey struct {
		recorded.NodeAndPath
		key written.Key
	}
	lastRead := map[copyOfKey]histories.Step{}
	wasStale := map[copyOfKey]bool{}
	// For each key, lackedAt is when a node last returned a new stale value, and confirmedAt is
	// when the last linearizable read began.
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
			repeatsStaleValue := wasStale[at] && lastRead[at] == read.Step
			if repeatsStaleValue {
				continue
			}
			lastRead[at] = read.Step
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

// linearizablePaths reports for each of History.Paths whether it has a verdict of its own that finds it linearizable.
func linearizablePaths(h *histories.History, v *Verdict) (isLinearizable []bool) {
	for _, name := range h.Paths {
		path := v.Paths[pathName(name)]
		isLinearizable = append(isLinearizable, path != nil && path.Levels[Linearizable] == Holds)
	}
	return isLinearizable
}
