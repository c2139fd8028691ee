package model

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The queues. An ok dequeue of nil found the queue empty.
var (
	// Queue is first in, first out: enqueue, dequeue.
	Queue = newQueue(oldestFirst)
	// UnorderedQueue is a queue whose dequeues return any of its elements.
	UnorderedQueue = newQueue(anyFirst)
	// PriorityQueue holds integers, and a dequeue returns the smallest.
	PriorityQueue = newQueue(leastFirst)
	// Stack is last in, first out. Its functions may also be called push and pop.
	Stack = newQueue(newestFirst)
)

// dequeueOrder says which element a dequeue takes. Its text is what such an object is called.
type dequeueOrder string

const (
	oldestFirst dequeueOrder = "queue"
	anyFirst    dequeueOrder = "unordered-queue"
	leastFirst  dequeueOrder = "priority-queue"
	newestFirst dequeueOrder = "stack"
)

func newQueue(takes dequeueOrder) *Model {
	m := &Model{
		Name:    string(takes),
		actions: &actionTable{histories.Enqueue: actEnqueue, histories.Dequeue: actDequeue},
		machine: func(h *histories.History, initial histories.Datum, calls []Call) (Machine, error) {
			first, err := queueElements(h, initial, takes, calls)
			if err != nil {
				return nil, err
			}
			return newQueueMachine(h, takes, first, calls), nil
		},
		object: func(h *histories.History, initial histories.Datum) (object, error) {
			first, err := initialElements(h, initial, string(takes))
			if err != nil {
				return nil, err
			}
			return newPlainQueue(&h.Data, takes, first)
		},
		rule:  withoutContext(func(o *keyHistory) (Ruling, error) { return ruleQueue(o.h, takes, o.initial, o.calls) }),
		Count: takes.refutingCount,
		part: func(h *histories.History, p Part, calls []Call) Machine {
			first, _ := p.Initial.Elements()
			return newQueueMachine(h, takes, first, calls)
		},
	}
	switch takes {
	case leastFirst:
		m.refuse = onlyIntegers
	case newestFirst:
		m.actions[histories.Push] = actEnqueue
		m.actions[histories.Pop] = actDequeue
	}
	return m
}

// queueMachine is a queue of any kind, or a stack. A state is the number of a sequence
// of elements; equal sequences have one number.
type queueMachine struct {
	takes      dequeueOrder
	stateTexts                   // with four bytes for each element
	priority   []int64           // by element; priority queues only
	values     []histories.Value // by element
}

// newQueueMachine numbers the elements that the queue starts with and the elements in the calls,
// counting from 1; 0 is the nil of a dequeue that found nothing.
func newQueueMachine(h *histories.History, kind dequeueOrder, initial []histories.Value, calls []Call) *queueMachine {
	m := &queueMachine{takes: kind, priority: make([]int64, 1), values: make([]histories.Value, 1)}
	element := map[histories.Value]uint64{}
	number := func(v histories.Value) uint64 {
		n, ok := element[v]
		if !ok {
			n = uint64(len(element)) + 1
			element[v] = n
			priority, _ := v.AsInt()
			m.priority = append(m.priority, priority)
			m.values = append(m.values, v)
		}
		return n
	}
	for _, x := range initial {
		m.addElement(number(x))
	}
	for i := range calls {
		c := &calls[i]
		switch {
		case c.Action == actEnqueue:
			c.Arg = number(h.Data.Unpack(histories.Datum(c.Arg)))
		case c.Res != uint64(NilDatum):
			c.Res = number(h.Data.Unpack(histories.Datum(c.Res)))
		}
	}
	m.numberOfNext()
	return m
}

func (m *queueMachine) Start() uint64 { return 0 }
func (m *queueMachine) Bytes() int64  { return int64(len(m.states))*80 + m.size*9/8 }

// Describe lists the elements, beginning with the next to leave.
func (m *queueMachine) Describe(state uint64) string {
	var all []histories.Value
	m.next = append(m.next[:0], m.states[state]...)
	for at := 0; at < len(m.next); at += 4 {
		all = append(all, m.values[m.elementAt(at)])
	}
	if m.takes == newestFirst {
		slices.Reverse(all)
		return histories.List(all...).String() + " (top first)"
	}
	return histories.List(all...).String()
}

// elementAt returns the element that begins at a place in next.
func (m *queueMachine) elementAt(at int) uint64 {
	return uint64(binary.LittleEndian.Uint32(m.next[at:]))
}

// addElement adds an element to next. A priority queue is kept sorted, all others in order of
// arrival.
func (m *queueMachine) addElement(x uint64) {
	at := len(m.next)
	for m.takes == leastFirst && at > 0 && m.priority[m.elementAt(at-4)] > m.priority[x] {
		at -= 4
	}
	m.next = slices.Insert(m.next, at, 0, 0, 0, 0)
	binary.LittleEndian.PutUint32(m.next[at:], uint32(x))
}

// placeOfDequeued returns the place in next of the element that a dequeue takes from a queue that is not
// empty. Which element an unknown dequeue takes from an unordered queue does not matter: it can
// always wait until everything that is left has to go.
func (m *queueMachine) placeOfDequeued(c *Call) (at int) {
	last := len(m.next) - 4
	if m.takes == newestFirst {
		return last
	}
	searchesForResult := m.takes == anyFirst && c.Known
	for searchesForResult && at < last && m.elementAt(at) != c.Res {
		at += 4
	}
	return at
}

func (m *queueMachine) Step(state uint64, c *Call) (uint64, bool) {
	m.next = append(m.next[:0], m.states[state]...)
	if c.Action == actEnqueue {
		m.addElement(c.Arg)
		return m.numberOfNext(), true
	}
	if len(m.next) == 0 { // here an unknown dequeue does nothing
		return state, !c.Known || c.Res == 0
	}
	at := m.placeOfDequeued(c)
	if c.Known && m.elementAt(at) != c.Res {
		return state, false
	}
	m.next = slices.Delete(m.next, at, at+4)
	return m.numberOfNext(), true
}

// queueElements lists the initial elements of a queue. It rejects elements that a
// priority queue cannot compare.
func queueElements(h *histories.History, initial histories.Datum, m dequeueOrder, calls []Call) ([]histories.Value, error) {
	first, err := initialElements(h, initial, string(m))
	if err != nil || m != leastFirst {
		return first, err
	}
	for _, v := range first {
		if _, ok := v.AsInt(); !ok {
			return nil, fmt.Errorf("initial value of a %s: expected integers, found %v", m, v)
		}
	}
	for i := range calls {
		c := &calls[i]
		if v := h.Data.Unpack(histories.Datum(c.Arg)); c.Action == actEnqueue && v.Kind() != histories.IntKind {
			return nil, Malformed(h, c.Op, "expected an integer, found %v", v)
		}
	}
	return first, nil
}
