package recorded

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/histories"
)

// OnlyReads reports whether a transaction reads without changing anything.
func OnlyReads(h *histories.History, op *histories.Operation) bool {
	from, to, hasResult := h.Data.Steps(op.Result)
	if !hasResult {
		from, to, _ = h.Data.Steps(op.Argument)
	}
	for s := from; s < to; s++ {
		if h.Data.Step(s).Changes() {
			return false
		}
	}
	return from < to
}

// Acknowledged reports whether a client was told that an operation succeeded.
func Acknowledged(op *histories.Operation) bool {
	return op.Outcome == histories.Happened && op.Return != histories.OpenTime
}

// InvokedAfter returns the operations that began after a position.
func InvokedAfter(h *histories.History, position int32) []histories.Operation {
	return h.Operations[sort.Search(len(h.Operations), func(i int) bool { return h.Operations[i].Invoked > position }):]
}

// NodeAndPath is a node as one read path shows it.
type NodeAndPath struct{ Node, Path int16 }

// HasVersions reports whether any operation returned a version.
func HasVersions(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.Version != histories.UnknownVersion
	})
}

// IndexOf returns the index of an operation in History.Operations.
func IndexOf(h *histories.History, op *histories.Operation) int32 {
	return int32(len(h.Operations) - len(InvokedAfter(h, op.Invoked)) - 1)
}
