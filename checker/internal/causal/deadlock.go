package causal

import (
	"math"
	"slices"
)

// A write waits for the readers of the value that it would replace, and these may wait for other writes. If
// that goes round in a circle, the search is in a deadlock, which no later choice can end.
//
// Say x=1 and y=1 are done. x=2 waits for a reader of x=1, whose client first writes y=2. And y=2 waits for a
// reader of y=1, whose client first writes x=2. The search learns that "x=1 before x=2" and "y=1 before y=2"
// are not both true. It takes back the later of x=1 and y=1, which from then on waits for its successor.

// writeOrder says that one write comes before another.
type writeOrder struct{ first, second int32 }

// forbiddenOrders is some pairs that are not all true in any sequential order.
type forbiddenOrders []writeOrder

// noDeadlock is the value of orderSearch.deadlockAt while none is known.
const noDeadlock = math.MaxInt

// neededWrite returns the write that was known first if it is possible, or else a possible one that it waits
// for. It returns none if it finds no such write, and sets deadlockAt if that is the reason.
func (s *orderSearch) neededWrite() int32 {
	if len(s.choices) == 0 {
		return none
	}
	var waiting []int32
	var reasons [][]writeOrder
	for write := s.choices[len(s.choices)-1]; ; {
		if s.isPossible(write) {
			return write
		}
		if s.isAmbiguous[s.operation(write).Key] {
			return none
		}
		if from := slices.Index(waiting, write); from >= 0 {
			s.learnFromDeadlock(slices.Concat(reasons[from:]...))
			return none
		}
		waiting = append(waiting, write)
		next, because := s.awaitedBy(write)
		reasons = append(reasons, because)
		for write = next; s.unmet[write] > 0; write = s.firstNotDone(s.before(write), none) {
			s.steps--
		}
	}
}

// awaitedBy returns an operation that must come before a write which is ready and not possible, if some pairs are true.
func (s *orderSearch) awaitedBy(write int32) (op int32, because []writeOrder) {
	if l, at := s.lessonAgainst(write); l != nil {
		return l[at].second, slices.Concat(l[:at], l[at+1:])
	}
	key := s.operation(write).Key
	if s.current[key] != none {
		because = []writeOrder{{s.current[key], write}}
	}
	return s.firstNotDone(s.readersOf(s.stateOf(key, s.current[key])), write), because
}

// firstNotDone returns the start of an edge that is not done, and is not the one to pass over, or none.
func (s *orderSearch) firstNotDone(edges []edge, passOver int32) int32 {
	for _, e := range edges {
		if s.doneAt[e.from] == 0 && e.from != passOver {
			return e.from
		}
	}
	return none
}

// lessonAgainst returns a lesson whose last open pair would become true with a write, and the place of that pair.
func (s *orderSearch) lessonAgainst(write int32) (forbiddenOrders, int) {
	isOpen := func(p writeOrder) bool {
		return s.doneAt[p.first] == 0 || (s.doneAt[p.second] != 0 && s.doneAt[p.second] < s.doneAt[p.first])
	}
	for _, l := range s.lessons[write] {
		s.steps -= len(l)
		at := slices.IndexFunc(l, isOpen)
		wouldCloseFirstPair := at >= 0 && l[at].first == write && s.doneAt[l[at].second] == 0
		if wouldCloseFirstPair && !slices.ContainsFunc(l[at+1:], isOpen) {
			return l, at
		}
	}
	return nil, 0
}

// learnFromDeadlock notes the pairs of a deadlock, which are all true now.
func (s *orderSearch) learnFromDeadlock(pairs []writeOrder) {
	var l forbiddenOrders
	s.deadlockAt = 0
	for _, p := range pairs {
		if !slices.Contains(l, p) {
			l = append(l, p)
		}
		s.deadlockAt = max(s.deadlockAt, int(s.doneAt[p.first]))
	}
	for _, p := range l {
		s.lessons[p.first] = append(s.lessons[p.first], l)
	}
	s.steps -= len(l) * len(pairs)
}
