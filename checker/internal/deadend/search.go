package deadend

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// object creates the object of a key anew for each replay, since objects cannot be copied.
type object struct {
	history *histories.History
	spec    *model.Spec
	key     int32
	// stepsLeft is shared by all searches for one anomaly.
	stepsLeft int
	done      <-chan struct{}
}

func (o *object) mustStop() bool {
	select {
	case <-o.done:
		return true
	default:
		return o.stepsLeft <= 0
	}
}

// after returns the object after some operations, which must be a valid order.
func (o *object) after(ops []histories.Operation, order []int) model.Inspected {
	replayed, _ := model.NewInspected(o.history, o.spec, o.key) // Finder.Find has tried it
	for _, n := range order {
		replayed.Execute(&ops[n])
	}
	o.stepsLeft -= len(order)
	return replayed
}

// partialOrder is a valid order of some operations. All its numbers are indexes into search.ops.
type partialOrder struct {
	order []int
	// stuck is the first operation to complete among those that happened and are not in order. It is
	// len(search.ops) if there is none.
	stuck int
}

// search tries all valid orders of some operations, which are in the order of their invocations.
type search struct {
	*object
	ops []histories.Operation
	// goal ends the search as soon as an order has all that completed up to this position.
	goal int32

	placed      []byte
	visited     map[searchNode]bool
	transitions map[transition]*model.State
	longest     partialOrder
	// reached has an order for each state in which each operation could have come next.
	reached map[int]map[model.State][]int
}

type searchNode struct {
	placed string
	state  model.State
}

type transition struct {
	from model.State
	op   int
}

func runSearch(o *object, ops []histories.Operation, goal int32) *search {
	s := &search{
		object: o, ops: ops, goal: goal, placed: make([]byte, len(ops)),
		visited: map[searchNode]bool{}, transitions: map[transition]*model.State{}, reached: map[int]map[model.State][]int{},
	}
	s.longest.stuck = s.firstToComplete()
	s.extend(nil, o.after(ops, nil).State())
	return s
}

// hasReachedGoal reports whether some order has all operations that completed up to the goal.
func (s *search) hasReachedGoal() bool {
	return s.longest.stuck == len(s.ops) || s.ops[s.longest.stuck].Completed > s.goal
}

// extend tries each operation that can follow an order.
func (s *search) extend(order []int, state model.State) {
	node := searchNode{string(s.placed), state}
	if s.visited[node] {
		return
	}
	s.visited[node] = true
	current := partialOrder{order, s.firstToComplete()}
	if s.compare(current, s.longest) > 0 {
		s.longest = partialOrder{slices.Clone(order), current.stuck}
	}
	for n := range s.ops {
		if s.hasReachedGoal() || s.mustStop() || s.ops[n].Invoked > s.ops[current.stuck].Completed {
			return
		}
		if s.placed[n] != 0 {
			continue
		}
		next := s.step(order, state, n)
		if next == nil || (*next == state && s.ops[n].Outcome != histories.Happened) {
			continue
		}
		s.placed[n] = 1
		s.extend(append(order, n), *next)
		s.placed[n] = 0
	}
}

// step returns the state after an operation that follows an order, or nil if the operation does not fit there.
func (s *search) step(order []int, state model.State, n int) *model.State {
	s.stepsLeft--
	next, isKnown := s.transitions[transition{state, n}]
	if isKnown {
		return next
	}
	if replayed := s.after(s.ops, order); replayed.Execute(&s.ops[n]) {
		next = new(replayed.State())
	}
	s.transitions[transition{state, n}] = next
	if s.reached[n] == nil {
		s.reached[n] = map[model.State][]int{}
	}
	s.reached[n][state] = slices.Clone(order)
	return next
}

// firstToComplete returns the successful operation that completed first among those not yet placed, or len(s.ops).
func (s *search) firstToComplete() int {
	first := len(s.ops)
	for n := range s.ops {
		op := &s.ops[n]
		if s.placed[n] != 0 || op.Outcome != histories.Happened {
			continue
		}
		if first == len(s.ops) || op.Completed < s.ops[first].Completed {
			first = n
		}
	}
	return first
}

// compare prefers the order that passes more completions, then the one with more operations that happened, and then
// the one that assumes less about operations of unknown outcome.
func (s *search) compare(a, b partialOrder) int {
	return cmp.Or(
		cmp.Compare(s.stuckAt(a), s.stuckAt(b)),
		cmp.Compare(s.countHappened(a.order), s.countHappened(b.order)),
		cmp.Compare(len(b.order), len(a.order)),
	)
}

func (s *search) stuckAt(p partialOrder) int64 {
	if p.stuck == len(s.ops) {
		return int64(histories.Open) + 1
	}
	return int64(s.ops[p.stuck].Completed)
}

func (s *search) countHappened(order []int) int {
	return xslices.Count(order, func(n int) bool { return s.ops[n].Outcome == histories.Happened })
}
