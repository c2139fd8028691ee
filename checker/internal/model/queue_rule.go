package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for queues whose elements are all different. It takes O(n log n) time
// regardless of the number of clients and of unknown outcomes (after Henzinger, Sezgin
// and Vafeiadis, CONCUR 2013, and Bouajjani, Emmi, Enea and Hamza, ICALP 2015).
//
// An element enters the queue during its enqueue, and leaves it during its dequeue, after
// it entered. So it has to be in before its dequeue ends, and cannot leave before its
// enqueue has begun: the fields of lifetime are initialized accordingly.
//
// Order. x has to enter before y if x's enqueue ended before y's began, and has to leave
// before y if its dequeue ended before y's began. There is an order of all elements that
// agrees with both iff no two elements contradict each other: one entered later, but had
// left before the other could. So every element has a deadline, the earliest end of a
// dequeue among its own dequeue and the dequeues of the elements that entered later, and the rule is
// that it can leave before its deadline. Such an order is then given by sorting the
// elements by deadline and, if that is equal, by the beginning of their enqueues.
//
// Unknown outcomes. An enqueue that may have happened did happen if a known dequeue
// returned its element. Otherwise it can be left out of every legal order, together with
// the unknown dequeue that took its element. What remains for unknown dequeues are the
// lost elements: certainly enqueued, but returned by no known dequeue. An unknown dequeue
// can take any lost element whose deadline is after its invocation. The later an element
// is in, the later is its deadline; so the first to be in may be assigned to the first
// unknown dequeue, and so on.
//
// Dequeues that found nothing need a moment at which the queue can be empty: no element
// has certainly entered but not certainly left, and at least as many unknown dequeues
// have begun as lost elements are in. What leaves before that moment and what enters
// after it do not constrain each other. So each such dequeue can be checked separately,
// and the queue can be assumed to be empty at every moment at which it can be.
//
// All this is computed in one sweep over the events, from last to first.
//
// Other queues and stacks also have lifetimes, but their own rules: see queue_passage.go.

// elementLifetime is an element of a queue, with the positions between which it entered
// and left.
type elementLifetime struct {
	enqueue, dequeue   int32 // calls, or noCall
	enterFrom, enterBy int32
	leaveFrom, leaveBy int32
	deadline           int32 // it left before
}

// neverDequeued reports whether no known dequeue returned the element.
func (e *elementLifetime) neverDequeued() bool { return e.leaveBy == histories.Open }

// certainlyQueued reports whether the element certainly was in the queue for some time.
func (e *elementLifetime) certainlyQueued() bool { return e.enterBy < e.leaveFrom }

const noCall int32 = -1

// queueRule is the working memory of the rule.
type queueRule struct {
	h        *histories.History
	takes    dequeueOrder
	first    []histories.Value // the initial elements; their enqueues are the first calls
	calls    []Call
	value    []int32           // by call, the number of its value; noPlace if a dequeue has none
	values   int               // how many numbers there are
	repeated bool              // an element that was dequeued had been enqueued more than once
	elements []elementLifetime // in order of enterFrom
	takers   []int32           // unknown dequeues, in order of invocation
	empty    []int32           // dequeues that found nothing
	found    []int32           // and the positions before which they did
}

// ruleQueue decides the calls of one queue, or returns why it cannot.
func ruleQueue(h *histories.History, m dequeueOrder, initial histories.Datum, calls []Call) (Ruling, error) {
	first, err := queueElements(h, initial, m, calls)
	if err != nil {
		return Ruling{}, err
	}
	q := queueRule{h: h, takes: m, first: first, calls: enqueueFirst(h, first, calls)}
	if r := q.groupCalls(); r.Kind != "" {
		return r, nil
	}
	order := make([]int32, len(q.calls))
	for i := range order {
		order[i] = int32(i)
	}
	if r, err := q.decideByLifetimes(order, order); !q.repeated || (err == nil && r.Kind == "") {
		return r, err
	}
	return q.decideWithDuplicates(order)
}

// enqueueFirst adds, before the calls, an artificial sequence of enqueues for the initial
// elements of a queue.
func enqueueFirst(h *histories.History, first []histories.Value, calls []Call) []Call {
	if len(first) == 0 {
		return calls
	}
	room := int32(2 * len(first))
	all := make([]Call, 0, len(first)+len(calls))
	for i, v := range first {
		value, _ := h.Data.Find(v) // or nil: no dequeue returned it
		all = append(all, Call{Invoked: int32(2 * i), Completed: int32(2*i + 1), Op: NoOp, Action: actEnqueue, Known: true, Arg: uint64(value)})
	}
	for _, c := range calls {
		c.Invoked += room
		if c.Completed < histories.Open-1 {
			c.Completed += room
		}
		all = append(all, c)
	}
	return all
}

