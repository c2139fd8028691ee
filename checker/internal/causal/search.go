package causal

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// The search builds a sequential order from its beginning. An operation is ready once all that must come
// before it are done. A write has to wait until the value that it replaces has no readers left.
//
// Most steps are safe: if there is any order, there is one that takes them now. That is so for a read, and
// for a write whose readers can all follow at once. Only the other writes are choices. The search takes the
// one that was known first, and remembers the states that led nowhere.

// searchSteps limits the search of a short history.
const searchSteps = 1 << 24

type search struct {
	*registers
	stop  Stop
	steps int

	after       func(n int32) []edge
	unmet       []int32 // by operation: how many that must come before it are not done
	known       []int32 // by operation: when its effect was first seen
	readers     []int32 // by source, see stateOf: those that are not done
	isOptional  []bool  // by operation: it is of unknown outcome, and only ambiguous reads may have seen it
	isAmbiguous []bool  // by key

	ready    []int32
	current  []int32 // by key: the last write
	done     []move
	required int // operations that are not done
	hash     uint64
	failed   map[uint64]bool
	deepest  int
}

// A move is an operation that is done, and the write that was current before it.
type move struct{ op, replaced int32 }

// searchOrder returns a sequential order, or nil. isExhausted is set if there is none.
func (r *registers) searchOrder(g *graph, steps int, stop Stop) (found []int32, isExhausted bool) {
	s := r.newSearch(g)
	s.steps = steps
	s.stop = stop
	if !s.run() {
		return nil, s.steps > 0
	}
	r.stuckAt = none
	found = make([]int32, len(s.done))
	for i, m := range s.done {
		found[i] = m.op
	}
	return found, false
}

func (r *registers) newSearch(g *graph) *search {
	n := g.nodes()
	s := &search{
		registers: r, unmet: make([]int32, n), known: make([]int32, n), readers: make([]int32, int(n)+g.keys), isOptional: make([]bool, n),
		isAmbiguous: make([]bool, g.keys), current: slices.Repeat([]int32{none}, g.keys), failed: map[uint64]bool{},
	}
	for i := range r.candidates {
		s.isAmbiguous[r.operation(i).Key] = true
	}
	var edges []edge
	lastOfClient := map[int32]int32{}
	for i, op := range r.view.Operations {
		isRequired := len(g.writesOf(i)) > 0 || (op.F == histories.Read && r.source[i] != noRead)
		s.isOptional[i] = !isRequired && mayWrite(op) && s.isAmbiguous[op.Key]
		if !isRequired && !s.isOptional[i] {
			continue
		}
		from := len(edges)
		edges = append(edges, g.edgesTo(i)...)
		if previous, ok := lastOfClient[op.Process]; ok {
			edges = append(edges, plainEdge(previous, i))
		}
		if op.Outcome == histories.Happened {
			lastOfClient[op.Process] = i
		}
		s.unmet[i] = int32(len(edges) - from)
		s.known[i] = op.Completed
		if s.unmet[i] == 0 {
			s.ready = append(s.ready, i)
		}
		if isRequired {
			s.required++
		}
	}
	for i := range n {
		for _, read := range g.readsOf(i) {
			s.readers[s.stateOf(read.key, read.source)]++
			if read.source != none {
				s.known[read.source] = min(s.known[read.source], r.operation(i).Completed)
			}
		}
	}
	s.after = indexEdges(n, startOf, edges)
	return s
}

// stateOf numbers the writes, and after them the initial values.
func (s *search) stateOf(key, write int32) int32 {
	if write == none {
		return int32(len(s.unmet)) + key
	}
	return write
}

// run reports whether the order can be completed. If not, it takes back its moves.
func (s *search) run() bool {
	start := len(s.done)
	s.takeSafeSteps()
	if s.required == 0 {
		return true
	}
	if hash := s.hash; !s.failed[hash] {
		for write := s.nextChoice(none); write != none && s.steps > 0; write = s.nextChoice(write) {
			before := len(s.done)
			s.do(write)
			s.takeSafeSteps()
			key := s.operation(write).Key
			wasSafe := !s.isAmbiguous[key] && s.readers[s.current[key]] == 0
			if s.run() {
				return true
			}
			s.undoTo(before)
			if wasSafe {
				break
			}
		}
		s.noteFailure(hash)
	}
	s.undoTo(start)
	return false
}

