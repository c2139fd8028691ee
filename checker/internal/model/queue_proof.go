package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The kinds of violations of a queue.
const (
	violationNotEnqueued = "element that was never enqueued"
	violationTooOften    = "element dequeued more often than enqueued"
	violationEarly       = "element dequeued before it was enqueued"
	violationOutOfOrder  = "dequeued out of order"
	violationLeft        = "element left in the queue, though a later one was dequeued"
	violationNotEmpty    = "found empty while an element was in it"
	violationNotSmallest = "dequeued while a smaller element was in the queue"
)

// violationOf returns the violation formed by just the calls that begin or end at some
// positions.
func (q *queueRule) violationOf(kind string, positions ...int32) Ruling {
	r := Ruling{Kind: kind, Anchor: NoOp}
	var initial []histories.Value
	slices.Sort(positions)
	named := func(c *Call) bool {
		_, begins := slices.BinarySearch(positions, c.Invoked)
		_, ends := slices.BinarySearch(positions, c.Completed)
		return begins || (ends && c.Known)
	}
	// The k-th of equal elements is identified only among all of them.
	alike := map[int32]bool{}
	for i := range q.calls {
		if q.repeated && q.value[i] != noPlace && named(&q.calls[i]) {
			alike[q.value[i]] = true
		}
	}
	count := xslices.Count(q.value, func(v int32) bool { return alike[v] })
	if q.takes == oldestFirst && count > 2*MaxLoose {
		clear(alike) // too many to follow
	}
	for i := range q.calls {
		c := &q.calls[i]
		switch {
		case !named(c) && !alike[q.value[i]]:
		case c.Op == NoOp:
			initial = append(initial, q.first[i])
		default:
			r.Proof = append(r.Proof, c.Op)
		}
	}
	r.Part.Initial = histories.List(initial...)
	return r
}

// tooOften proves that a value was dequeued more often than enqueued: with all of its
// calls or, if these are too many to follow, with a surplus dequeue.
func (q *queueRule) tooOften(extra int32) Ruling {
	var positions []int32
	for i := range q.calls {
		if q.value[i] == q.value[extra] {
			positions = append(positions, q.calls[i].Invoked)
		}
	}
	if len(positions) > 2*MaxLoose {
		positions = []int32{q.calls[extra].Invoked}
	}
	return q.violationOf(violationTooOften, positions...)
}

// leftBehind proves that lost elements had to leave, since a later one did, and that
// too few unknown dequeues had begun by then.
func (q *queueRule) leftBehind(later elementLifetime) Ruling {
	var lost []int32 // when they were in
	for _, e := range q.elements {
		if e.neverDequeued() {
			lost = append(lost, e.enterBy)
		}
	}
	slices.Sort(lost)
	positions := []int32{later.enterFrom, later.leaveBy}
	few := q.takersBefore(later.leaveBy)
	if few >= MaxLoose {
		// Too many to follow. Without them, one lost element is enough.
		return q.violationOf(violationLeft, append(positions, lost[few])...)
	}
	for _, i := range q.takers[:few] {
		positions = append(positions, q.calls[i].Invoked)
	}
	return q.violationOf(violationLeft, append(positions, lost[:few+1]...)...)
}

// notEmpty proves that some element was in the queue during the whole of a dequeue that
// found nothing.
func (q *queueRule) notEmpty(dequeue int32) Ruling {
	c := &q.calls[dequeue]
	if q.takes == oldestFirst || q.takes == anyFirst {
		for n := range q.elements {
			if e := &q.elements[n]; e.neverDequeued() { // there were more of them than unknown dequeues
				e.leaveFrom = histories.Open
			}
		}
	}
	inside := q.proveNeverEmpty(c.Invoked, c.Completed, func(*elementLifetime) bool { return true })
	return q.violationOf(violationNotEmpty, append(inside, c.Invoked)...)
}

// proveNeverEmpty proves that some element was in the queue all the time between two positions,
// using the fewest elements one after another. It returns the positions at which they had
// entered and could leave; an unknown dequeue that came too late proves nothing.
func (q *queueRule) proveNeverEmpty(from, to int32, among func(*elementLifetime) bool) (positions []int32) {
	var inside []elementLifetime
	for _, e := range q.elements {
		overlapsPeriod := e.enterBy < to && e.leaveFrom > from
		if overlapsPeriod && e.certainlyQueued() && among(&e) {
			inside = append(inside, e)
		}
	}
	slices.SortFunc(inside, func(a, b elementLifetime) int { return cmp.Compare(a.enterBy, b.enterBy) })
	for until := from; until < to; {
		longest := inside[0]
		for ; len(inside) > 0 && inside[0].enterBy <= until; inside = inside[1:] {
			if inside[0].leaveFrom > longest.leaveFrom {
				longest = inside[0]
			}
		}
		positions = append(positions, longest.enterBy)
		if until = longest.leaveFrom; until < to || !longest.neverDequeued() {
			positions = append(positions, until)
		}
	}
	return positions
}

// notSmallest proves that some smaller element was in a priority queue whenever an
// element could leave it.
func (q *queueRule) notSmallest(e *elementLifetime) Ruling {
	size := q.priorityOf(e)
	smaller := q.proveNeverEmpty(e.leaveFrom, e.leaveBy, func(other *elementLifetime) bool { return q.priorityOf(other) < size })
	return q.violationOf(violationNotSmallest, append(smaller, e.enterFrom, e.leaveBy)...)
}
