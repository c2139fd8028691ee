package sim

import "time"

// agenda contains everything that will happen, sorted by time. Items with the same time are
// in the order in which they were added.
//
// It is a heap with four children per node, which is faster than a binary one. Most timers
// of a distributed system are timeouts that never fire. Cancelled items are therefore not
// removed at once, but when their time comes, or when they are more than half of the heap.
type agenda struct {
	heap []entry
	seq  uint64
	dead int
	free *item
}

type entry struct {
	at   time.Duration
	seq  uint64
	item *item
}

func (a entry) before(b entry) bool {
	return a.at < b.at || a.at == b.at && a.seq < b.seq
}

// add adds an item. at must not be in the past.
func (a *agenda) add(at time.Duration, it *item) {
	a.seq++
	it.state = scheduled
	a.heap = append(a.heap, entry{at, a.seq, it})
	a.up(len(a.heap) - 1)
}

// next removes and returns the first item that was not cancelled. ok is false if there is
// none up to until.
func (a *agenda) next(until time.Duration) (e entry, ok bool) {
	for len(a.heap) > 0 {
		e = a.heap[0]
		if e.item.state == cancelled {
			a.pop()
			a.dead--
			continue
		}
		if e.at > until {
			return entry{}, false
		}
		a.pop()
		return e, true
	}
	return entry{}, false
}

// cancel cancels a scheduled item.
func (a *agenda) cancel(it *item) {
	if it.state != scheduled {
		return
	}
	it.state = cancelled
	a.dead++
	if a.dead > 256 && a.dead > len(a.heap)/2 {
		a.rebuild(func(e *entry) bool { return e.item.state != cancelled })
		a.dead = 0
	}
}

// rebuild removes the entries for which keep returns false, and restores the order. keep
// may change the time of an entry.
func (a *agenda) rebuild(keep func(*entry) bool) {
	kept := a.heap[:0]
	for i := range a.heap {
		if keep(&a.heap[i]) {
			kept = append(kept, a.heap[i])
		}
	}
	clear(a.heap[len(kept):])
	a.heap = kept
	for i := (len(a.heap) - 2) / 4; i >= 0; i-- {
		a.down(i)
	}
}

func (a *agenda) pop() {
	last := len(a.heap) - 1
	a.heap[0] = a.heap[last]
	a.heap[last] = entry{}
	a.heap = a.heap[:last]
	if last > 1 {
		a.down(0)
	}
}

func (a *agenda) up(i int) {
	e := a.heap[i]
	for i > 0 {
		parent := (i - 1) / 4
		if !e.before(a.heap[parent]) {
			break
		}
		a.heap[i] = a.heap[parent]
		i = parent
	}
	a.heap[i] = e
}

func (a *agenda) down(i int) {
	n := len(a.heap)
	if i >= n {
		return
	}
	e := a.heap[i]
	for {
		first := 4*i + 1
		if first >= n {
			break
		}
		least := first
		for c := first + 1; c < min(first+4, n); c++ {
			if a.heap[c].before(a.heap[least]) {
				least = c
			}
		}
		if !a.heap[least].before(e) {
			break
		}
		a.heap[i] = a.heap[least]
		i = least
	}
	a.heap[i] = e
}

// take returns an empty item, and reuses a recycled one if possible.
func (a *agenda) take() *item {
	it := a.free
	if it == nil {
		return &item{pooled: true}
	}
	a.free = it.next
	*it = item{pooled: true}
	return it
}

// recycle makes an item available to take. Nothing may refer to it any more.
func (a *agenda) recycle(it *item) {
	if !it.pooled {
		return
	}
	*it = item{next: a.free, pooled: true}
	a.free = it
}
