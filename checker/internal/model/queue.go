package model

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// queueMachine is a queue of any kind, or a stack. A state is the number of a sequence
// of elements; equal sequences have one number.
type queueMachine struct {
	model    Name
	queues   [][]uint64
	index    map[string]uint64
	priority []int64 // by element; priority queues only
	held     int64   // bytes
}

// newQueueMachine numbers the elements that the queue starts with and those of the
// calls from 1; 0 is the nil of a dequeue that found nothing.
func newQueueMachine(h *histories.History, kind Name, initial []histories.Value, calls []Call) *queueMachine {
	m := &queueMachine{model: kind, index: map[string]uint64{}, priority: make([]int64, 1)}
	element := map[histories.Value]uint64{}
	number := func(v histories.Value) uint64 {
		n, ok := element[v]
		if !ok {
			n = uint64(len(element)) + 1
			element[v] = n
			priority, _ := v.AsInt()
			m.priority = append(m.priority, priority)
		}
		return n
	}
	var first []uint64
	for _, x := range initial {
		first = m.enter(first, number(x))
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
	m.number(first)
	return m
}

func (m *queueMachine) Start() uint64 { return 0 }
func (m *queueMachine) Bytes() int64  { return m.held }

func (m *queueMachine) number(queue []uint64) uint64 {
	key := make([]byte, 0, 8*len(queue))
	for _, x := range queue {
		key = append(key, byte(x), byte(x>>8), byte(x>>16), byte(x>>24),
			byte(x>>32), byte(x>>40), byte(x>>48), byte(x>>56))
	}
	n, ok := m.index[string(key)]
	if !ok {
		n = uint64(len(m.queues))
		m.queues = append(m.queues, queue)
		m.index[string(key)] = n
		m.held += int64(64 + 16*len(queue))
	}
	return n
}

// enter returns the queue with one more element. A priority queue is kept sorted, all
// others in order of arrival.
func (m *queueMachine) enter(queue []uint64, x uint64) []uint64 {
	at := len(queue)
	for m.model == PriorityQueue && at > 0 && m.priority[queue[at-1]] > m.priority[x] {
		at--
	}
	return slices.Insert(slices.Clip(queue), at, x)
}

// next returns the index of the element that a dequeue takes from a queue that is not
// empty, or -1 if it returned one that is not there. Which element an unknown dequeue
// takes from an unordered queue does not matter: it can always wait until everything that
// is left has to go.
func (m *queueMachine) next(queue []uint64, c *Call) int {
	switch {
	case m.model == Stack:
		return len(queue) - 1
	case m.model == UnorderedQueue && c.Known:
		return slices.Index(queue, c.Res)
	}
	return 0
}

func (m *queueMachine) Step(state uint64, c *Call) (uint64, bool) {
	queue := m.queues[state]
	if c.Action == actEnqueue {
		return m.number(m.enter(queue, c.Arg)), true
	}
	if len(queue) == 0 { // here an unknown dequeue does nothing
		return state, !c.Known || c.Res == 0
	}
	at := m.next(queue, c)
	if at < 0 || c.Known && queue[at] != c.Res {
		return state, false
	}
	return m.number(slices.Concat(queue[:at], queue[at+1:])), true
}

// queueElements lists the initial elements of a queue. It rejects elements that a
// priority queue cannot compare.
func queueElements(h *histories.History, initial histories.Datum, m Name, calls []Call) ([]histories.Value, error) {
	first, err := initialElements(h, initial, m)
	if err != nil || m != PriorityQueue {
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
