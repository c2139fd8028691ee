package convert

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// finalMark is the field with which Jepsen marks a final read. Package histories gives it to the event
// final-reads that it adds for such reads.
var finalMark = histories.Field{Name: "final?", Value: cell.Yes}

func noteFinalReads(h *histories.History, a *plan.Account) {
	if slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return e.F == vocab.FinalReads && slices.Contains(e.Extra, finalMark) }) {
		a.Note("the last reads have :final?, so they must show the final state")
	}
}

// MarkLastReads marks the last n operations of a history as final, if they are reads of n
// clients and no others are marked. It reports whether it did.
func MarkLastReads(h *histories.History, n int) bool {
	if n <= 0 || n > len(h.Operations) || hasEvent(h, vocab.FinalReads) {
		return false
	}
	last := h.Operations[len(h.Operations)-n:]
	clients := map[int32]bool{}
	for _, op := range last {
		if op.F != histories.Read || clients[op.Process] {
			return false
		}
		clients[op.Process] = true
	}
	markBefore(h, &last[0])
	return true
}

// markBefore adds the event final-reads before an operation.
func markBefore(h *histories.History, first *histories.Operation) {
	e := histories.Event{Index: int(first.Invoked) - 1, Time: first.Call, Process: histories.Nemesis, Type: histories.Info, F: vocab.FinalReads}
	at, _ := slices.BinarySearchFunc(h.Faults, e.Index+1, func(f histories.Event, index int) int { return f.Index - index })
	h.Faults = slices.Insert(h.Faults, at, e)
}

// hasEvent reports whether a history has an event with a function, besides its operations.
func hasEvent(h *histories.History, function string) bool {
	return slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return e.F == function })
}
