package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// setRecordsBehind sets v.RecordsBehind for each node and path whose responses have offsets. lag is
// nil if no response has one.
func (v *draft) setRecordsBehind(h *histories.History, lag *recorded.LogLag) {
	if lag == nil {
		return
	}
	maxBehind := map[recorded.NodeAndPath]int64{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if records, ok := lag.RecordsBehind(op); ok {
			at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
			maxBehind[at] = max(maxBehind[at], records)
		}
	}
	for at, records := range maxBehind {
		v.RecordsBehind = append(v.RecordsBehind, verdicts.RecordsBehind{Node: h.Nodes[at.Node], Path: h.Paths[at.Path], Max: records})
	}
	slices.SortFunc(v.RecordsBehind, func(a, b verdicts.RecordsBehind) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Node, b.Node))
	})
}
