package modeltest

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// Histories is how many random histories of each kind a test looks at.
func Histories(t *testing.T) int {
	return scale.Count(t, 2000)
}

// RandomHistory plays a model with clients whose operations take effect at a
// random instant of their interval, or with an unknown outcome at any later
// time or never, and then, every other time, changes what one operation
// returned. So about half are legal by construction.
func RandomHistory(r *rand.Rand, m *model.Model, clients, operations, values int) (*histories.History, []int32) {
	h := &histories.History{Functions: []string{"read", "write", "cas", "acquire", "release", "add", "enqueue", "dequeue", "txn"}}
	type pending struct {
		op      int
		applied bool
	}
	var open []*pending
	busy := make([]*pending, clients)
	state := newToy(m)
	position := int32(0)
	fresh := int64(0)
	value := func() histories.Datum {
		if values == 0 {
			fresh++
			return h.Data.Pack(histories.Int(fresh))
		}
		return h.Data.Pack(histories.Int(int64(1 + r.IntN(values))))
	}
	for len(h.Operations) < operations || slices.ContainsFunc(busy, func(p *pending) bool { return p != nil }) {
		for _, p := range open {
			if !p.applied && r.IntN(4) == 0 {
				p.applied = true
				state.applyOperation(h, &h.Operations[p.op])
			}
		}
		c := r.IntN(clients)
		p := busy[c]
		switch {
		case p == nil && len(h.Operations) < operations:
			op := state.randomOperation(r, value)
			op.Invoked = position
			op.Completed = histories.Open
			op.Version = histories.UnknownVersion
			h.Operations = append(h.Operations, op)
			busy[c] = &pending{op: len(h.Operations) - 1}
			open = append(open, busy[c])
		case p != nil && r.IntN(9) == 0 && h.Operations[p.op].F != histories.Read:
			busy[c] = nil // unknown; it stays in open and may yet take effect
		case p != nil && p.applied:
			op := &h.Operations[p.op]
			op.Completed = position
			if op.Outcome == histories.Unknown {
				op.Outcome = histories.Happened
			}
			busy[c] = nil
			open = slices.DeleteFunc(open, func(q *pending) bool { return q == p })
		default:
			continue
		}
		position++
	}
	ops := hideUnknownResults(h)
	if r.IntN(2) == 0 {
		corruptOneResult(r, h)
	}
	return h, ops
}

// hideUnknownResults removes the results of operations that never completed. It returns the numbers of all operations.
func hideUnknownResults(h *histories.History) []int32 {
	ops := make([]int32, len(h.Operations))
	for i := range ops {
		ops[i] = int32(i)
		if op := &h.Operations[i]; op.Completed == histories.Open {
			op.Outcome = histories.Unknown
			op.Version = histories.UnknownVersion
			if op.F == histories.Read || op.F == histories.Dequeue {
				op.Result = model.NilDatum
			}
		}
	}
	return ops
}

// corruptOneResult gives one known operation the result of another of its kind, or
// shifts what it was told.
func corruptOneResult(r *rand.Rand, h *histories.History) {
	for range 8 {
		a, b := &h.Operations[r.IntN(len(h.Operations))], &h.Operations[r.IntN(len(h.Operations))]
		if a.Outcome != histories.Happened || b.Outcome == histories.Failed {
			continue
		}
		areAnsweredReads := a.F == histories.Read && b.F == histories.Read && b.Outcome == histories.Happened
		switch {
		case areAnsweredReads && a.Result != b.Result:
			a.Result = b.Result
			a.Version = b.Version
			return
		case a.F == histories.Read && b.F == histories.Write:
			a.Result = b.Argument
			return
		case a.F == histories.CAS && b.F != histories.Read && b.F != histories.CAS:
			a.Argument = b.Argument
			return
		case a.F == histories.Dequeue && b.F == histories.Enqueue:
			a.Result = b.Argument
			return
		case (a.F == histories.Acquire || a.F == histories.Release) && r.IntN(3) == 0:
			a.F = histories.Acquire + histories.Release - a.F
			return
		case a.Version != histories.UnknownVersion:
			a.Version++
			return
		}
	}
}

// referenceObject is an implementation of a model, written apart from the machines.
type referenceObject struct {
	model    *model.Model
	register histories.Datum
	version  int64
	held     bool
	sum      int64
	elements []histories.Value
	member   map[histories.Value]bool // the elements of a set
}

func newToy(m *model.Model) referenceObject {
	return referenceObject{model: m, member: map[histories.Value]bool{}}
}

func (t *referenceObject) randomOperation(r *rand.Rand, value func() histories.Datum) histories.Operation {
	switch t.model {
	case model.Mutex:
		return histories.Operation{F: []histories.Func{histories.Acquire, histories.Release}[r.IntN(2)]}
	case model.Counter, model.Set:
		if r.IntN(2) == 0 {
			return histories.Operation{F: histories.Read}
		}
		return histories.Operation{F: histories.Add, Argument: value()}
	case model.Queue, model.UnorderedQueue, model.PriorityQueue, model.Stack:
		if r.IntN(2) == 0 {
			return histories.Operation{F: histories.Dequeue}
		}
		return histories.Operation{F: histories.Enqueue, Argument: value()}
	}
	switch n := r.IntN(6); {
	case n < 3:
		return histories.Operation{F: histories.Read}
	case n == 3 && t.model != model.Register:
		return histories.Operation{F: histories.CAS, Argument: t.register, Result: value()}
	}
	return histories.Operation{F: histories.Write, Argument: value()}
}

// applyOperation lets an operation take effect now; a refused one fails.
func (t *referenceObject) applyOperation(h *histories.History, op *histories.Operation) {
	refuse := func(refused bool) bool {
		if refused {
			op.Outcome = histories.Failed
		}
		return refused
	}
	switch op.F {
	case histories.Write:
		t.register = op.Argument
		t.incrementVersion(op)
	case histories.CAS:
		if !refuse(t.register != op.Argument) {
			t.register = op.Result
			t.incrementVersion(op)
		}
	case histories.Acquire:
		if !refuse(t.held) {
			t.held = true
		}
	case histories.Release:
		if !refuse(!t.held) {
			t.held = false
		}
	case histories.Add:
		v := h.Data.Unpack(op.Argument)
		if t.model == model.Counter {
			n, _ := v.AsInt()
			t.sum += n
		} else if !t.member[v] {
			t.member[v] = true
			t.elements = append(t.elements, v)
		}
	case histories.Enqueue:
		t.elements = append(t.elements, h.Data.Unpack(op.Argument))
	case histories.Dequeue:
		op.Result = model.NilDatum
		if len(t.elements) > 0 {
			at := dequeueIndex(t.model, t.elements, int(op.Invoked))
			op.Result = h.Data.Pack(t.elements[at])
			t.elements = slices.Delete(t.elements, at, at+1)
		}
	case histories.Read:
		switch t.model {
		case model.Counter:
			op.Result = h.Data.Pack(histories.Int(t.sum))
		case model.Set:
			op.Result = h.Data.Pack(histories.List(t.elements...))
		default:
			op.Result = t.register
			if t.model == model.VersionedRegister {
				op.Version = t.version
			}
		}
	}
}

func (t *referenceObject) incrementVersion(op *histories.Operation) {
	t.version++
	if t.model == model.VersionedRegister {
		op.Version = t.version
	}
}
