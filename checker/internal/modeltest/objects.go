package modeltest

import (
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
)

// historyGenerator makes legal histories of a queue, a set or a counter. Operations take effect
// at some instant while they are under way, or with an unknown outcome at any later one
// or never.
type historyGenerator struct {
	referenceObject
	clients, operations int
	sees, unknown       float64                // shares: of dequeues or reads, and of the unknown among the others
	value               func() histories.Value // what is added next
}

func (p *historyGenerator) generateHistory(r *rand.Rand) (*histories.History, []int32, model.Spec) {
	h := &histories.History{
		Functions:  []string{"read", "write", "cas", "acquire", "release", "add", "enqueue", "dequeue", "txn"},
		Operations: make([]histories.Operation, 0, p.operations),
	}
	s := model.Spec{Model: p.model, NilReads: model.NilAbsent}
	if p.model == model.Counter && p.sum != 0 {
		s.Fallback = h.Data.Pack(histories.Int(p.sum))
	} else if p.model != model.Counter && len(p.elements) > 0 {
		s.Fallback = h.Data.Pack(histories.List(p.elements...))
	}
	for _, v := range p.elements {
		p.member[v] = true
	}
	add := histories.Add
	see := histories.Read
	if IsQueue(p.model) {
		add = histories.Enqueue
		see = histories.Dequeue
	}
	const idle, begun, done = 0, 1, 2
	clients := make([]struct{ op, state int }, p.clients)
	var late []int // unknown operations that have not taken effect yet
	for position, busy := int32(0), 0; len(h.Operations) < p.operations || busy > 0; {
		if n := len(late); n > 0 && r.IntN(3) == 0 {
			k := r.IntN(n)
			p.applyOperation(h, &h.Operations[late[k]])
			late[k] = late[n-1]
			late = late[:n-1]
		}
		c := &clients[r.IntN(p.clients)]
		switch {
		case c.state == idle && len(h.Operations) < p.operations:
			op := histories.Operation{F: see, Invoked: position, Completed: histories.Open, Version: histories.UnknownVersion}
			if r.Float64() >= p.sees {
				op.F = add
				op.Argument = h.Data.Pack(p.value())
			}
			c.op = len(h.Operations)
			c.state = begun
			h.Operations = append(h.Operations, op)
			position++
			busy++
		case c.state == begun && r.Float64() < p.unknown:
			c.state = idle
			if r.IntN(3) > 0 {
				late = append(late, c.op)
			}
			busy--
		case c.state == begun:
			p.applyOperation(h, &h.Operations[c.op])
			c.state = done
		case c.state == done:
			h.Operations[c.op].Outcome = histories.Happened
			h.Operations[c.op].Completed = position
			c.state = idle
			position++
			busy--
		}
	}
	return h, hideUnknownResults(h), s
}

// distinctElement returns a different element for each number. For a priority queue the elements are
// shuffled, so that they do not arrive in order of priority.
func distinctElement(m *model.Model, n int) histories.Value {
	if m == model.PriorityQueue {
		n = n * 0x9e3779b1 & (1<<31 - 1)
	}
	return histories.Int(int64(n))
}

// dequeueIndex returns the index of the element that a dequeue takes. If the model allows several
// elements, choice selects one.
func dequeueIndex(m *model.Model, elements []histories.Value, choice int) int {
	places := reference.Takes(m.Name, elements)
	return places[choice%len(places)]
}

// BusyObject is a long legal history in which all elements are different and all additions 1. Half of
// the operations on a queue dequeue; on a set or counter, about sees operations are reads. unknown is
// the percentage of operations with an unknown outcome.
func BusyObject(m *model.Model, clients, operations, sees, unknown int) (*histories.History, []int32, model.Spec) {
	n := int64(0)
	p := historyGenerator{referenceObject: newToy(m), clients: clients, operations: operations, sees: float64(sees) / float64(operations), unknown: float64(unknown) / 100}
	p.value = func() histories.Value {
		n++
		return distinctElement(m, int(n))
	}
	switch {
	case IsQueue(m):
		p.sees = 0.5
	case m == model.Counter:
		p.value = func() histories.Value { return histories.Int(1) }
	}
	return p.generateHistory(rand.New(rand.NewPCG(5, uint64(operations))))
}

