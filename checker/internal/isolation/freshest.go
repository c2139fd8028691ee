package isolation

import (
	"cmp"
	"container/heap"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds an order of each register's writes in which the stalest read is as fresh as it can be. It places one state
// after another. To place a state next costs the time from the moment at which any other unplaced state was known until the
// last read of this one:
//
//	write 1  |------|
//	write 2    |------|
//	read 2               |--|
//	read 1                     |--|    with the 2 first, this read is fresh, and the read of 2 is stale by less
//
// Placing a state never raises the cost of another, so the cheapest choice is always right.

// freshestOrders returns the written states of each key in such an order, or nil if the writes have no order.
//
// The rules about lost writes need evidence for a node that goes back, and for a leader that is stale at all. So the orders
// forLosses avoid both where they can, even if other reads are then staler. stale has the reads that are stale in every order.
func (u *unorderedStates) freshestOrders(stale []Stale) (orders, forLosses [][]uint32) {
	required := sortedByOlder(u.successions, u.successionsOfClients())
	orders = make([][]uint32, len(u.keys))
	if !u.newPlacer(required, nil).fill(orders) {
		return nil, nil
	}
	forward := sortedByOlder(required, u.successionsOfObservers())
	isNeverStale, isNeverStaleWriter := u.neverStaleReads(stale)
	forLosses = make([][]uint32, len(u.keys))
	for _, isFresh := range [][]bool{isNeverStale, isNeverStaleWriter, nil} {
		if u.newPlacer(forward, isFresh).fill(forLosses) {
			return orders, forLosses
		}
	}
	for key, order := range forLosses {
		if order == nil {
			forLosses[key] = orders[key]
		}
	}
	return orders, forLosses
}

func sortedByOlder(lists ...[]succession) []succession {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b succession) int { return cmp.Compare(a.older, b.older) })
	return all
}

// neverStaleReads marks the transactions whose observer has none of the stale reads. atWriters marks those of them whose node
// has acknowledged a write.
func (u *unorderedStates) neverStaleReads(stale []Stale) (all, atWriters []bool) {
	isStale := map[observer]bool{}
	for _, s := range stale {
		isStale[observerOf(&u.Operations[s.Op], allKeys)] = true
	}
	hasWritten := make([]bool, len(u.Nodes))
	for _, writer := range u.writers {
		if op := &u.Operations[writer]; op.Outcome == histories.Happened {
			hasWritten[op.Node] = true
		}
	}
	for i := range u.Operations {
		op := &u.Operations[i]
		all = append(all, !isStale[observerOf(op, allKeys)])
		atWriters = append(atWriters, all[i] && hasWritten[op.Node])
	}
	return all, atWriters
}

// successionsOfClients puts each write after what its client has read or written, if the clocks do not show that order.
func (u *unorderedStates) successionsOfClients() (all []succession) {
	if !u.ClientsOverlap {
		return nil
	}
	type clientAndKey struct{ client, key int32 }
	seen := map[clientAndKey][]uint32{}
	for i := range int32(len(u.Operations)) {
		for a := range u.accesses(i) {
			who := clientAndKey{u.Operations[i].Process, a.key}
			if a.isWrite {
				for _, older := range seen[who] {
					all = u.addSuccession(all, older, a.state)
				}
			}
			switch {
			case u.Operations[i].Outcome != histories.Happened:
			case a.isWrite:
				seen[who] = append(seen[who][:0], a.state)
			default:
				seen[who] = append(seen[who], a.state)
			}
		}
	}
	return all
}

// successionsOfObservers puts the state that a read returned after those that its observer had returned before.
func (u *unorderedStates) successionsOfObservers() (all []succession) {
	type completedRead struct {
		state     uint32
		completed int32
	}
	// latest has the completed reads of each observer and key, without those that another one of them followed.
	latest := map[observer][]completedRead{}
	// lastOfClient has the state that each client got last from them.
	lastOfClient := map[observer]uint32{}
	for _, event := range u.timeline() {
		if event == noEvent {
			continue
		}
		i := max(event, ^event)
		op := &u.Operations[i]
		for a := range u.accesses(i) {
			if a.isWrite {
				continue
			}
			who := observerOf(op, a.key)
			if event < 0 {
				rest := slices.DeleteFunc(latest[who], func(r completedRead) bool { return r.completed < op.Invoked })
				if !slices.ContainsFunc(rest, func(r completedRead) bool { return r.state == a.state }) {
					rest = append(rest, completedRead{a.state, op.Completed})
				}
				latest[who] = rest
				continue
			}
			for _, earlier := range latest[who] {
				all = u.addSuccession(all, earlier.state, a.state)
			}
			if u.ClientsOverlap {
				who.process = op.Process
				if earlier, hasRead := lastOfClient[who]; hasRead {
					all = u.addSuccession(all, earlier, a.state)
				}
				lastOfClient[who] = a.state
			}
		}
	}
	return all
}

// addSuccession appends a succession, unless its two states are the same.
func (u *unorderedStates) addSuccession(all []succession, older, newer uint32) []succession {
	if older == newer {
		return all
	}
	u.held += 32 // with the copies that freshestOrders makes
	return append(all, succession{older, newer})
}

// placer places the states of one key after those of another.
type placer struct {
	*unorderedStates
	successions []succession // sorted by the older state
	// lastFreshRead has, for each state, the last invocation of a read of it that must be fresh, or 0.
	lastFreshRead []int32
	// waits counts, for each state, what keeps it from being next: each older state that is not placed, and real time.
	waits []int32
	// isDue marks the states that no longer wait for real time.
	isDue, isPlaced []bool
	ready           readyStates
}

