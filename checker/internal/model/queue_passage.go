package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// These rules are for unordered queues, priority queues and stacks whose elements are all
// different. They take O(n log n) time.
//
// An element is certainly in the queue from the end of its enqueue to the beginning of
// its dequeue. In each kind of queue an operation needs a moment, while it runs, at which
// certain elements can be out:
//
//   - a dequeue that found nothing: all elements;
//   - a dequeue of a priority queue: the elements that are smaller;
//   - push and pop of an element that lies below all others of a stack while it is
//     there: all others (after Lee and Mathur, arXiv 2410.04581). The elements above it
//     are then a stack by themselves.
//
// So elements are put aside one after another: in a priority queue the largest remaining
// one, in a stack one that can lie below all remaining ones. There is an order iff this
// can be done with all of them. An element enters as late as possible and leaves as early
// as possible. Then no element put aside later is in at a moment when it has to be out.
//
// Unknown dequeues may have taken lost elements: see giveLost. For an unordered queue
// this finds an order whenever there is one. In the others it matters which element is
// taken, and when. There, if an order is found, one exists; and none exists if none is
// found even when every lost element may be gone as soon as the first unknown dequeue has
// begun. The cases in between are left to a search.

// passageScratch is the working memory of these rules.
type passageScratch struct {
	*queueRule
	invocationPositions
	inside *countTree // elements that are certainly in, unless they were put aside
	aside  []int32    // elements, in the order in which they were put aside
	found  []int32    // by dequeue that found nothing, the moment when it did
	enters []int32    // by element
	leaves []int32    // by element, or noPlace if it stays
}

func (q *queueRule) newPassage(m invocationPositions) *passageScratch {
	p := &passageScratch{queueRule: q, invocationPositions: m, inside: newCounts(len(m))}
	p.enters, p.leaves = make([]int32, len(q.elements)), make([]int32, len(q.elements))
	for n := range q.elements {
		p.addPresence(&q.elements[n], 1)
	}
	return p
}

// addPresence adds to the moments at which an element is certainly in.
func (p *passageScratch) addPresence(e *elementLifetime, change int32) (from, to int32) {
	from, to = p.firstFrom(e.enterBy), p.firstFrom(e.leaveFrom)
	p.inside.addToRange(from, to, change)
	return from, to
}

// findOrderWithUnknowns looks for an order, even if unknown dequeues may have taken elements.
func (q *queueRule) findOrderWithUnknowns() (Ruling, error) {
	if len(q.takers) > 0 {
		q.giveLost()
	}
	order, violation := q.orderOrProof()
	if violation != nil && len(q.takers) > 0 && q.takes != anyFirst {
		for n := range q.elements {
			if e := &q.elements[n]; e.neverDequeued() {
				e.dequeue = noCall
				e.leaveFrom = max(e.enterFrom, q.calls[q.takers[0]].Invoked)
			}
		}
		if _, violation = q.orderOrProof(); violation == nil {
			return Ruling{}, BeyondError("the fast engine could not tell what the dequeues of unknown outcome took")
		}
	}
	if violation != nil {
		return violation(), nil
	}
	return Ruling{Order: order}, nil
}

// orderOrProof returns an order or, if there is none, the proof of that.
func (q *queueRule) orderOrProof() (order []int32, violation func() Ruling) {
	p := q.newPassage(momentsOf(q.calls))
	for _, i := range q.empty {
		at := p.inside.firstAtMost(i, p.firstFrom(q.calls[i].Completed), 0)
		if at == noPlace {
			return nil, func() Ruling { return q.notEmpty(i) }
		}
		p.found = append(p.found, at)
	}
	if q.takes == newestFirst {
		if stuck := p.placeInStack(); len(stuck) > 0 {
			return nil, func() Ruling { return q.proveNoStackOrder(stuck) }
		}
	} else if early := p.placeByPriority(); early != nil {
		return nil, func() Ruling { return q.notSmallest(early) }
	}
	return p.effectOrder(), nil
}