// ObjectHistory is a short random history of a queue, a set or a counter, and what the
// object holds at the beginning. In most of them a few results are changed. What is
// added is different each time where values is 0, else drawn from so many.
func ObjectHistory(r *rand.Rand, m *model.Model, clients, operations, values int) (*histories.History, []int32, model.Spec) {
	p := historyGenerator{referenceObject: newToy(m), clients: clients, operations: operations, sees: 0.5, unknown: 0.12}
	fresh := 0
	p.value = func() histories.Value {
		fresh++
		if values > 0 {
			return histories.Int(int64(1 + r.IntN(values)))
		}
		return distinctElement(m, fresh)
	}
	if m == model.Counter {
		step := []int64{1, 3, -2}[r.IntN(3)]
		p.value = func() histories.Value { // the same, nothing, or one of several
			return histories.Int([]int64{0, step + int64(r.IntN(values+1)), step, step, step, step, step, step}[r.IntN(8)])
		}
	}
	if r.IntN(4) == 0 {
		p.sum = int64(r.IntN(9) - 4)
		for range r.IntN(4) {
			p.elements = append(p.elements, p.value())
		}
	}
	if IsQueue(m) && r.IntN(4) == 0 {
		p.model = []*model.Model{model.Queue, model.UnorderedQueue, model.PriorityQueue, model.Stack}[r.IntN(4)]
	}
	h, ops, s := p.generateHistory(r)
	s.Model = m
	for changes := r.IntN(4); changes > 0 && len(h.Operations) > 1; changes-- {
		ChangeResult(r, h, m)
	}
	return h, ops, s
}

// ChangeResult gives an operation the result of another one, often a near one, or nothing, or
// something that an enqueue or add put there or may have.
func ChangeResult(r *rand.Rand, h *histories.History, m *model.Model) {
	i, j := r.IntN(len(h.Operations)), r.IntN(len(h.Operations))
	if r.IntN(2) == 0 {
		j = min(i+j%16, len(h.Operations)-1)
	}
	op := &h.Operations[i]
	other := &h.Operations[j]
	if op.Outcome != histories.Happened || (op.F != histories.Read && op.F != histories.Dequeue) {
		return
	}
	v := h.Data.Unpack(other.Argument)
	if r.IntN(8) == 0 {
		v = histories.Int(1000) // which nobody put there
	}
	switch {
	case r.IntN(4) == 0:
		op.Result = model.NilDatum
	case op.F == other.F:
		op.Result, other.Result = other.Result, op.Result
	case op.F == histories.Dequeue:
		op.Result = h.Data.Pack(v)
	case m == model.Counter:
		n, _ := h.Data.Unpack(op.Result).AsInt()
		op.Result = h.Data.Pack(histories.Int(n + int64(r.IntN(7)-3)))
	default:
		elements, _ := h.Data.Unpack(op.Result).Elements()
		if n := slices.Index(elements, v); n >= 0 {
			elements = slices.Delete(elements, n, n+1)
		} else {
			elements = append(elements, v)
		}
		op.Result = h.Data.Pack(histories.List(elements...))
	}
}

// Basic lists the models that are not written as a Definition.
var Basic = []*model.Model{
	model.Register, model.CASRegister, model.VersionedRegister, model.Mutex, model.Counter, model.Set,
	model.Queue, model.UnorderedQueue, model.PriorityQueue, model.Stack,
}

// IsQueue reports whether a model is a basic queue or a stack.
func IsQueue(m *model.Model) bool {
	return slices.Contains([]*model.Model{model.Queue, model.UnorderedQueue, model.PriorityQueue, model.Stack}, m)
}
