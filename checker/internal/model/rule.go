package model

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Queues, sets and counters have exact rules that decide most of their histories in about
// the time it takes to read them: see queue_rule.go, set_rule.go and counter_rule.go. A
// rule examines the calls of one key, before any machine is built for a search.

// Ruling is the result of a rule for a key: an order that proves that the key is
// linearizable, for certify, or the kind of a violation and a few operations that prove
// it.
type Ruling struct {
	Order  []int32
	Kind   string
	Proof  []int32
	Part   Part
	Anchor int32 // see Failure
}

// Part is the part of a queue, a set or a counter that a proof is about. It keeps proofs
// small: what an object does with some elements does not depend on the others, so a proof
// can leave out all operations on those.
type Part struct {
	// Initial is the initial content of the object. For a counter, it may include
	// additions that are left out.
	Initial histories.Value
	// Elements, if there are any, are the only ones that count in what reads returned.
	Elements []histories.Value
}

// BeyondError explains why the rule of a model cannot decide a key, so that another
// engine has to.
type BeyondError string

func (e BeyondError) Error() string { return string(e) + "; use engine auto" }

// Rule applies the rule of a model to the calls of one key.
func Rule(h *histories.History, calls []Call, m Name, initial histories.Datum) (Ruling, error) {
	// A call that is known to have happened but never returned ends after all others, so
	// that only unknown ones have no end.
	for i := range calls {
		if c := &calls[i]; c.Known && c.Completed == histories.Open {
			c.Completed--
		}
	}
	switch m {
	case Queue, UnorderedQueue, PriorityQueue, Stack:
		return ruleQueue(h, m, initial, calls)
	case Set:
		return ruleSet(h, initial, calls)
	case Counter:
		return ruleCounter(h, initial, calls)
	}
	return Ruling{}, BeyondError(fmt.Sprintf("the fast engine does not know the model %s", m))
}

// initialElements lists the initial elements of a set or queue.
func initialElements(h *histories.History, initial histories.Datum, m Name) ([]histories.Value, error) {
	if initial == NilDatum {
		return nil, nil
	}
	v := h.Data.Unpack(initial)
	values, ok := v.Elements()
	if !ok {
		return nil, fmt.Errorf("initial value of a %s: expected a list or set of elements, found %v", m, v)
	}
	return values, nil
}

// Program returns the operations of a proof, with a machine for its part of the object.
func (r *Ruling) Program(h *histories.History, name Name) Program {
	slices.Sort(r.Proof)
	p := Program{Pure: !name.IsQueue()}
	for _, i := range slices.Compact(r.Proof) {
		op := &h.Operations[i]
		p.Calls = append(p.Calls, NewCall(op, i, Actions[name][op.F]))
	}
	initial, _ := r.Part.Initial.Elements()
	switch name {
	case Set:
		p.Machine, _ = newSetMachine(h, initial, p.Calls, r.Part.Elements...)
	case Counter:
		m, _ := newCounterMachine(h, NilDatum, p.Calls)
		sum, _ := r.Part.Initial.AsInt()
		m.initial = uint64(sum)
		p.Machine = m
	default:
		p.Machine = newQueueMachine(h, name, initial, p.Calls)
	}
	return p
}
