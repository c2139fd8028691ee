package causal

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The search builds a sequential order from its beginning. An operation is ready once all that must come
// before it are done. A write has to wait until the value that it replaces has no readers left.
//
// Most steps are safe: if there is any order, there is one that takes them now. That is so for a read, and
// for a write whose readers can all follow at once. Only the other writes are choices. The search takes the
// one that was known first, or one that this waits for, and remembers the states that led nowhere.
// deadlock.go finds out why they did.

// searchSteps limits the search of a short history.
const searchSteps = 1 << 24

type orderSearch struct {
	*registerHistory
	stop  Stop
	steps int

	// The edges from and to an operation, and from the readers of a source to that.
	after, before, readersOf func(n int32) []edge

	unmet       []int32 // by operation: how many that must come before it are not done
	known       []int32 // by operation: when its effect was first seen
	readers     []int32 // by source, see stateOf: its readers that are not done
	isOptional  []bool  // by operation: it is of unknown outcome, and only ambiguous reads may have seen it
	isAmbiguous []bool  // by key

	// An operation that is ready is in safe, or in choices. These are sorted, and the first to be tried is last.
	safe, choices []int32

	current  []int32 // by key: the last write
	done     []placedOp
	doneAt   []int32 // by operation: its number in done, from 1, or 0
	required int     // operations that are not done
	hash     uint64
	failed   map[uint64]bool
	deepest  int
	// deadlockAt is the number of moves from which on no order can be completed.
	deadlockAt int
	lessons    map[int32][]forbiddenOrders // by the first writes of their pairs
}

// placedOp is an operation that the search has placed, and the write that was current before it.
type placedOp struct{ op, replaced int32 }

// searchOrder returns a sequential order, or nil. isExhausted is set if there is none.
func (r *registerHistory) searchOrder(g *graph, steps int, stop Stop) (found []int32, isExhausted bool) {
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

func (r *registerHistory) newSearch(g *graph) *orderSearch {
	n := g.nodeCount()
	s := &orderSearch{
		registerHistory: r, unmet: make([]int32, n), known: make([]int32, n), readers: make([]int32, int(n)+g.keys), isOptional: make([]bool, n),
		isAmbiguous: make([]bool, g.keys), current: slices.Repeat([]int32{none}, g.keys), failed: map[uint64]bool{},
		doneAt: make([]int32, n), deadlockAt: noDeadlock, lessons: map[int32][]forbiddenOrders{},
	}
	for i := range r.candidates {
		s.isAmbiguous[r.operation(i).Key] = true
	}
	var edges []edge
	var ready []int32
	lastOfClient := map[int32]int32{}
	for i, op := range r.view.Operations {
		isRequired := len(g.writesOf(i)) > 0 || (op.F == histories.Read && r.source[i] != noRead)
		s.isOptional[i] = !isRequired && order.Writes(op) && s.isAmbiguous[op.Key]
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
			ready = append(ready, i)
		}
		if isRequired {
			s.required++
		}
	}
	var reads []edge
	for i := range n {
		for _, read := range g.readsOf(i) {
			reads = append(reads, plainEdge(i, s.stateOf(read.key, read.source)))
			s.readers[s.stateOf(read.key, read.source)]++
			if read.source != none {
				s.known[read.source] = min(s.known[read.source], r.operation(i).Completed)
			}
		}
	}
	for _, i := range slices.Backward(ready) {
		s.addReady(i)
	}
	s.after = indexEdges(n, startOf, edges)
	s.before = indexEdges(n, endOf, edges)
	s.readersOf = indexEdges(int32(len(s.readers)), endOf, reads)
	return s
}

// stateOf numbers the writes, and after them the initial values.
func (s *orderSearch) stateOf(key, write int32) int32 {
	if write == none {
		return int32(len(s.unmet)) + key
	}
	return write
}

// run reports whether the order can be completed. If not, it takes back its moves.
func (s *orderSearch) run() bool {
	start := len(s.done)
	s.takeSafeSteps()
	if s.required == 0 {
		return true
	}
	if hash := s.hash; !s.failed[hash] {
		for write := range s.eachChoice {
			before := len(s.done)
			s.applyOperation(write)
			s.takeSafeSteps()
			key := s.operation(write).Key
			wasSafe := !s.isAmbiguous[key] && s.readers[s.current[key]] == 0
			if s.run() {
				return true
			}
			s.undoTo(before)
			// No other write can do better if this one was safe, or if the deadlock is older than this choice.
			isHopeless := (wasSafe && s.deadlockAt == noDeadlock) || s.deadlockAt <= before
			if isHopeless || s.steps <= 0 {
				break
			}
			s.deadlockAt = noDeadlock
		}
		s.noteFailure(hash)
	}
	s.undoTo(start)
	return false
}

func (s *orderSearch) noteFailure(hash uint64) {
	const entryBytes = 40
	s.failed[hash] = true
	if len(s.done) >= s.deepest && len(s.safe)+len(s.choices) > 0 {
		s.deepest = len(s.done) + 1
		s.stuckAt = slices.Min(slices.Concat(s.safe, s.choices))
	}
	if len(s.failed)%1024 == 0 && s.stop(entryBytes*int64(len(s.failed))) != "" {
		s.steps = 0
	}
}