// newPlacer takes the successions to keep. isFresh marks the transactions whose reads must be fresh, and may be nil.
func (u *unorderedStates) newPlacer(successions []succession, isFresh []bool) *placer {
	count := len(u.shown)
	p := &placer{
		unorderedStates: u, successions: successions, lastFreshRead: make([]int32, count),
		waits: slices.Repeat([]int32{1}, count), isDue: make([]bool, count), isPlaced: make([]bool, count),
	}
	for _, s := range successions {
		p.waits[s.newer]++
	}
	for i := range int32(len(isFresh)) {
		for a := range u.accesses(i) {
			if isFresh[i] && !a.isWrite {
				p.lastFreshRead[a.state] = u.Operations[i].Invoked
			}
		}
	}
	return p
}

// fill replaces each nil among the orders of the keys, if it can. It reports whether none is left.
func (p *placer) fill(orders [][]uint32) (isComplete bool) {
	isComplete = true
	for key := range int32(len(orders)) {
		if orders[key] == nil {
			orders[key] = p.orderOf(key)
			isComplete = isComplete && orders[key] != nil
		}
	}
	return isComplete
}

// orderOf returns the written states of a key in order, or nil if there is none.
func (p *placer) orderOf(key int32) []uint32 {
	initial := p.number(key, 0)
	if p.waits[initial] > 1 {
		return nil
	}
	p.ready = p.ready[:0]
	p.place(initial)
	// A state must follow all others that were known by this position.
	lastBeginning := func(state uint32) int32 {
		return max(p.Operations[p.writerOf(key, state)].Invoked, p.lastFreshRead[state])
	}
	waiting := p.writtenStates(key)
	slices.SortFunc(waiting, func(a, b uint32) int { return cmp.Compare(lastBeginning(a), lastBeginning(b)) })
	// unplaced is sorted by when the states were known. Only its first two are sure not to be placed.
	unplaced := slices.Clone(waiting)
	slices.SortFunc(unplaced, func(a, b uint32) int { return cmp.Compare(p.knownFrom(a), p.knownFrom(b)) })
	order := make([]uint32, 0, len(unplaced))
	for len(unplaced) > 0 {
		p.look()
		for len(waiting) > 0 && lastBeginning(waiting[0]) < p.knownFrom(unplaced[0]) {
			p.makeDue(waiting[0])
			waiting = waiting[1:]
		}
		if len(unplaced) == 1 || lastBeginning(unplaced[0]) < p.knownFrom(unplaced[1]) {
			p.makeDue(unplaced[0])
		}
		next, exists := p.cheapest(unplaced)
		if !exists {
			return nil
		}
		p.place(next)
		order = append(order, next)
		unplaced = p.withoutPlacedAtFront(unplaced)
	}
	return order
}

func (p *placer) makeDue(state uint32) {
	if !p.isDue[state] {
		p.isDue[state] = true
		p.release(state)
	}
}

// withoutPlacedAtFront removes placed states until the first two that remain are unplaced.
func (p *placer) withoutPlacedAtFront(states []uint32) []uint32 {
	for len(states) > 0 && p.isPlaced[states[0]] {
		states = states[1:]
	}
	for len(states) > 1 && p.isPlaced[states[1]] {
		states[1] = states[0]
		states = states[1:]
	}
	return states
}

// cheapest returns the state to place next. The cost of any state counts from when the first unplaced one was known, so the
// one with the earliest last read is cheapest. But the cost of the first unplaced one itself counts from the second.
func (p *placer) cheapest(unplaced []uint32) (_ uint32, exists bool) {
	for len(p.ready) > 0 && p.isPlaced[p.ready[0].state] {
		heap.Pop(&p.ready)
	}
	if len(p.ready) == 0 {
		return 0, false
	}
	first := unplaced[0]
	other := p.ready[0].state
	if first != other && p.waits[first] == 0 && p.cost(first, unplaced[1]) <= p.cost(other, first) {
		return first, true
	}
	return other, true
}

// cost returns how stale the last read of a state is because of a newer state. It is negative if the read is fresh.
func (p *placer) cost(state, newer uint32) int64 {
	if p.lastReader[state] == nobody || p.shown[newer] == nobody {
		return math.MinInt64
	}
	read := &p.Operations[p.lastReader[state]]
	shown := &p.Operations[p.shown[newer]]
	if read.Call == histories.UnknownTime || shown.Return == histories.UnknownTime {
		return int64(read.Invoked - shown.Completed)
	}
	return read.Call - shown.Return
}

func (p *placer) place(state uint32) {
	p.isPlaced[state] = true
	n, _ := slices.BinarySearchFunc(p.successions, state, func(s succession, state uint32) int { return cmp.Compare(s.older, state) })
	for ; n < len(p.successions) && p.successions[n].older == state; n++ {
		p.release(p.successions[n].newer)
	}
}

// release ends one of the waits of a state.
func (p *placer) release(state uint32) {
	p.waits[state]--
	if p.waits[state] == 0 {
		heap.Push(&p.ready, readyState{state, p.lastReader[state]})
	}
}

// readyState is a state that may be placed next.
type readyState struct {
	state      uint32
	lastReader int32
}

// readyStates is a heap that begins with the state whose last read is earliest, or with one that was never read.
type readyStates []readyState

func (r *readyStates) Len() int           { return len(*r) }
func (r *readyStates) Less(a, b int) bool { return (*r)[a].lastReader < (*r)[b].lastReader }
func (r *readyStates) Swap(a, b int)      { (*r)[a], (*r)[b] = (*r)[b], (*r)[a] }
func (r *readyStates) Push(x any)         { *r = append(*r, x.(readyState)) }

func (r *readyStates) Pop() any {
	last := (*r)[len(*r)-1]
	*r = (*r)[:len(*r)-1]
	return last
}
