package model

import "slices"

// If a dequeued element was enqueued more than once, the history does not show which of
// its enqueues a dequeue belongs to, and the problem is hard. Often it can be solved from
// two sides.
//
// Among equal elements the first to enter is the first to leave. So in any order, the k-th of them
// entered after k of their enqueues had begun, and before more than k-1 of their enqueues had ended;
// the same applies to leaving. If elements with lifetimes this wide fit no order, no order is legal.
// (An unknown dequeue may have taken one of them, so that the k-th dequeue returned a later one. Then
// lifetimes decide nothing.) And if the queue is linearizable with the enqueues and dequeues of equal
// elements paired in some order, it is linearizable.
func (q *queueRule) decideWithDuplicates(begins []int32) (Ruling, error) {
	ends := ByCompletion(q.calls)
	r := q.buildLifetimes(begins, ends)
	if r.Kind == "" && len(q.takers) == 0 && q.takes != newestFirst {
		r, _ = q.checkLifetimes()
	}
	if r.Kind != "" {
		return r, nil
	}
	for i := range q.calls {
		if !q.calls[i].Known {
			ends = append(ends, int32(i))
		}
	}
	middle := slices.Clone(ends)
	slices.SortStableFunc(middle, func(a, b int32) int { return q.calls[a].twiceMidpoint() - q.calls[b].twiceMidpoint() })
	for _, order := range [][]int32{ends, middle} {
		if r, err := q.decideByLifetimes(order, order); err == nil && r.Kind == "" {
			return r, nil
		}
	}
	return r, BeyondError("some elements that were dequeued had been enqueued more than once, and the fast engine could not tell them apart")
}

// twiceMidpoint returns twice the midpoint between the beginning and the end of a call.
func (c *Call) twiceMidpoint() int { return int(c.Invoked) + int(c.Completed) }
