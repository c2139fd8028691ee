package order

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/cycle"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// shortCycle returns a short cycle among the operations that could not be sorted (there must
// be some), in the order in which each has to come before the next. It is the shortest of
// the cycles through maxCycleStarts operations that are known to lie on one, where every
// chain of states of one key and every chain in time counts as a single step.
func (g *oneOrderGraph) shortCycle() []int32 {
	starts, last := g.onOneCycle()
	s := newCycleSearch(g, last+cycleMargin)
	search := cycle.NewSearch(len(g.sorted), s.unvisitedFollowers, func(i int32) int32 { return i })
	for _, start := range starts {
		clear(s.low)
		search.Through(start)
	}
	closing := len(search.Best) - 1 // the last edge ends where the first begins
	return append(search.Best[closing:], search.Best[:closing]...)
}

// maxCycleStarts is the number of operations from which the search starts.
const maxCycleStarts = 16

// cycleMargin is how many operations after the known cycle the search includes. All later ones wait
// for the cycle too, and would make each search as long as the history.
const cycleMargin = 4096

// cycleSearch gives a breadth-first search the operations that could not be sorted.
// Followers of an operation are suffixes of lists (the later states of a key, the later
// reads of an observer, the writes invoked later), so each list is visited only once: a
// search takes linear time even though the number of edges is not linear.
type cycleSearch struct {
	g         *oneOrderGraph
	byKey     map[int32][]int32      // in order of state, a write before its reads
	byWatcher map[Observer][]int32   // reads in order of invocation
	byTime    []int32                // writes in order of invocation
	low       map[followerListID]int // how much of each list has not been reached
	found     []int32                // reused by unvisitedFollowers
}

// followerListID identifies a list of followers.
type followerListID struct {
	kind uint8
	id   int64
}

const (
	keyList uint8 = iota
	watcherList
	timeList
)

// newCycleSearch prepares a search among the operations up to an index.
func newCycleSearch(g *oneOrderGraph, last int32) *cycleSearch {
	h := g.r.view.History
	s := &cycleSearch{
		g: g, byKey: map[int32][]int32{}, byWatcher: map[Observer][]int32{},
		low: map[followerListID]int{},
	}
	for k := range g.registers {
		for _, i := range g.r.view.Keys[k] {
			if i > last {
				break
			}
			if !g.takesPart(i) || g.sorted[i] {
				continue
			}
			op := &h.Operations[i]
			s.byKey[int32(k)] = append(s.byKey[int32(k)], i)
			if g.followsObserver(op) {
				id := ObserverOf(h, op)
				s.byWatcher[id] = append(s.byWatcher[id], i)
			} else if op.F != histories.Read {
				s.byTime = append(s.byTime, i)
			}
		}
		slices.SortFunc(s.byKey[int32(k)], func(a, b int32) int { return cmp.Compare(s.rankInKey(a), s.rankInKey(b)) })
	}
	slices.Sort(s.byTime)
	for _, list := range s.byWatcher {
		slices.Sort(list) // operations are in order of invocation
	}
	return s
}

// rankInKey returns an operation's place among the operations on its key: the write of a state, then
// its reads.
func (s *cycleSearch) rankInKey(i int32) int32 {
	r := 2 * s.g.r.stateOf[i]
	if s.g.r.view.History.Operations[i].F == histories.Read {
		r++
	}
	return r
}

// eachFollowerList calls do for each list suffix that has to come after operation i.
func (s *cycleSearch) eachFollowerList(i int32, do func(followerListID, []int32, int)) {
	op := &s.g.r.view.History.Operations[i]
	ops := s.g.r.view.History.Operations
	// A write is followed by the reads of its state and all newer states, a read by the
	// newer states.
	list := s.byKey[op.Key]
	from := s.rankInKey(i) + 1
	at, _ := slices.BinarySearchFunc(list, from, func(j, r int32) int { return cmp.Compare(s.rankInKey(j), r) })
	do(followerListID{keyList, int64(op.Key)}, list, at)
	after := func(list []int32) int {
		at, _ := slices.BinarySearchFunc(list, op.Completed, func(j, p int32) int { return cmp.Compare(ops[j].Invoked, p) })
		return at
	}
	if s.g.followsObserver(op) {
		id := ObserverOf(s.g.r.view.History, op)
		list := s.byWatcher[id]
		do(followerListID{watcherList, int64(id)}, list, after(list))
	}
	do(followerListID{timeList, 0}, s.byTime, after(s.byTime))
}

// onOneCycle returns some operations that lie on one cycle, and the last operation of that cycle.
// Each operation that could not be sorted waits for another such one: following these links back ends
// in a cycle.
func (g *oneOrderGraph) onOneCycle() (some []int32, last int32) {
	var unsorted []int32
	for i := range g.r.view.Operations {
		if g.takesPart(i) && !g.sorted[i] {
			unsorted = append(unsorted, i)
		}
	}
	n := g.nodeOf(unsorted[0])
	for range len(unsorted) + len(g.stateDone) {
		n = g.waitsFor(n)
	}
	for first := n; ; {
		if n.op != noOp && len(some) < maxCycleStarts {
			some = append(some, n.op)
		}
		last = max(last, n.op)
		n = g.waitsFor(n)
		if n == first {
			return some, last
		}
	}
}

// node is a state, by key and number, or a read, by operation; for a state made by a
// write, op is that write.
type node struct{ key, state, op int32 }

// stateNode returns the node of a state.
func (g *oneOrderGraph) stateNode(key, state int32) node {
	return node{key, state, g.registers[key].states[state].Op}
}

// nodeOf returns the node of an operation that takes part.
func (g *oneOrderGraph) nodeOf(i int32) node {
	if g.r.isRead(i) {
		return node{noState, noState, i}
	}
	return g.stateNode(g.r.view.History.Operations[i].Key, g.r.stateOf[i])
}

// waitsFor returns something unsorted that an unsorted node has to come after.
func (g *oneOrderGraph) waitsFor(n node) node {
	if earlier := g.unsortedOfClient(n.op); earlier != noOp {
		return g.nodeOf(earlier)
	}
	if n.state == noState {
		op := &g.r.view.History.Operations[n.op]
		if s := g.r.stateOf[n.op]; !g.stateDone[g.base[op.Key]+s] {
			return g.stateNode(op.Key, s)
		}
		return g.nodeOf(g.observers[ObserverOf(g.r.view.History, op)].awaitedOperation())
	}
	// A state other than the initial one, which waits for nothing.
	before := g.base[n.key] + n.state - 1
	if !g.stateDone[before] {
		return g.stateNode(n.key, n.state-1)
	}
	for i := g.first[before]; i != noOp; i = g.next[i] {
		if !g.sorted[i] {
			return g.nodeOf(i)
		}
	}
	return g.nodeOf(g.everyone.awaitedOperation())
}

// awaitedOperation returns the operation that a walker waits for.
func (w *eventCursor) awaitedOperation() int32 { return ^w.events[w.at] }

// unvisitedFollowers returns the followers of an operation, without the ends of lists that this
// search has already visited.
func (s *cycleSearch) unvisitedFollowers(i int32) []int32 {
	s.found = append(s.found[:0], s.g.later.of(i)...)
	s.eachFollowerList(i, func(name followerListID, list []int32, at int) {
		end, ok := s.low[name]
		if !ok {
			end = len(list)
		}
		s.low[name] = min(end, at)
		s.found = append(s.found, list[min(end, at):end]...)
	})
	return s.found
}
