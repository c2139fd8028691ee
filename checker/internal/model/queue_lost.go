package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// giveLost assigns lost elements to unknown dequeues. The elements that had to be gone first go to
// the dequeues that began first.
func (q *queueRule) giveLost() {
	lost := q.findDeadlines()
	slices.SortFunc(lost, func(a, b *elementLifetime) int {
		return cmp.Or(cmp.Compare(a.deadline, b.deadline), cmp.Compare(a.enterBy, b.enterBy))
	})
	for n, i := range q.takers[:min(len(q.takers), len(lost))] {
		lost[n].dequeue = i
		lost[n].leaveFrom = max(lost[n].enterFrom, q.calls[i].Invoked)
	}
}

// findDeadlines finds when each lost element had to be gone, as far as the known dequeues
// show it: before the end of each dequeue that began when the element was in, and that
// requires it to be out.
func (q *queueRule) findDeadlines() (lost []*elementLifetime) {
	m := momentsOf(q.calls)
	ends := newSoonest(len(m))
	for _, i := range q.empty {
		ends.add(i, q.calls[i].Completed)
	}
	var others []*elementLifetime
	for n := range q.elements {
		if e := &q.elements[n]; e.neverDequeued() {
			lost = append(lost, e)
		} else if q.takes != anyFirst {
			others = append(others, e)
		}
	}
	// An element of a stack has to be gone before the elements that entered before it. An element of a
	// priority queue has to be gone before larger elements.
	over := func(e *elementLifetime) int64 { return int64(e.enterFrom) }
	under := func(e *elementLifetime) int64 { return int64(e.enterBy) }
	if q.takes == leastFirst {
		over = func(e *elementLifetime) int64 { return -q.priorityOf(e) }
		under = over
	}
	slices.SortFunc(lost, func(a, b *elementLifetime) int { return cmp.Compare(over(a), over(b)) })
	slices.SortFunc(others, func(a, b *elementLifetime) int { return cmp.Compare(under(a), under(b)) })
	for _, e := range lost {
		for ; len(others) > 0 && under(others[0]) < over(e); others = others[1:] {
			ends.add(m.firstFrom(others[0].leaveFrom), others[0].leaveBy)
		}
		e.deadline = ends.earliestFrom(m.firstFrom(e.enterBy))
	}
	return lost
}

// earliestEnds finds the earliest end among calls that began at a moment or later. It is a
// Fenwick tree.
type earliestEnds []int32

func newSoonest(moments int) earliestEnds {
	return slices.Repeat(earliestEnds{histories.Open}, moments+2)
}

func (s earliestEnds) add(began, end int32) {
	for i := began + 1; i > 0; i &= i - 1 {
		s[i] = min(s[i], end)
	}
}

func (s earliestEnds) earliestFrom(moment int32) int32 {
	end := histories.Open
	for i := moment + 1; int(i) < len(s); i += i & -i {
		end = min(end, s[i])
	}
	return end
}
