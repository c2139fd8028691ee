package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// oneOrderGraph is the one-order check over all keys: can all writes and reads be put
// in one order in which
//
//   - the states of each key follow in the order of that key,
//   - a read comes after the state it saw and before the next state of its key,
//   - the reads of an observer follow in the order in which it made them (reads
//     that overlap are free, and so are reads of different keys on a path that is
//     ordered only per key),
//   - a write comes after everything, of any observer, that completed before it
//     was invoked,
//   - each client keeps its order, as client_order.go says?
//
// This is a topological sort. What remains when it stops lies on cycles or depends on
// them. Edges are never stored: numbers give the order of a key, and the positions of
// events give time; one pointer for all observers and one for each move forward over
// these. So time and memory are linear in the history.
type oneOrderGraph struct {
	r         *resolver
	registers []*registerOrder
	base      []int32 // number of a key's first state
	waiting   []int32 // for each state, what it still waits for
	first     []int32 // for each state, the first of its reads, chained by next
	next      []int32 // by operation
	ready     []bool  // by operation: a read that its observer has reached
	sorted    []bool  // by operation
	stateDone []bool
	unsorted  int                       // states and operations that are left to sort
	everyone  eventCursor               // everything that completed, for writes
	observers map[Observer]*eventCursor // each one's reads
	todo      []int32                   // states and operations that were just sorted, see push
	// isPerKey marks the paths whose reads do not wait for their observer. It may be nil. The order
	// of each key already keeps an observer's reads of that key in order.
	isPerKey []bool
	// earlier and later have the order of clients, by operation.
	earlier, later clientOrder
	// sequence has the operations that are sorted so far. omitsWrite is set if an acknowledged write takes no part.
	sequence   []int32
	omitsWrite bool
}

// eventCursor moves through the events of some operations. It stops at the completion of an
// operation that is not sorted yet, so that later invocations wait for it.
type eventCursor struct {
	events []int32 // operation, or ^operation for its completion
	at     int
}

// newGraph prepares the sort; registers is nil for keys that the one-order check does not
// apply to.
func newGraph(r *resolver, registers []*registerOrder, isPerKey []bool) *oneOrderGraph {
	h := r.view.History
	g := &oneOrderGraph{
		r: r, registers: registers, isPerKey: isPerKey,
		base:      make([]int32, len(registers)+1),
		next:      make([]int32, len(h.Operations)),
		ready:     make([]bool, len(h.Operations)),
		sorted:    make([]bool, len(h.Operations)),
		observers: make(map[Observer]*eventCursor),
	}
	for k, reg := range registers {
		g.base[k+1] = g.base[k]
		if reg != nil {
			g.base[k+1] += int32(len(reg.states))
		}
	}
	n := g.base[len(registers)]
	g.waiting = make([]int32, n)
	g.first = slices.Repeat([]int32{noOp}, int(n))
	g.stateDone = make([]bool, n)
	g.countDependencies()
	g.addClientOrder()
	g.sequence = make([]int32, 0, g.unsorted-int(n))
	return g
}

// countDependencies counts what each state waits for and lists the events.
func (g *oneOrderGraph) countDependencies() {
	h := g.r.view.History
	at := slices.Repeat([]int32{noEvent}, int(h.Events))
	for k, reg := range g.registers {
		if reg == nil {
			continue
		}
		for s := range reg.states {
			id := g.base[k] + int32(s)
			if s > 0 {
				g.waiting[id]++ // the state before
			}
			if op := reg.states[s].Op; op != noOp {
				g.waiting[id]++ // everything before its invocation
			}
		}
		g.unsorted += len(reg.states)
	}
	for i, op := range g.r.view.Operations {
		if !g.takesPart(i) {
			g.omitsWrite = g.omitsWrite || (op.F != histories.Read && op.Outcome == histories.Happened)
			continue
		}
		g.unsorted++
		if op.F == histories.Read {
			s := g.r.stateOf[i]
			states := g.registers[op.Key].states
			id := g.base[op.Key] + s
			g.next[i] = g.first[id]
			g.first[id] = i
			if int(s)+1 < len(states) {
				g.waiting[id+1]++
			}
		}
		at[op.Invoked] = i
		if op.Completed != histories.Open {
			at[op.Completed] = ^i
		}
	}
	g.everyone.events = at[:0] // which never overtakes the loop
	for _, e := range at {
		if e == noEvent {
			continue
		}
		i := e
		if i < 0 {
			i = ^i
		}
		op := &h.Operations[i]
		if op.F == histories.Read && !g.followsObserver(op) {
			g.ready[i] = true
			if e >= 0 {
				continue
			}
		} else if op.F == histories.Read {
			id := ObserverOf(h, op)
			w := g.observers[id]
			if w == nil {
				w = &eventCursor{}
				g.observers[id] = w
			}
			w.events = append(w.events, e)
			if e >= 0 {
				continue // reads wait only for their observer
			}
		}
		g.everyone.events = append(g.everyone.events, e)
	}
}

