package findings

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ComparePathsOfNodes compares the paths of every node that answered over several, for reads that
// return versions. Pairs in which one was never behind are left out.
func ComparePathsOfNodes(h *histories.History) []verdicts.Within {
	var out []verdicts.Within
	var reads []int32
	hasTwoPaths := false
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read && op.Outcome == histories.Happened && op.Node != 0 && op.Version != histories.UnknownVersion {
			reads = append(reads, int32(i))
			hasTwoPaths = hasTwoPaths || op.Path != h.Operations[reads[0]].Path
		}
	}
	if !hasTwoPaths {
		return nil
	}
	slices.SortStableFunc(reads, func(a, b int32) int {
		x, y := &h.Operations[a], &h.Operations[b]
		return cmp.Or(cmp.Compare(x.Node, y.Node), cmp.Compare(x.Key, y.Key), cmp.Compare(x.Path, y.Path), cmp.Compare(x.Completed, y.Completed))
	})
	for ofNode := range groups(h, reads, func(x, y *histories.Operation) bool { return x.Node == y.Node }) {
		out = append(out, withinNode(h, ofNode)...)
	}
	return out
}

// withinNode compares the paths of one node, whose reads are sorted by key, by path and
// by completion. Of very many paths there are too many pairs, and it returns none.
func withinNode(h *histories.History, reads []int32) []verdicts.Within {
	type pair struct{ behind, ahead int16 }
	found := map[pair][]order.StaleRead{}
	counts := map[int16]int{}
	for _, i := range reads {
		counts[h.Operations[i].Path]++
	}
	if len(counts) > readpath.MaxPathsAlwaysSeparate {
		return nil
	}
	for ofKey := range groups(h, reads, func(x, y *histories.Operation) bool { return x.Key == y.Key }) {
		newest := map[int16][]int32{} // by path, reads of a newer version than all before
		for _, i := range ofKey {
			op := &h.Operations[i]
			steps := newest[op.Path]
			if n := len(steps); n == 0 || h.Operations[steps[n-1]].Version < op.Version {
				newest[op.Path] = append(steps, i)
			}
		}
		for _, i := range ofKey {
			op := &h.Operations[i]
			for path, steps := range newest {
				at, _ := slices.BinarySearchFunc(steps, op.Version+1, func(s int32, v int64) int { return cmp.Compare(h.Operations[s].Version, v) })
				if path == op.Path || at == len(steps) || !h.Operations[steps[at]].Precedes(op) {
					continue
				}
				older := pair{op.Path, path}
				found[older] = append(found[older], order.StaleRead{Op: i, Missed: steps[at], Lag: order.Lag(h, steps[at], i)})
			}
		}
	}
	var out []verdicts.Within
	for p, older := range found {
		lags, _ := Summary(older)
		out = append(out, verdicts.Within{
			Node: h.Nodes[h.Operations[reads[0]].Node], Behind: verdicts.PathName(h.Paths[p.behind]), Ahead: verdicts.PathName(h.Paths[p.ahead]),
			Reads: counts[p.behind], OlderReads: len(older), LagMS: lags,
		})
	}
	slices.SortFunc(out, func(a, b verdicts.Within) int {
		return cmp.Or(cmp.Compare(a.Behind, b.Behind), cmp.Compare(a.Ahead, b.Ahead))
	})
	return out
}

// groups splits operations between neighbours that do not belong together.
func groups(h *histories.History, all []int32, together func(x, y *histories.Operation) bool) func(yield func([]int32) bool) {
	return func(yield func([]int32) bool) {
		for len(all) > 0 {
			n := 1
			for n < len(all) && together(&h.Operations[all[n-1]], &h.Operations[all[n]]) {
				n++
			}
			if !yield(all[:n:n]) {
				return
			}
			all = all[n:]
		}
	}
}
