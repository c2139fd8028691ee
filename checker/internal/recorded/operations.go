package recorded

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has small questions about the operations of a history that several checks share. A
// position is the index of an event in the history.

// OnlyReads reports whether a transaction has at least one step, and none that changes anything. It
// looks at the steps in the result, or in the request if there is no result.
func OnlyReads(h *histories.History, op *histories.Operation) bool {
	from, to := StepsOf(h, op)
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

// NodeAndPath identifies one way to read from one node, by indexes into History.Nodes and
// History.Paths. A path is a kind of read, such as "linearizable" or "local".
type NodeAndPath struct{ Node, Path int16 }

// HasVersions reports whether any operation returned a version.
func HasVersions(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.Version != histories.UnknownVersion
	})
}

// IndexOf returns the index of an operation in History.Operations, by binary search on its invocation.
func IndexOf(h *histories.History, op *histories.Operation) int32 {
	return int32(len(h.Operations) - len(InvokedAfter(h, op.Invoked)) - 1)
}

// EndOf returns when an operation ended, or when it began if it never did.
func EndOf(op *histories.Operation) words.Instant {
	if op.Completed == histories.Open {
		return words.Instant{Time: op.Call, Position: op.Invoked}
	}
	return words.CompletionOf(op)
}

// EndOfInvocations returns the position after the last invocation. Unlike History.Events, it is also right for a
// history that a program has put together itself.
func EndOfInvocations(h *histories.History) int32 {
	if len(h.Operations) == 0 {
		return 0
	}
	return h.Operations[len(h.Operations)-1].Invoked + 1
}
