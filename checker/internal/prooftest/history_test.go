package prooftest

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

type value = histories.Value

// operation is an operation of a history, with its names and values looked up.
type operation struct {
	histories.Operation
	function, node        string
	key, argument, result value
	steps                 []step
	// recorded is the outcome that the client got. Outcome differs from it if the system's log overrules that.
	recorded histories.Outcome
}

// step is a step of a transaction, or one message that was sent or polled.
type step struct {
	op         *operation
	place      int // among the steps of op
	changes    bool
	key, value value
	version    int64 // or offset
}

const noVersion = histories.UnknownVersion

func operationsOf(h *histories.History) (all []*operation) {
	for _, raw := range h.Operations {
		op := &operation{
			Operation: raw, function: h.Functions[raw.F], node: h.Nodes[raw.Node], recorded: raw.Outcome,
			key: h.Keys[raw.Key], argument: h.Data.Unpack(raw.Argument), result: h.Data.Unpack(raw.Result),
		}
		op.steps = stepsOf(h, op)
		all = append(all, op)
	}
	return all
}

// stepsOf leaves out the reads that got no answer.
func stepsOf(h *histories.History, op *operation) (steps []step) {
	from, to, _ := h.Data.Steps(cmp.Or(op.Result, op.Argument))
	for n := from; n < to; n++ {
		raw := h.Data.Step(n)
		s := step{op: op, place: len(steps), changes: raw.Changes(), version: noVersion}
		s.key = h.Data.Unpack(h.Data.StepKeys()[raw.Key])
		if raw.Kind == histories.StepList {
			s.value = elements(elements(cmp.Or(op.result, op.argument))[n-from])[2]
		} else {
			s.value = h.Data.Unpack(raw.Value)
		}
		if version, isKnown := h.Data.StepVersion(n).Get(); isKnown {
			s.version = version
		} else if s.changes {
			s.version = op.Version
		}
		if s.changes || !op.result.IsNil() {
			steps = append(steps, s)
		}
	}
	return steps
}

func (op *operation) happened() bool                { return op.Outcome == histories.Happened }
func (op *operation) failed() bool                  { return op.Outcome == histories.Failed }
func (op *operation) isUnknown() bool               { return op.Outcome == histories.Unknown }
func (op *operation) isRead() bool                  { return op.function == "read" && op.happened() }
func (op *operation) isUpdate() bool                { return op.function != "read" && !op.failed() }
func (op *operation) precedes(next *operation) bool { return op.Completed < next.Invoked }

// observer is who must not go back: the node if it is known, or else the client.
func (op *operation) observer() string { return cmp.Or(op.node, fmt.Sprint("client ", op.Process)) }

func (op *operation) precedesAtObserver(next *operation) bool {
	return op.precedes(next) && op.observer() == next.observer() && op.Path == next.Path
}

func (op *operation) precedesAtClient(next *operation) bool {
	return op.precedes(next) && op.Process == next.Process
}

// state is the value that an operation on a register wrote or saw.
func (op *operation) state() value {
	if op.function == "write" {
		return op.argument
	}
	return op.result
}

// found is the value that a read returned, or that a compare-and-set expected.
func (op *operation) found() value {
	if op.function == "cas" {
		return op.argument
	}
	return op.result
}

func (op *operation) reads() []step  { return filter(op.steps, func(s step) bool { return !s.changes }) }
func (op *operation) writes() []step { return filter(op.steps, func(s step) bool { return s.changes }) }

func (op *operation) String() string {
	outcome := []string{"info", "ok", "fail"}[op.Outcome]
	return fmt.Sprintf("events %d..%d %d: %s %s %v %v -> %v %s version=%d path=%d", op.Invoked, op.Completed,
		op.Process, op.node, op.function, op.key, op.argument, op.result, outcome, op.Version, op.Path)
}

func elements(v value) []value {
	all, _ := v.Elements()
	return all
}

func has(collection, element value) bool { return slices.Contains(elements(collection), element) }

func hasRepeats(collection value) bool {
	all := elements(collection)
	return len(elements(histories.Set(all...))) < len(all)
}

func integer(v value) int64 {
	n, _ := v.AsInt()
	return n
}

func number(n int) value { return histories.Int(int64(n)) }

// field returns an entry of a map, or nil.
func field(record value, name string) value {
	pairs, _ := record.Pairs()
	for _, pair := range pairs {
		if key, _ := pair.Key.Name(); key == name {
			return pair.Value
		}
	}
	return histories.Nil
}

func filter[E any](all []E, keep func(E) bool) (kept []E) {
	for _, e := range all {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

func some[E any](all []E, holds func(E) bool) bool { return slices.ContainsFunc(all, holds) }

func every[E any](all []E, holds func(E) bool) bool {
	return !some(all, func(e E) bool { return !holds(e) })
}

func somePair[E any](firsts, seconds []E, holds func(a, b E) bool) bool {
	return some(firsts, func(a E) bool { return some(seconds, func(b E) bool { return holds(a, b) }) })
}
