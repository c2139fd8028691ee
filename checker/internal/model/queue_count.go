package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Equal elements cannot be told apart, but they can be counted. Two counts refute a queue of any
// kind, whichever enqueue belongs to which dequeue.
//
// Too often. When a dequeue ends, all dequeues that have ended have taken effect, and no enqueue
// that has not begun. So an element cannot have been returned more often than it had been offered.
//
//	enqueue 1  |--|
//	dequeue 1        |--|
//	dequeue 1              |--|        returned twice, offered once
//	enqueue 1                    |--|
//
// Passed over. All enqueues that ended before a dequeue began came before it, and no dequeue that
// began after it ended. If there are more such enqueues of an element than dequeues that may have
// taken it, the element was in the queue. Then the dequeue can have found neither nothing nor, in a
// priority queue, a larger element.
//
//	enqueue 1        |--|
//	enqueue 1              |--|
//	dequeue 1                    |--|
//	dequeue nothing                    |--|  two went in, and only one came out

// Count is a contradiction between the enqueues and the dequeues of one element. The initial
// elements count as enqueued.
type Count struct {
	Element histories.Value
	// Dequeue is the operation that cannot have happened.
	Dequeue int32
	// If PassedOver is set, More counts enqueues and Fewer dequeues. Otherwise it is the reverse.
	PassedOver  bool
	More, Fewer int
	// Shown holds Dequeue and the last few operations that were counted, in order of invocation.
	Shown []int32
}

// elementCalls holds the positions of the calls with one element, each list in ascending order.
type elementCalls struct {
	element           histories.Value
	initial           int
	offered, entered  []int32 // enqueues began, and ended
	sought, delivered []int32 // dequeues began, and ended
}

// upTo counts the positions in a sorted list that are not after a position.
func upTo(positions []int32, position int32) int {
	n, _ := slices.BinarySearch(positions, position+1)
	return n
}

// maxCountSteps limits the comparisons of dequeues with elements that they may have passed over.
const maxCountSteps = 1 << 22

// refutingCount returns the count that refutes the earliest dequeue, or nil.
func (takes dequeueOrder) refutingCount(h *histories.History, ops []int32, s *Spec, key int32) *Count {
	calls, err := CompileCalls(h, ops, s)
	first, invalid := initialElements(h, s.Start(key), string(takes))
	if err != nil || invalid != nil {
		return nil
	}
	var all []*elementCalls
	byElement := map[histories.Value]*elementCalls{}
	of := func(v histories.Value) *elementCalls {
		if byElement[v] == nil {
			byElement[v] = &elementCalls{element: v}
			all = append(all, byElement[v])
		}
		return byElement[v]
	}
	for _, v := range first {
		of(v).initial++
	}
	var unknown []int32 // dequeues began
	for i := range calls {
		switch c, t := &calls[i], of(elementOf(h, &calls[i])); {
		case c.Action == actEnqueue:
			t.offered = append(t.offered, c.Invoked)
		case c.Known:
			t.sought = append(t.sought, c.Invoked)
		default:
			unknown = append(unknown, c.Invoked)
		}
	}
	steps := 0
	for _, i := range ByCompletion(calls) {
		c := &calls[i]
		t := of(elementOf(h, c))
		if c.Completed == histories.Open {
			break
		}
		if c.Action == actEnqueue {
			t.entered = append(t.entered, c.Completed)
			continue
		}
		t.delivered = append(t.delivered, c.Completed)
		if offered := t.initial + upTo(t.offered, c.Completed); !t.element.IsNil() && len(t.delivered) > offered {
			return (&Count{Element: t.element, Dequeue: c.Op, More: len(t.delivered), Fewer: offered}).withOperations(h, calls, c)
		}
		if steps > maxCountSteps || (takes != leastFirst && !t.element.IsNil()) {
			continue
		}
		steps += len(all)
		size, _ := t.element.AsInt()
		for _, other := range all {
			if n, _ := other.element.AsInt(); other.element.IsNil() || (!t.element.IsNil() && n >= size) {
				continue
			}
			in, out := other.initial+upTo(other.entered, c.Invoked), upTo(other.sought, c.Completed)+upTo(unknown, c.Completed)
			if in > out {
				return (&Count{Element: other.element, Dequeue: c.Op, PassedOver: true, More: in, Fewer: out}).withOperations(h, calls, c)
			}
		}
	}
	return nil
}

// elementOf returns what a call enqueued or dequeued; nil for a dequeue that returned nothing.
func elementOf(h *histories.History, c *Call) histories.Value {
	if c.Action == actEnqueue {
		return h.Data.Unpack(histories.Datum(c.Arg))
	}
	return h.Data.Unpack(histories.Datum(c.Res))
}

// withOperations sets the operations that are shown, and returns the count.
func (n *Count) withOperations(h *histories.History, calls []Call, dequeue *Call) *Count {
	n.Shown = []int32{dequeue.Op}
	for _, c := range slices.Backward(calls) {
		counted := c.Invoked < dequeue.Completed
		if n.PassedOver && c.Action == actEnqueue {
			counted = c.Completed < dequeue.Invoked
		} else if !n.PassedOver && c.Action == actDequeue {
			counted = c.Completed < dequeue.Completed
		}
		if counted && len(n.Shown) < LastShown && elementOf(h, &c) == n.Element {
			n.Shown = append(n.Shown, c.Op)
		}
	}
	slices.Sort(n.Shown)
	return n
}
