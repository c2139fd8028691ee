package model

import (
	"maps"
	"math/rand/v2"
	"slices"
)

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
	if paired, isFound := q.pairRetries(ends); isFound {
		return paired, nil
	}
	return r, BeyondError("some elements that were dequeued had been enqueued more than once, and the fast engine could not tell them apart")
}

// pairRetries gives up after pairingsPerRetry attempts for each retried element, or once it has examined maxCallsPaired calls.
const (
	pairingsPerRetry = 16
	maxCallsPaired   = 1 << 23
)

// pairRetries looks for a pairing of the elements that were enqueued again after a timeout. A dequeue may belong to either
// attempt, whatever is true of other elements. So each attempt shuffles the enqueues of one element that the last failure
// involved. The numbers that it draws are the same in every run.
func (q *queueRule) pairRetries(order []int32) (_ Ruling, isFound bool) {
	retried := q.placesOfRetries(order)
	valueOfOp := map[int32]int32{}
	for i, c := range q.calls {
		if retried[q.value[i]] != nil {
			valueOfOp[c.Op] = q.value[i]
		}
	}
	random := rand.New(rand.NewPCG(1, 1))
	for range min(pairingsPerRetry*len(retried), maxCallsPaired/len(q.calls)) {
		r, err := q.decideByLifetimes(order, order)
		if err == nil && r.Kind == "" {
			return r, true
		}
		involved := slices.DeleteFunc(r.Proof, func(op int32) bool {
			_, isRetried := valueOfOp[op]
			return !isRetried
		})
		if len(involved) == 0 {
			break
		}
		places := retried[valueOfOp[involved[random.IntN(len(involved))]]]
		random.Shuffle(len(places), func(a, b int) { order[places[a]], order[places[b]] = order[places[b]], order[places[a]] })
	}
	return Ruling{}, false
}

// placesOfRetries returns the places in an order at which a value is enqueued, for the values that have several
// enqueues, of which one has an unknown outcome.
func (q *queueRule) placesOfRetries(order []int32) map[int32][]int {
	places := map[int32][]int{}
	for place, i := range order {
		if q.calls[i].Action == actEnqueue {
			places[q.value[i]] = append(places[q.value[i]], place)
		}
	}
	isUnknown := func(place int) bool { return !q.calls[order[place]].Known }
	maps.DeleteFunc(places, func(_ int32, of []int) bool { return len(of) < 2 || !slices.ContainsFunc(of, isUnknown) })
	return places
}

// twiceMidpoint returns twice the midpoint between the beginning and the end of a call.
func (c *Call) twiceMidpoint() int { return int(c.Invoked) + int(c.Completed) }