func (s *search) noteFailure(hash uint64) {
	const entryBytes = 40
	s.failed[hash] = true
	if len(s.done) >= s.deepest && len(s.ready) > 0 {
		s.deepest = len(s.done) + 1
		s.stuckAt = slices.Min(s.ready)
	}
	if len(s.failed)%1024 == 0 && s.stop(entryBytes*int64(len(s.failed))) != "" {
		s.steps = 0
	}
}

// isPossible reports whether an operation that is ready can be next.
func (s *search) isPossible(i int32) bool {
	op := s.operation(i)
	current := s.current[op.Key]
	readers := s.readers[s.stateOf(op.Key, current)]
	switch {
	case op.F == histories.Write:
	case s.hasOneSource(i):
		readers--
	case current == none && seenBy(op) != s.spec.Start(op.Key), current != none && seenBy(op) != order.Written(s.operation(current)):
		return false
	case op.F == histories.Read && op.Version != histories.UnknownVersion && s.versionOf(current) != histories.UnknownVersion:
		return op.Version == s.versionOf(current)
	}
	return op.F == histories.Read || readers == 0
}

// hasOneSource reports whether an operation is among the readers of a state.
func (s *search) hasOneSource(i int32) bool { return s.source[i] >= none && !s.isOptional[i] }

func (s *search) takeSafeSteps() {
	for before := -1; before < len(s.done); {
		before = len(s.done)
		for at := 0; at < len(s.ready); {
			s.steps--
			i := s.ready[at]
			op := s.operation(i)
			// A compare-and-set has to be the next write of its key in any case.
			isSafe := op.F == histories.Read || (!s.isAmbiguous[op.Key] && (op.F == histories.CAS || s.readers[i] == 0))
			if isSafe && s.isPossible(i) {
				s.do(i)
			} else {
				at++
			}
		}
	}
}

// nextChoice returns the possible write that follows another in the order in which they became known, or none.
func (s *search) nextChoice(after int32) int32 {
	compare := func(a, b int32) int { return cmp.Or(cmp.Compare(s.known[a], s.known[b]), cmp.Compare(a, b)) }
	next := none
	for _, i := range s.ready {
		s.steps--
		if (after == none || compare(i, after) > 0) && (next == none || compare(i, next) < 0) && s.isPossible(i) {
			next = i
		}
	}
	return next
}

func (s *search) do(i int32) {
	op := s.operation(i)
	m := move{i, s.current[op.Key]}
	s.done = append(s.done, m)
	s.dropReady(i)
	for _, e := range s.after(i) {
		s.unmet[e.to]--
		if s.unmet[e.to] == 0 {
			s.ready = append(s.ready, e.to)
		}
	}
	s.count(m, -1)
	if op.F != histories.Read {
		s.current[op.Key] = i
	}
}

func (s *search) undoTo(length int) {
	for _, m := range slices.Backward(s.done[length:]) {
		for _, e := range s.after(m.op) {
			if s.unmet[e.to] == 0 {
				s.dropReady(e.to)
			}
			s.unmet[e.to]++
		}
		s.ready = append(s.ready, m.op)
		s.count(m, 1)
		s.current[s.operation(m.op).Key] = m.replaced
	}
	s.done = s.done[:length]
}

// count adds a move to what is left to do, or takes it away, and changes the hash of the state. Which write
// is current belongs to the state only if ambiguous reads may see it.
func (s *search) count(m move, change int32) {
	op := s.operation(m.op)
	if !s.isOptional[m.op] {
		s.required += int(change)
	}
	if s.hasOneSource(m.op) {
		s.readers[s.stateOf(op.Key, m.replaced)] += change
	}
	s.hash ^= scramble(2 * uint64(m.op))
	if s.isAmbiguous[op.Key] && op.F != histories.Read {
		s.hash ^= scramble(2*uint64(m.op)+1) ^ scramble(2*uint64(s.stateOf(op.Key, m.replaced))+1)
	}
}

func (s *search) dropReady(i int32) {
	last := len(s.ready) - 1
	s.ready[slices.Index(s.ready, i)] = s.ready[last]
	s.ready = s.ready[:last]
}

// scramble is the output function of SplitMix64.
func scramble(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9
	x = (x ^ (x >> 27)) * 0x94d049bb133111eb
	return x ^ (x >> 31)
}
