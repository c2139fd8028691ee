package isolation

import (
	"encoding/binary"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// serialOrderSearch looks for a strict serial order of transactions on registers. It places one
// transaction after another, and goes back if none can be next. One is ready if
//
//   - all that completed before it began are placed,
//   - the writers of what it read are placed,
//   - no other that is not placed has read a value that it replaces.
//
// Each value is written once, so the set of placed transactions determines every value
// that is still to be read, whatever their order (R. Biswas, C. Enea: On the complexity of
// checking transactional consistency, OOPSLA 2019). A set that failed is not tried again.
// With c transactions at a time there are at most 2^c sets for each transaction; options
// and traps leave few of them.
type serialOrderSearch struct {
	*bounds
	*searchInput
	placed   []bool
	unread   []int32 // by value: how many of its readers are not placed
	order    []int32
	replaced []int32 // the values that the writes of order replaced
	begun    int32   // how many transactions real time allows to be placed
	pending  []int32 // the begun transactions that are not placed, ascending
	furthest int32   // the most that had begun
	choices  []choicePoint
	tried    int // how many options of the present set failed
	failed   map[string]bool
	kept     int64 // bytes in failed
	steps    int

	marks []uint32 // by transaction: the last walk that reached it
	mark  uint32
	queue []int32
	ready []int32
	name  []byte
}

// choicePoint is a set with several options, to which the search may return.
type choicePoint struct{ placed, begun, tried int32 }

func newSearch(b *bounds, p *searchInput) *serialOrderSearch {
	s := &serialOrderSearch{
		bounds: b, searchInput: p, failed: make(map[string]bool), unread: make([]int32, len(p.readers)),
		placed: make([]bool, len(p.txns)), marks: make([]uint32, len(p.txns)), order: make([]int32, 0, len(p.txns)),
	}
	for v, readers := range p.readers {
		s.unread[v] = int32(len(readers))
	}
	return s
}

// findOrder reports whether there is an order. It pauses with Undecided after maxStalledSteps steps
// without getting further, or after stepLimit steps in all, and can be called again then.
func (s *serialOrderSearch) findOrder(maxStalledSteps, stepLimit int) verdicts.Answer {
	for since := s.steps; len(s.order) < len(s.txns); {
		if s.steps-since > maxStalledSteps || s.steps > stepLimit {
			return verdicts.Undecided
		}
		s.look()
		first := s.admitBegun()
		if s.begun > s.furthest {
			s.furthest = s.begun
			since = s.steps
		}
		if !s.tryNextOption(s.readyTransactions(first)) && !s.backtrack() {
			return verdicts.Violated
		}
	}
	return verdicts.Holds
}

// admitBegun adds to pending what real time allows, and returns the pending transaction that is
// due first. All that have not begun wait for this one.
func (s *serialOrderSearch) admitBegun() (first int32) {
	first = nobody
	s.steps += len(s.pending)
	for n := 0; ; n++ {
		if n == len(s.pending) {
			if int(s.begun) == len(s.txns) || (first != nobody && s.txns[s.begun].invoked > s.txns[first].due) {
				return first
			}
			s.pending = append(s.pending, s.begun)
			s.begun++
		}
		if t := s.pending[n]; first == nobody || s.txns[t].due < s.txns[first].due {
			first = t
		}
	}
}

// readyTransactions returns ready transactions, one of which can be next if any can.
//
// It collects a stubborn set (A. Valmari: Stubborn sets for reduced state space
// generation, 1989), beginning with first. For a member that is not ready it adds one that
// the member waits for, and for a ready one its rivals. In any order that succeeds, the
// earliest member is thus ready now. It can be moved to the front, since nothing before it
// replaces a value that is read from it.
func (s *serialOrderSearch) readyTransactions(first int32) []int32 {
	s.ready = s.ready[:0]
	s.beginWalk(first)
	for n := 0; n < len(s.queue); n++ {
		t := s.queue[n]
		waits := false
		for other := range s.predecessorsOf(t) {
			waits = true
			if other < s.begun {
				s.enqueue(other)
			}
			break
		}
		if waits {
			continue
		}
		if !slices.ContainsFunc(s.txns[t].writes, finalWrite.orderMatters) {
			return append(s.ready[:0], t)
		}
		s.ready = append(s.ready, t)
		for _, other := range s.pending {
			if s.isRival(other, t) {
				s.enqueue(other)
			}
		}
	}
	return s.ready
}

// beginWalk starts a breadth-first walk, and visit adds to its queue.
func (s *serialOrderSearch) beginWalk(from int32) {
	s.mark++
	s.queue = s.queue[:0]
	s.enqueue(from)
}

func (s *serialOrderSearch) enqueue(t int32) {
	if s.marks[t] != s.mark {
		s.marks[t] = s.mark
		s.queue = append(s.queue, t)
	}
}

// predecessorsOf yields the transactions that have to be placed before t, apart from real time.
func (s *serialOrderSearch) predecessorsOf(t int32) func(yield func(int32) bool) {
	return func(yield func(int32) bool) {
		x := &s.txns[t]
		s.steps += len(x.after) + len(x.writes)
		for _, other := range x.after {
			if !s.placed[other] && !yield(other) {
				return
			}
		}
		for _, w := range x.writes {
			v := s.current[w.key]
			// Readers are placed roughly in order, so the unplaced readers are near the end.
			for n, left := len(s.readers[v])-1, s.unread[v]; left > 0; n-- {
				s.steps++
				if other := s.readers[v][n]; !s.placed[other] {
					left--
					if other != t && !yield(other) {
						return
					}
				}
			}
		}
	}
}

// isRival reports whether other writes a key for which it matters that t comes first.
func (s *serialOrderSearch) isRival(other, t int32) bool {
	mine := s.txns[t].writes
	theirs := s.txns[other].writes
	for len(mine) > 0 && len(theirs) > 0 {
		s.steps++
		switch {
		case mine[0].key == theirs[0].key && mine[0].orderMatters():
			return true
		case mine[0].key <= theirs[0].key:
			mine = mine[1:]
		default:
			theirs = theirs[1:]
		}
	}
	return false
}

// tryNextOption places the next option that was not tried, and reports whether to go on from
// there.
func (s *serialOrderSearch) tryNextOption(options []int32) bool {
	if len(options) > 1 {
		if s.tried == len(options) {
			s.failed[string(s.placedSetKey())] = true
			s.kept += int64(len(s.name)) + failedBytes
			s.need(s.kept)
		}
		if len(s.failed) > 0 && s.failed[string(s.placedSetKey())] {
			return false
		}
		s.choices = append(s.choices, choicePoint{int32(len(s.order)), s.begun, int32(s.tried + 1)})
	}
	if len(options) == 0 {
		return false
	}
	t := options[s.tried]
	s.tried = 0
	s.placeTransaction(t)
	return !slices.ContainsFunc(s.pending, func(other int32) bool { return s.isRival(other, t) && s.isTrapped(other) })
}

// failedBytes is what a map needs for an entry while it grows.
const failedBytes = 80

// placedSetKey encodes the set of placed transactions. The result is valid until the next call.
func (s *serialOrderSearch) placedSetKey() []byte {
	s.name = binary.AppendUvarint(s.name[:0], uint64(s.begun))
	for _, t := range s.pending {
		s.name = binary.AppendUvarint(s.name, uint64(s.begun-t))
	}
	return s.name
}

// isTrapped reports whether a transaction waits, through any others, for itself or for one
// that begins too late. It can then never be placed, so the search need not go on from here.
//
//	A: write x 1  |------|
//	B: write x 2    |------|
//	C: read x 1              |--|
//
// Once A is placed, B has to wait for C, because it would replace the value that C read. But C
// began after B had completed. So B is trapped, and the search backtracks to the order B, A, C.
func (s *serialOrderSearch) isTrapped(t int32) bool {
	s.beginWalk(t)
	for n := 0; n < len(s.queue); n++ {
		for other := range s.predecessorsOf(s.queue[n]) {
			if other == t || s.txns[other].invoked > s.txns[t].due {
				return true
			}
			s.enqueue(other)
		}
	}
	return false
}

func (s *serialOrderSearch) placeTransaction(t int32) {
	n := slices.Index(s.pending, t)
	s.pending = slices.Delete(s.pending, n, n+1)
	s.placed[t] = true
	s.order = append(s.order, t)
	for _, v := range s.txns[t].reads {
		s.unread[v]--
	}
	for _, w := range s.txns[t].writes {
		s.replaced = append(s.replaced, s.current[w.key])
		s.current[w.key] = w.value
	}
}

// backtrack returns to the last choice, and reports whether there is one.
func (s *serialOrderSearch) backtrack() bool {
	if len(s.choices) == 0 {
		return false
	}
	c := s.choices[len(s.choices)-1]
	s.choices = s.choices[:len(s.choices)-1]
	for _, t := range slices.Backward(s.order[c.placed:]) {
		for _, w := range slices.Backward(s.txns[t].writes) {
			last := len(s.replaced) - 1
			s.current[w.key] = s.replaced[last]
			s.replaced = s.replaced[:last]
		}
		for _, v := range s.txns[t].reads {
			s.unread[v]++
		}
		s.placed[t] = false
		s.pending = append(s.pending, t)
	}
	s.pending = slices.DeleteFunc(s.pending, func(t int32) bool { return t >= c.begun })
	slices.Sort(s.pending)
	s.order = s.order[:c.placed]
	s.begun = c.begun
	s.tried = int(c.tried)
	return true
}