// placeByPriority puts the elements of a priority queue aside, the largest first. The elements of an
// unordered queue are all alike. It returns an element that could not leave, if there is
// one.
func (p *passageScratch) placeByPriority() *elementLifetime {
	size := make([]int64, len(p.elements))
	for n := range p.elements {
		p.aside = append(p.aside, int32(n))
		if p.takes == leastFirst {
			size[n] = p.priorityOf(&p.elements[n])
		}
	}
	// Elements taken by unknown dequeues come first, and so leave last: the others are
	// gone by then, and it does not matter which of the rest such a dequeue takes.
	slices.SortFunc(p.aside, func(a, b int32) int {
		return cmp.Or(cmp.Compare(size[b], size[a]), cmp.Compare(p.elements[b].leaveBy, p.elements[a].leaveBy))
	})
	alike := 0
	for _, n := range p.aside {
		for ; alike < len(p.aside) && size[p.aside[alike]] == size[n]; alike++ {
			p.addPresence(&p.elements[p.aside[alike]], -1)
		}
		if !p.findEntryAndExit(n) {
			return &p.elements[n]
		}
	}
	return nil
}

// priorityOf returns the sort key of an element in a priority queue.
func (q *queueRule) priorityOf(e *elementLifetime) int64 {
	v := q.h.Data.Unpack(histories.Datum(q.calls[e.enqueue].Arg))
	if q.calls[e.enqueue].Op == NoOp {
		v = q.first[e.enqueue]
	}
	n, _ := v.AsInt()
	return n
}

// findEntryAndExit finds the moments at which an element enters and leaves; ok is false if it did
// leave but could not have. A lost element that cannot leave stays: whatever was put
// aside earlier had left before it entered, or else it could have left then.
func (p *passageScratch) findEntryAndExit(n int32) (ok bool) {
	e := &p.elements[n]
	enter, leave := p.firstFrom(e.enterBy)-1, noPlace
	if p.takes == newestFirst {
		enter = p.inside.lastAtMost(p.firstFrom(e.enterFrom), enter+1, 0)
	}
	switch {
	case e.dequeue == noCall:
	case e.neverDequeued() && p.takes == anyFirst: // the dequeue can wait until the queue is found empty
		if at, _ := slices.BinarySearch(p.found, p.firstFrom(e.leaveFrom)); at < len(p.found) {
			leave = p.found[at]
		}
	default:
		leave = p.inside.firstAtMost(p.firstFrom(e.leaveFrom), p.firstFrom(e.leaveBy), 0)
	}
	if leave != noPlace {
		enter = min(enter, leave)
	}
	p.enters[n], p.leaves[n] = enter, leave
	return leave != noPlace || e.neverDequeued()
}

// effectOrder returns the order in which everything took effect.
func (p *passageScratch) effectOrder() []int32 {
	var words []uint64 // moments, and places in steps
	var steps []int32  // elements; negative for dequeues that found nothing
	add := func(at, step int32) {
		words = append(words, uint64(at)<<32|uint64(len(words)))
		steps = append(steps, step)
	}
	// At one moment elements leave first, in reverse order of being put aside; then the
	// queue is found empty; and then elements enter that stay, in the order of being put
	// aside.
	for _, n := range slices.Backward(p.aside) {
		if p.leaves[n] != noPlace {
			add(p.leaves[n], n)
		}
	}
	for n, at := range p.found {
		add(at, int32(^n))
	}
	for _, n := range p.aside {
		if p.enters[n] != p.leaves[n] {
			add(p.enters[n], n)
		}
	}
	words, _ = sortByHigh(words, nil)

	order := make([]int32, 0, len(p.calls))
	take := func(i int32) {
		if op := p.calls[i].Op; op != NoOp {
			order = append(order, op)
		}
	}
	for _, word := range words {
		at := int32(word >> 32)
		n := steps[uint32(word)]
		if n < 0 {
			take(p.empty[^n])
			continue
		}
		if at == p.enters[n] {
			take(p.elements[n].enqueue)
		}
		if at == p.leaves[n] {
			take(p.elements[n].dequeue)
		}
	}
	return order
}