// addClientOrder lets each write wait for the earlier operations of its client. Reads wait in sortReadIfReady.
func (g *oneOrderGraph) addClientOrder() {
	h := g.r.view.History
	turns := g.r.turnsAmong(func(yield func(int32) bool) {
		for i := range g.r.view.Operations {
			if g.takesPart(i) && !yield(i) {
				return
			}
		}
	})
	turns = slices.DeleteFunc(turns, func(t recorded.Turn) bool { return g.r.isRead(t.Later) && !g.followsObserver(&h.Operations[t.Later]) })
	for _, t := range turns {
		if op := &h.Operations[t.Later]; op.F != histories.Read {
			g.waiting[g.base[op.Key]+g.r.stateOf[t.Later]]++
		}
	}
	g.earlier, g.later = indexTurns(turns)
}

// unsortedOfClient returns an earlier operation of the same client that i still waits for, or noOp.
func (g *oneOrderGraph) unsortedOfClient(i int32) int32 {
	for _, earlier := range g.earlier.of(i) {
		if !g.sorted[earlier] {
			return earlier
		}
	}
	return noOp
}

// sortReadIfReady sorts a read if it waits for neither its observer, its state nor its client.
func (g *oneOrderGraph) sortReadIfReady(i int32) {
	if g.ready[i] && g.stateDone[g.base[g.r.view.History.Operations[i].Key]+g.r.stateOf[i]] && g.unsortedOfClient(i) == noOp {
		g.markSorted(i)
	}
}

const noEvent int32 = -1 << 31

// sortTopologically sorts as much as it can and reports whether that is everything.
func (g *oneOrderGraph) sortTopologically() bool {
	for k, reg := range g.registers {
		if reg != nil {
			g.releaseState(int32(k), 0, 0)
		}
	}
	for _, id := range sortedKeys(g.observers) {
		g.advanceWalker(g.observers[id], false)
	}
	g.advanceWalker(&g.everyone, true)
	for len(g.todo) > 0 {
		i := g.todo[len(g.todo)-1]
		g.todo = g.todo[:len(g.todo)-1]
		op := &g.r.view.History.Operations[i]
		if op.F == histories.Read {
			g.releaseState(op.Key, g.r.stateOf[i]+1, 1)
		}
		for _, later := range g.later.of(i) {
			if g.r.isRead(later) {
				g.sortReadIfReady(later)
			} else {
				g.releaseState(g.r.view.History.Operations[later].Key, g.r.stateOf[later], 1)
			}
		}
		if g.followsObserver(op) {
			g.advanceWalker(g.observers[ObserverOf(g.r.view.History, op)], false)
		}
		g.advanceWalker(&g.everyone, true)
	}
	return g.unsorted == 0
}

// followsObserver reports whether an operation is a read that has to come after the earlier reads of its observer.
func (g *oneOrderGraph) followsObserver(op *histories.Operation) bool {
	return op.F == histories.Read && (g.isPerKey == nil || !g.isPerKey[op.Path])
}

// takesPart reports whether an operation is a node of the graph. A write that was
// acknowledged with another write's version is not.
func (g *oneOrderGraph) takesPart(i int32) bool {
	op := &g.r.view.History.Operations[i]
	reg := g.registers[op.Key]
	s := g.r.stateOf[i]
	if reg == nil || s == noState {
		return false
	}
	return op.F == histories.Read || reg.states[s].Op == i
}

// releaseState removes a number of reasons to wait from a state of a key. Once the state waits
// for nothing, it is sorted, and so are its reads that are ready and the states that follow.
func (g *oneOrderGraph) releaseState(key, s, reasons int32) {
	reg := g.registers[key]
	for ; int(s) < len(reg.states); s++ {
		id := g.base[key] + s
		if g.waiting[id] -= reasons; g.waiting[id] > 0 || g.stateDone[id] {
			return
		}
		g.stateDone[id] = true
		g.unsorted--
		if op := reg.states[s].Op; op != noOp {
			g.markSorted(op)
		}
		firstRead := len(g.sequence)
		for i := g.first[id]; i != noOp; i = g.next[i] {
			g.sortReadIfReady(i)
		}
		slices.Reverse(g.sequence[firstRead:]) // the chain begins with the last read
		reasons = 1
	}
}

// markSorted marks an operation as sorted and leaves its consequences for later.
func (g *oneOrderGraph) markSorted(i int32) {
	if !g.sorted[i] {
		g.sorted[i] = true
		g.unsorted--
		g.todo = append(g.todo, i)
		g.sequence = append(g.sequence, i)
	}
}

// advanceWalker moves a walker forward while the completed operations are sorted.
func (g *oneOrderGraph) advanceWalker(w *eventCursor, everyone bool) {
	for ; w.at < len(w.events); w.at++ {
		e := w.events[w.at]
		if e < 0 {
			if !g.sorted[^e] {
				return
			}
			continue
		}
		if everyone {
			g.releaseState(g.r.view.History.Operations[e].Key, g.r.stateOf[e], 1)
			continue
		}
		g.ready[e] = true
		g.sortReadIfReady(e)
	}
}
