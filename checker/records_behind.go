package checker

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// RecordsBehind says how far one node lagged behind a metadata log, such as Kafka's, on one read
// path. It is measured in records of that log, and so needs responses that include their offset in
// it.
type RecordsBehind struct {
	Node string `json:"node"`
	Path string `json:"path"`
	// Max is the largest number of records that one response lacked. It counts only records that
	// other responses or writes had shown to exist, so it is a lower bound.
	Max int64 `json:"max"`
}

// setRecordsBehind sets v.RecordsBehind for each node and path whose responses have offsets. lag is
// nil if no response has one.
func (v *Verdict) setRecordsBehind(h *histories.History, lag *recorded.LogLag) {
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
		v.RecordsBehind = append(v.RecordsBehind, RecordsBehind{h.Nodes[at.Node], h.Paths[at.Path], records})
	}
	slices.SortFunc(v.RecordsBehind, func(a, b RecordsBehind) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Node, b.Node))
	})
}