// groupCalls groups the calls by what they do, and numbers their values.
func (q *queueRule) groupCalls() (r Ruling) {
	var enqueued []histories.Datum
	for i := range q.calls {
		if c := &q.calls[i]; c.Action == actEnqueue {
			enqueued = append(enqueued, histories.Datum(c.Arg))
		}
	}
	var index valueIndex
	index.build(enqueued)
	q.value = make([]int32, len(q.calls))
	q.values = len(enqueued)
	for i := range q.calls {
		c := &q.calls[i]
		q.value[i] = noPlace
		switch {
		case c.Action == actEnqueue:
			q.value[i] = index.Find(histories.Datum(c.Arg))
		case !c.Known:
			q.takers = append(q.takers, int32(i))
		case c.Res == uint64(NilDatum):
			q.empty = append(q.empty, int32(i))
		default:
			if q.value[i] = index.Find(histories.Datum(c.Res)); q.value[i] == noPlace {
				return q.violationOf(violationNotEnqueued, c.Completed)
			}
		}
	}
	q.found = make([]int32, len(q.empty))
	return r
}

// decideByLifetimes builds the lifetimes and checks whether there is an order.
func (q *queueRule) decideByLifetimes(begins, ends []int32) (Ruling, error) {
	if r := q.buildLifetimes(begins, ends); r.Kind != "" {
		return r, nil
	}
	return q.checkLifetimes()
}

// checkLifetimes checks whether elements with the given lifetimes can have passed through the
// queue, and in which order.
func (q *queueRule) checkLifetimes() (Ruling, error) {
	if q.takes != oldestFirst {
		return q.findOrderWithUnknowns()
	}
	r := q.computeDeadlines()
	if r.Kind == "" {
		r.Order = q.effectOrder()
	}
	return r, nil
}

// buildLifetimes builds a lifetime for every element that certainly was in the queue. For equal
// elements, the first enqueue goes with the first dequeue, the second with the second,
// and so on: their beginnings are counted in one order of the calls, and their ends in
// another.
func (q *queueRule) buildLifetimes(begins, ends []int32) (r Ruling) {
	q.elements = make([]elementLifetime, 0, q.values)
	first := slices.Repeat([]int32{noPlace}, q.values) // the first element of each value
	last := slices.Clone(first)
	next := slices.Clone(first) // after each element, the next of its value
	for _, i := range begins {
		c := &q.calls[i]
		v := q.value[i]
		if c.Action != actEnqueue {
			continue
		}
		n := int32(len(q.elements))
		if last[v] == noPlace {
			first[v] = n
		} else {
			next[last[v]] = n
		}
		last[v] = n
		q.elements = append(q.elements, elementLifetime{i, noCall, c.Invoked, histories.Open, histories.Open, histories.Open, histories.Open})
	}
	// each visits the calls of one kind that have a value, with the element of each.
	each := func(order []int32, a Action, visit func(c *Call, i int32, e *elementLifetime)) {
		at := slices.Clone(first)
		for _, i := range order {
			if q.calls[i].Action != a || q.value[i] == noPlace {
				continue
			}
			var e *elementLifetime
			if n := at[q.value[i]]; n != noPlace {
				e = &q.elements[n]
				at[q.value[i]] = next[n]
			}
			visit(&q.calls[i], i, e)
		}
	}
	extra := noCall            // a dequeue without an element
	var early *elementLifetime // an element that had left before it entered
	each(ends, actEnqueue, func(c *Call, _ int32, e *elementLifetime) { e.enterBy = c.Completed })
	each(begins, actDequeue, func(c *Call, i int32, e *elementLifetime) {
		q.repeated = q.repeated || first[q.value[i]] != last[q.value[i]]
		if e == nil {
			extra = i
			return
		}
		e.dequeue = i
		e.leaveFrom = max(c.Invoked, e.enterFrom)
	})
	each(ends, actDequeue, func(c *Call, _ int32, e *elementLifetime) {
		if e == nil {
			return
		}
		if e.enterBy, e.leaveBy = min(e.enterBy, c.Completed), c.Completed; e.leaveBy < e.enterFrom {
			early = e
		}
	})
	if extra != noCall {
		return q.tooOften(extra)
	}
	if early != nil {
		return q.violationOf(violationEarly, early.leaveBy, early.enterFrom)
	}
	// Unknown enqueues whose elements were never returned have no end.
	q.elements = slices.DeleteFunc(q.elements, func(e elementLifetime) bool { return e.enterBy == histories.Open })
	slices.SortFunc(q.elements, func(a, b elementLifetime) int { return cmp.Compare(a.enterFrom, b.enterFrom) })
	return r
}
