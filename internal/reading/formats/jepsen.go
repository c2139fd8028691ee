package formats

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// looksKeyed reports whether all values are [key value]. A register may hold pairs, so the
// proof is a read that is invoked with [key nil], or a cas of [key [old new]] or [key old new].
func looksKeyed(items []item) (proof bool) {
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
		proof = proof || (e.Type == histories.Invoke && (e.F == "cas" || (e.F == "read" && e.Value.IsNil()) || (e.F == "txn" && isSteps(e.Value))))
	}
	return proof
}

// withoutReadResults returns the steps of a transaction without what they read; Nil for other values.
func withoutReadResults(v histories.Value) histories.Value {
	var steps []histories.Value
	ok := true
	v.EachElement(func(step histories.Value) {
		if !ok {
			return
		}
		parts, _ := step.Elements()
		if ok = len(parts) >= 3 && slices.Contains([]string{"r", "w", "append", "read", "write"}, wordOf(parts[0])); ok {
			if wordOf(parts[0])[0] == 'r' {
				parts[2] = histories.Nil
			}
			steps = append(steps, histories.List(parts[:3]...))
		}
	})
	if !ok || steps == nil {
		return histories.Nil
	}
	return histories.List(steps...)
}

func isSteps(v histories.Value) bool { return !withoutReadResults(v).IsNil() }

// onlyCompletions reports whether events are transactions without invokes, as Elle allows.
func onlyCompletions(items []item) bool {
	return slices.ContainsFunc(items, func(it item) bool { return it.Process.IsClient() }) && !slices.ContainsFunc(items, func(it item) bool {
		return it.Process.IsClient() && (it.Type == histories.Invoke || (!isSteps(it.Value) && it.Value != histories.List()))
	})
}

// invokeOf returns the invoke that such a transaction lacks.
func (r *reading) invokeOf(it *item) item {
	if !r.untimed {
		r.noteChange("there are only completions, so each transaction counts as running alone, in the order of the file; levels with real time, such as the default, rest on that")
	}
	call := *it
	call.Type = histories.Invoke
	call.Index = -1
	call.Error = ""
	call.Extra = nil
	if asked := withoutReadResults(it.Value); !asked.IsNil() {
		call.Value = asked
	}
	return call
}

// finalMark is the field with which Jepsen marks a final read. Package histories gives it to the event
// final-reads that it adds for such reads.
var finalMark = histories.Field{Name: "final?", Value: yes}

func (r *reading) noteFinalReads(h *histories.History) {
	if slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return e.F == finalReads && slices.Contains(e.Extra, finalMark) }) {
		r.addNote("the last reads have :final?, so they must show the final state")
	}
}

// MarkLastReads marks the last n operations of a history as final, if they are reads of n
// clients and no others are marked. It reports whether it did.
func MarkLastReads(h *histories.History, n int) bool {
	if n <= 0 || n > len(h.Operations) || hasFinal(h) {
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

const finalReads = "final-reads"

func hasFinal(h *histories.History) bool {
	return slices.ContainsFunc(h.Faults, func(e histories.Event) bool { return e.F == finalReads })
}

// markBefore adds the event final-reads before an operation.
func markBefore(h *histories.History, first *histories.Operation) {
	e := histories.Event{Index: int(first.Invoked) - 1, Time: first.Call, Process: histories.Nemesis, Type: histories.Info, F: finalReads}
	at, _ := slices.BinarySearchFunc(h.Faults, e.Index+1, func(f histories.Event, index int) int { return f.Index - index })
	h.Faults = slices.Insert(h.Faults, at, e)
}
