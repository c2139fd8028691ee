package model

import (
	"container/heap"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// plainQueue is a queue of any kind, or a stack.
type plainQueue struct {
	data     *histories.Data
	takes    dequeueOrder
	elements smallestFirst // a heap in a priority queue, else the oldest first

	// For an unordered queue: the count of each element, and how many were taken that are
	// still among the elements.
	in, taken map[histories.Value]int
}

func newPlainQueue(data *histories.Data, m dequeueOrder, initial []histories.Value) (*plainQueue, error) {
	q := &plainQueue{data: data, takes: m, in: map[histories.Value]int{}, taken: map[histories.Value]int{}}
	for _, v := range initial {
		if err := q.addElement(v); err != nil {
			return nil, fmt.Errorf("initial value of a %s %w", m, err)
		}
	}
	return q, nil
}

func (q *plainQueue) execute(op *histories.Operation) error {
	if op.F == histories.Enqueue || op.F == histories.Push {
		return q.addElement(q.data.Unpack(op.Argument))
	}
	happened, returned := op.Outcome == histories.Happened, q.data.Unpack(op.Result)
	next, some := q.next()
	switch {
	case !some && happened && !returned.IsNil():
		return mismatchError("an empty queue", returned)
	case !some:
		return nil
	case happened && !returned.IsNil() && q.in[returned] > 0:
		q.in[returned]--
		q.taken[returned]++
		return nil
	case happened && (returned.IsNil() || returned != next):
		return mismatchError(next, returned)
	}
	q.removeNext()
	return nil
}

func (q *plainQueue) addElement(v histories.Value) error {
	switch q.takes {
	case leastFirst:
		if _, ok := v.AsInt(); !ok {
			return fmt.Errorf("holds %v, which is no integer", v)
		}
		heap.Push(&q.elements, v)
		return nil
	case anyFirst:
		q.in[v]++
	}
	q.elements = append(q.elements, v)
	return nil
}

// next returns the element that a dequeue takes; an unordered queue may also return any
// other.
func (q *plainQueue) next() (v histories.Value, some bool) {
	for len(q.elements) > 0 && q.taken[q.elements[0]] > 0 {
		q.taken[q.elements[0]]--
		q.elements = q.elements[1:]
	}
	switch n := len(q.elements); {
	case n == 0:
		return v, false
	case q.takes == newestFirst:
		return q.elements[n-1], true
	}
	return q.elements[0], true
}

func (q *plainQueue) removeNext() {
	switch q.takes {
	case leastFirst:
		heap.Pop(&q.elements)
		return
	case newestFirst:
		q.elements = q.elements[:len(q.elements)-1]
		return
	case anyFirst:
		q.in[q.elements[0]]--
	}
	q.elements = q.elements[1:]
}

// smallestFirst is a heap of integers.
type smallestFirst []histories.Value

func (s smallestFirst) Len() int      { return len(s) }
func (s smallestFirst) Swap(i, j int) { s[i], s[j] = s[j], s[i] }
func (s *smallestFirst) Push(v any)   { *s = append(*s, v.(histories.Value)) }

func (s smallestFirst) Less(i, j int) bool {
	a, _ := s[i].AsInt()
	b, _ := s[j].AsInt()
	return a < b
}

func (s *smallestFirst) Pop() any {
	last := (*s)[len(*s)-1]
	*s = (*s)[:len(*s)-1]
	return last
}
