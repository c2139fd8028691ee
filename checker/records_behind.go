package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// setRecordsBehind measures how far each node lagged behind Kafka's metadata log. For each node and read path, it adds
// to v.RecordsBehind the largest number of records that the node is known to have lacked when it answered a read.
//
// Only reads that report their offset in that log can be measured. lag is nil if no read does.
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
