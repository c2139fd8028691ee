package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// faultList finds the faults that were in force between two positions.
type faultList struct {
	// spans are in the order in which they began. reach has, for each, the last end among it and the earlier ones.
	spans []histories.FaultSpan
	reach []int32
}

func newFaultList(h *histories.History) faultList {
	l := faultList{spans: h.FaultSpans()}
	reach := int32(0)
	for i := range l.spans {
		reach = max(reach, l.spans[i].Stop)
		l.reach = append(l.reach, reach)
	}
	return l
}

// mayHaveHit reports whether a matching fault may have hit a node between two positions. The empty name stands for any
// node, and a fault that names no node may have hit any node.
func (l faultList) mayHaveHit(node string, from, to int32, matches func(*histories.FaultSpan) bool) bool {
	first := sort.Search(len(l.reach), func(i int) bool { return l.reach[i] > from })
	for i := first; i < len(l.spans) && l.spans[i].Start < to; i++ {
		f := &l.spans[i]
		mayBeTarget := node == "" || len(f.Targets) == 0 || slices.Contains(f.Targets, node)
		if f.Stop > from && mayBeTarget && matches(f) {
			return true
		}
	}
	return false
}

// cuts reports whether a fault is a network partition that took effect.
func cuts(f *histories.FaultSpan) bool { return f.NoEffect == "" && f.Traits.Any(histories.Cuts) }

// kills reports whether a fault took effect, and is of a kind that ends a process.
func kills(f *histories.FaultSpan) bool { return f.NoEffect == "" && f.Traits.Any(killingTraits) }
