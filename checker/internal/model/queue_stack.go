package model

import (
	"cmp"
	"slices"
)

// stackInterval is the range of moments at which an element can enter a stack, or leave it.
type stackInterval struct{ from, to, element int32 }

// placeInStack puts the elements of a stack aside, each when it can lie below all remaining
// ones: at some moment when it can enter, and at some moment when it can leave, no other
// element has to be in. It returns the elements that remain in the end.
func (p *passageScratch) placeInStack() (stuck []int32) {
	var spans []stackInterval
	open := make([]int32, len(p.elements)) // by element, its spans without such a moment
	for n := range p.elements {
		e := &p.elements[n]
		spans = append(spans, stackInterval{p.firstFrom(e.enterFrom), p.firstFrom(e.enterBy), int32(n)})
		open[n] = 1
		if !e.neverDequeued() {
			spans = append(spans, stackInterval{p.firstFrom(e.leaveFrom), p.firstFrom(e.leaveBy), int32(n)})
			open[n] = 2
		}
	}
	slices.SortFunc(spans, func(a, b stackInterval) int { return cmp.Compare(a.from, b.from) })
	waiting := newCounts(len(spans)) // the ends of the open spans, below 0
	for n, s := range spans {
		waiting.addToRange(int32(n), int32(n)+1, -s.to)
	}
	var ready []int32
	// free closes the spans that contain a moment at which nothing is certainly in.
	free := func(from, to int32) {
		for at := p.inside.firstAtMost(from, to, 0); at != noPlace; at = p.inside.firstAtMost(at+1, to, 0) {
			for {
				n := waiting.firstAtMost(0, int32(len(spans)), -at-1)
				if n == noPlace || spans[n].from > at {
					break
				}
				s := spans[n]
				waiting.addToRange(n, n+1, s.to)
				if open[s.element]--; open[s.element] == 0 {
					ready = append(ready, s.element)
				}
			}
		}
	}
	free(0, int32(len(p.invocationPositions)))
	for len(ready) > 0 {
		n := ready[len(ready)-1]
		ready = ready[:len(ready)-1]
		p.aside = append(p.aside, n)
		p.findEntryAndExit(n)
		free(p.addPresence(&p.elements[n], -1))
	}
	for n := range p.elements {
		if open[n] > 0 {
			stuck = append(stuck, int32(n))
		}
	}
	return stuck
}

// proveNoStackOrder proves that elements of a stack fit no order, with as few of them as get stuck
// by themselves: it leaves them out in halves, quarters and so on, then one by one.
func (q *queueRule) proveNoStackOrder(stuck []int32) Ruling {
	left := selectElements(q.elements, stuck)
	for size := len(left) / 2; size > 0; size /= 2 {
		for from := 0; from < len(left); {
			rest := queueRule{takes: q.takes, elements: slices.Concat(left[:from], left[min(from+size, len(left)):])}
			var m invocationPositions
			for _, e := range rest.elements {
				m = append(m, e.enterFrom, e.leaveFrom)
			}
			slices.Sort(m)
			if stuck := rest.newPassage(slices.Compact(m)).placeInStack(); len(stuck) > 0 {
				left = selectElements(rest.elements, stuck)
			} else {
				from += size
			}
		}
	}
	var positions []int32
	last := int32(0)
	for _, e := range left {
		positions = append(positions, e.enterFrom)
		if !e.neverDequeued() {
			positions = append(positions, e.leaveFrom, e.leaveBy)
			last = max(last, e.leaveBy)
		}
	}
	for _, e := range left { // an unknown dequeue that came too late proves nothing
		if e.neverDequeued() && e.leaveFrom < last {
			positions = append(positions, e.leaveFrom)
		}
	}
	return q.violationOf(violationOutOfOrder, positions...)
}

// selectElements returns some of the elements.
func selectElements(elements []elementLifetime, numbers []int32) (picked []elementLifetime) {
	for _, n := range numbers {
		picked = append(picked, elements[n])
	}
	return picked
}
