package convert

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// looksKeyed reports whether all values are [key value]. A register may hold pairs, so the
// proof is a read that is invoked with [key nil], or a cas of [key [old new]] or [key old new].
func looksKeyed(items []timeline.Item) (proof bool) {
	for i := range items {
		e := items[i].Event
		if !e.Process.IsClient() || e.Type > histories.OK || e.Value.Kind() == histories.BoolKind {
			continue
		}
		if e.SplitKey() != nil || e.Key.Kind() == histories.ListKind {
			return false
		}
		_, _, pair := e.Value.AsPair()
		if e.F == "cas" && !pair && e.Type == histories.Invoke {
			return false
		}
		proof = proof || (e.Type == histories.Invoke && (e.F == "cas" || (e.F == "read" && e.Value.IsNil()) || (e.F == "txn" && cell.IsSteps(e.Value))))
	}
	return proof
}

// onlyCompletions reports whether events are transactions without invokes, as Elle allows.
func onlyCompletions(items []timeline.Item) bool {
	return slices.ContainsFunc(items, func(it timeline.Item) bool { return it.Process.IsClient() }) && !slices.ContainsFunc(items, func(it timeline.Item) bool {
		return it.Process.IsClient() && (it.Type == histories.Invoke || (!cell.IsSteps(it.Value) && it.Value != histories.List()))
	})
}

// invokeOf returns the invoke that such a transaction lacks.
func (r *reading) invokeOf(it *timeline.Item) timeline.Item {
	if !r.untimed {
		r.changed = true
		r.addNote("there are only completions, so each transaction counts as running alone, in the order of the file; levels with real time, such as the default, rest on that")
	}
	call := *it
	call.Type = histories.Invoke
	call.Index = -1
	call.Error = ""
	call.Extra = nil
	if asked := cell.WithoutReadResults(it.Value); !asked.IsNil() {
		call.Value = asked
	}
	return call
}

// finalMark is the field with which Jepsen marks a final read. Package histories gives it to the event
// final-reads that it adds for such reads.
var finalMark = histories.Field{Name: "final?", Value: cell.Yes}

func (r *reading) noteFinalReads(h *histories.History) {
	if slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return e.F == vocab.FinalReads && slices.Contains(e.Extra, finalMark) }) {
		r.addNote("the last reads have :final?, so they must show the final state")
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