// isPossible reports whether an operation that is ready can be next.
func (s *orderSearch) isPossible(i int32) bool {
	op := s.operation(i)
	current := s.current[op.Key]
	readers := s.readers[s.stateOf(op.Key, current)]
	switch {
	case op.F != histories.Read && op.F != histories.CAS: // a write or a delete
	case s.hasOneSource(i):
		readers--
	case current == none && seenBy(op) != s.spec.Start(op.Key), current != none && seenBy(op) != model.Written(s.operation(current)):
		return false
	case op.F == histories.Read && op.Version != histories.UnknownVersion && s.versionOf(current) != histories.UnknownVersion:
		return op.Version == s.versionOf(current)
	}
	if op.F == histories.Read || readers > 0 {
		return op.F == histories.Read
	}
	against, _ := s.lessonAgainst(i)
	return against == nil
}

// hasOneSource reports whether an operation is among the readers of a state.
func (s *orderSearch) hasOneSource(i int32) bool { return s.source[i] >= none && !s.isOptional[i] }

func (s *orderSearch) takeSafeSteps() {
	for before := -1; before < len(s.done); {
		before = len(s.done)
		for at := 0; at < len(s.safe); {
			s.steps--
			if i := s.safe[at]; s.isPossible(i) {
				s.applyOperation(i)
			} else {
				at++
			}
		}
	}
}

// isSafe reports whether an operation that is not done can be taken as soon as it is possible.
func (s *orderSearch) isSafe(i int32) bool {
	op := s.operation(i)
	return op.F == histories.Read || (!s.isAmbiguous[op.Key] && s.readers[i] == 0)
}

// placeAmongChoices returns where a write is in choices, or would be.
func (s *orderSearch) placeAmongChoices(i int32) int {
	at, _ := slices.BinarySearchFunc(s.choices, i, func(a, b int32) int { return cmp.Or(cmp.Compare(s.known[b], s.known[a]), cmp.Compare(b, a)) })
	return at
}

// eachChoice yields the possible writes, the needed one first. A lesson may make another one needed.
func (s *orderSearch) eachChoice(yield func(int32) bool) {
	tried := none
	for needed := s.neededWrite(); needed != none && needed != tried; needed = s.neededWrite() {
		if s.steps <= 0 || !yield(needed) {
			return
		}
		tried = needed
	}
	for write := s.nextChoice(none); write != none && s.deadlockAt == noDeadlock; write = s.nextChoice(write) {
		if write != tried && !yield(write) {
			return
		}
	}
}

// nextChoice returns the possible write that follows another in the order in which they became known, or none.
func (s *orderSearch) nextChoice(after int32) int32 {
	left := s.choices
	if after != none {
		left = left[:s.placeAmongChoices(after)]
	}
	for _, i := range slices.Backward(left) {
		s.steps--
		if s.isPossible(i) {
			return i
		}
	}
	return none
}

func (s *orderSearch) applyOperation(i int32) {
	op := s.operation(i)
	m := placedOp{i, s.current[op.Key]}
	s.done = append(s.done, m)
	s.doneAt[i] = int32(len(s.done))
	s.dropReady(i)
	for _, e := range s.after(i) {
		s.unmet[e.to]--
		if s.unmet[e.to] == 0 {
			s.addReady(e.to)
		}
	}
	s.countRemaining(m, -1)
	if op.F != histories.Read {
		s.current[op.Key] = i
	}
}

func (s *orderSearch) undoTo(length int) {
	for _, m := range slices.Backward(s.done[length:]) {
		for _, e := range s.after(m.op) {
			if s.unmet[e.to] == 0 {
				s.dropReady(e.to)
			}
			s.unmet[e.to]++
		}
		s.doneAt[m.op] = 0
		s.countRemaining(m, 1)
		s.addReady(m.op)
		s.current[s.operation(m.op).Key] = m.replaced
	}
	s.done = s.done[:length]
}

// countRemaining adds a move to what is left to do, or takes it away, and changes the hash of the state. Which write
// is current belongs to the state only if ambiguous reads may see it.
func (s *orderSearch) countRemaining(m placedOp, change int32) {
	op := s.operation(m.op)
	if !s.isOptional[m.op] {
		s.required += int(change)
	}
	if s.hasOneSource(m.op) {
		s.readers[s.stateOf(op.Key, m.replaced)] += change
	}
	s.hash ^= splitMix64(2 * uint64(m.op))
	if s.isAmbiguous[op.Key] && op.F != histories.Read {
		s.hash ^= splitMix64(2*uint64(m.op)+1) ^ splitMix64(2*uint64(s.stateOf(op.Key, m.replaced))+1)
	}
}

func (s *orderSearch) addReady(i int32) {
	if s.isSafe(i) {
		s.safe = append(s.safe, i)
	} else {
		s.choices = slices.Insert(s.choices, s.placeAmongChoices(i), i)
	}
}

func (s *orderSearch) dropReady(i int32) {
	if s.isSafe(i) {
		last := len(s.safe) - 1
		s.safe[slices.Index(s.safe, i)] = s.safe[last]
		s.safe = s.safe[:last]
	} else {
		at := s.placeAmongChoices(i)
		s.choices = slices.Delete(s.choices, at, at+1)
	}
}

// splitMix64 is the output function of SplitMix64.
func splitMix64(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9
	x = (x ^ (x >> 27)) * 0x94d049bb133111eb
	return x ^ (x >> 31)
}
