package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// What happens at an event of the sweep.
const (
	entering = iota // an element can enter from here on
	entered         // it has to be in by here
	leaving         // it can leave from here on, and was certainly in before
	taking          // an unknown dequeue begins
	finding         // a dequeue that found nothing begins
)

// sweepEvents lists the events for the sweep, in order of position.
func (q *queueRule) sweepEvents() []uint64 {
	events := make([]uint64, 0, 3*len(q.elements)+len(q.takers)+len(q.empty))
	add := func(position int32, what, n int) {
		events = append(events, uint64(position)<<32|uint64(what)<<29|uint64(n))
	}
	for n := range q.elements {
		e := &q.elements[n]
		add(e.enterFrom, entering, n)
		add(e.enterBy, entered, n)
		if !e.neverDequeued() && e.certainlyQueued() {
			add(e.leaveFrom, leaving, n)
		}
	}
	for n, i := range q.takers {
		add(q.calls[i].Invoked, taking, n)
	}
	for n, i := range q.empty {
		add(q.calls[i].Invoked, finding, n)
	}
	events, _ = sortByHigh(events, nil)
	return events
}

// computeDeadlines finds the deadline of every element, the unknown dequeues that took lost ones,
// and the moments at which dequeues found nothing.
func (q *queueRule) computeDeadlines() Ruling {
	next := noCall          // the first to have left among the elements that enter later
	certain := 0            // elements certainly in the queue
	lost := 0               // lost elements that are in
	takers := len(q.takers) // unknown dequeues that have begun
	quiet := histories.Open // the queue can be empty just before this position
	var proof func() Ruling // of the earliest violation so far
	for n := range q.elements {
		if q.elements[n].neverDequeued() {
			lost++
		}
	}
	for _, event := range slices.Backward(q.sweepEvents()) {
		position := int32(event >> 32)
		n := int32(event & (1<<29 - 1))
		if certain == 0 && lost <= takers {
			quiet = position + 1
		}
		switch event >> 29 & 7 {
		case entering:
			if next == noCall || q.elements[n].leaveBy < q.elements[next].leaveBy {
				next = n
			}
		case entered:
			e := &q.elements[n]
			if next != noCall {
				e.deadline = q.elements[next].leaveBy
			}
			if e.neverDequeued() {
				if e.deadline < histories.Open && q.takersBefore(e.deadline) < lost {
					later := q.elements[next]
					proof = func() Ruling { return q.leftBehind(later) }
				}
				lost--
			} else if e.deadline < e.leaveFrom {
				return q.violationOf(violationOutOfOrder, e.enterBy, q.elements[next].enterFrom, e.deadline, e.leaveFrom)
			} else if e.certainlyQueued() {
				certain--
			}
			e.deadline = min(e.deadline, e.leaveBy, quiet)
			if e.neverDequeued() && lost < len(q.takers) {
				e.dequeue = q.takers[lost]
				e.leaveFrom = max(e.enterFrom, q.calls[e.dequeue].Invoked)
			}
		case leaving:
			certain++
		case taking:
			takers--
		case finding:
			q.found[n] = quiet
			if quiet > q.calls[q.empty[n]].Completed {
				proof = func() Ruling { return q.notEmpty(q.empty[n]) }
			}
		}
	}
	if proof != nil {
		return proof()
	}
	return Ruling{}
}

// takersBefore counts the unknown dequeues that began before a position.
func (q *queueRule) takersBefore(position int32) int {
	n, _ := slices.BinarySearchFunc(q.takers, position, func(i, p int32) int { return cmp.Compare(q.calls[i].Invoked, p) })
	return n
}
