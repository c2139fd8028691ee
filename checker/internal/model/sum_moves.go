package model

import (
	"slices"
)

// A move to a read has all updates that completed before the read began. The others are chosen
// one at a time: if an account is short, one of the updates that pay into it must be among them.
// Choosing an update also takes the updates that completed before it began.
//
// With anyMove set, finding no move proves a violation, so then no set may be missed. Real time and
// costs are ignored. While an account is short or has too much, every set that fits has one more
// update on that side of it, and each such update is tried in turn. One that was tried is barred
// afterwards, since all sets that have it have been seen. Of equal updates only the first is
// tried, since a set fits as well with it as with another. An account is given up only if all the
// updates that are left on that side are too little.

// unknownCost is the cost of an update of unknown outcome in a move. Others cost 1.
const unknownCost = 3

// updateClass holds equal updates of unknown outcome. The first invoked are used first.
type updateClass struct {
	calls  []int32
	used   int
	barred bool
}

// The marks of waiting calls while a move is built.
const (
	undecided uint8 = iota
	taken
	barred
)

// moveLister is the working memory for listing moves.
type moveLister struct {
	classes []updateClass
	classOf map[int32]int
	paying  [][]int // classes, by 2*account for updates that pay into it, and +1 out of it
	gone    []bool  // by call: it is on the path

	from             *searchNode
	read             int32
	missing          []int64 // by account
	marks            []uint8 // by place in waiting
	chosen           []int32 // updates of unknown outcome
	unknown          int64   // their amounts, plus the amounts of the earlier moves
	minCost, maxCost int     // the costs of the moves to list
	until            int     // the last step
	more             bool    // there may be moves that cost more
	// anyMove is set to ask only whether some set of the waiting updates fits, in any order.
	anyMove, fits bool
	ways          []int   // like paying: how many waiting updates do so
	amounts       []int64 // and how much
}

func (s *sumSearch) groupUpdatesIntoClasses() {
	s.gone = make([]bool, len(s.calls))
	s.classOf = map[int32]int{}
	s.paying = make([][]int, 2*s.size)
	s.ways = make([]int, 2*s.size)
	s.amounts = make([]int64, 2*s.size)
	numbers := map[balanceChange]int{}
	for i, c := range s.changes {
		if s.calls[i].Known || c.amount == 0 {
			continue
		}
		n, ok := numbers[c]
		if !ok {
			n = len(s.classes)
			numbers[c] = n
			s.classes = append(s.classes, updateClass{})
			s.paying[2*c.to], s.paying[2*c.from+1] = append(s.paying[2*c.to], n), append(s.paying[2*c.from+1], n)
		}
		s.classes[n].calls = append(s.classes[n].calls, int32(i))
		s.classOf[int32(i)] = n
	}
}

// addCostlierMoves adds the moves of the next higher costs to a node.
func (s *sumSearch) addCostlierMoves(t *searchNode) {
	began := s.steps
	s.from = t
	s.minCost = t.cost
	s.maxCost = t.cost + t.cost/3
	s.more, s.until = false, s.steps+s.maxSteps()
	// A counter that only rises must pass its reads in the order of their values.
	lowest := noCall
	for _, i := range t.waiting {
		if !s.rising || s.seen[i] == nil {
			continue
		}
		if lowest == noCall || s.seen[i][0] < s.seen[lowest][0] {
			lowest = i
		}
	}
	for _, i := range t.waiting {
		if s.seen[i] == nil || (s.rising && i != lowest) {
			continue
		}
		if t.at == nil {
			t.moves = append(t.moves, moveToRead{[]int32{i}, t.waiting[:s.completedBefore(0, i)]})
			continue
		}
		s.beginMoveTo(t, i)
		due := s.completedBefore(0, i)
		s.applyWaiting(0, due, 1)
		s.listMoves(due, 0)
		if len(t.moves) > 0 && len(t.moves[0].calls) == 1 && t.early < s.calls[t.waiting[0]].Invoked {
			s.more = false // a read that fits as it is loses nothing
			break
		}
	}
	t.cost = s.maxCost + 1
	t.steps += s.steps - began
	t.exhausted = !s.more
}

// beginMoveTo begins a move to a read.
func (s *sumSearch) beginMoveTo(t *searchNode, read int32) {
	s.from = t
	s.read = read
	s.unknown = t.unknown
	s.missing = append(s.missing[:0], s.seen[read]...)
	for n := range s.missing {
		s.missing[n] -= t.at[n]
	}
	s.marks = append(s.marks[:0], make([]uint8, len(t.waiting))...)
}

// completedBefore returns how many waiting calls completed before a call began, and at least due.
func (s *sumSearch) completedBefore(due int, i int32) int {
	for w := s.from.waiting; !s.anyMove && due < len(w) && s.calls[w[due]].Completed < s.calls[i].Invoked; {
		due++
	}
	return due
}

// mayBeEarly reports whether an update can have come before the first read.
func (s *sumSearch) mayBeEarly(i int32) bool { return s.calls[i].Invoked < s.from.early }

// applyWaiting takes a range of the waiting updates, or gives them back if sign is -1. It leaves alone
// the updates that were chosen, and returns how many others there are.
func (s *sumSearch) applyWaiting(from, to int, sign int64) (count int) {
	for n := from; n < to; n++ {
		if i := s.from.waiting[n]; s.marks[n] != taken && !s.mayBeEarly(i) {
			s.changes[i].apply(s.missing, -sign)
			count++
		}
	}
	return count
}

// canBeChosen reports whether a waiting call is an update that can still be chosen.
func (s *sumSearch) canBeChosen(n, due int) bool {
	i := s.from.waiting[n]
	isOpenUpdate := s.marks[n] == undecided && s.changes[i].amount > 0
	return isOpenUpdate && (n >= due || s.mayBeEarly(i))
}

// listMoves lists the moves that have the first due waiting updates and the chosen ones.
func (s *sumSearch) listMoves(due, cost int) {
	if s.steps++; s.steps > s.until || cost > s.maxCost || s.fits {
		s.more = true
		return
	}
	var short, over int
	for _, amount := range s.missing {
		if amount > 0 {
			short++
		} else if amount < 0 {
			over++
		}
	}
	side := -1 // any
	switch {
	case short == 0:
		if cost >= s.minCost {
			s.recordMove(due)
		}
		// Updates that cancel out can wait until after the read, unless that overdraws an account.
		if !s.floor || s.level == 0 || s.anyMove {
			return
		}
	case cost+max(short, over) > s.maxCost:
		s.more = true
		return
	default:
		if side = s.mostConstrainedSide(due, cost); side < 0 {
			return
		}
	}

	var tried []int
	for n, i := range s.from.waiting {
		c := s.changes[i]
		isOnSide := side < 0 || side == 2*c.to || side == 2*c.from+1 // see moveLister.paying
		if s.canBeChosen(n, due) && isOnSide {
			s.marks[n] = taken
			s.chooseUpdate(i, due, cost+1)
			s.marks[n] = barred
			tried = append(tried, n)
		}
	}
	known := len(tried)
	if side >= 0 {
		for _, n := range s.paying[side] {
			if c := &s.classes[n]; s.canUseClass(c) {
				i := c.calls[c.used]
				c.used++
				s.chosen = append(s.chosen, i)
				s.unknown += s.changes[i].amount
				s.chooseUpdate(i, due, cost+unknownCost)
				c.used--
				s.chosen = s.chosen[:len(s.chosen)-1]
				s.unknown -= s.changes[i].amount
				c.barred = true
				tried = append(tried, n)
			}
		}
	}
	for _, n := range tried[:known] {
		s.marks[n] = undecided
	}
	for _, n := range tried[known:] {
		s.classes[n].barred = false
	}
}

// canUseClass reports whether the next update of a class can be in the move.
func (s *sumSearch) canUseClass(c *updateClass) bool {
	if c.barred || c.used == len(c.calls) {
		return false
	}
	i := c.calls[c.used]
	if s.calls[i].Invoked >= s.from.limit {
		return false
	}
	// A rising counter can never take back what goes beyond the spare amount.
	return !s.rising || s.anyMove || s.unknown+s.changes[i].amount <= s.spare[s.read]
}

// mostConstrainedSide returns the side of an account, as in paying, that needs an update and has the fewest
// to choose from. It returns -1 if some account cannot be balanced.
func (s *sumSearch) mostConstrainedSide(due, cost int) int {
	clear(s.ways)
	clear(s.amounts)
	s.steps += (len(s.from.waiting) + s.size) / 64
	for n, i := range s.from.waiting {
		if s.canBeChosen(n, due) {
			c := s.changes[i]
			for _, side := range [2]int{2 * c.to, 2*c.from + 1} {
				s.ways[side]++
				s.amounts[side] += c.amount
			}
		}
	}
	best := -1
	for account, amount := range s.missing {
		side := 2 * account
		if amount == 0 {
			continue
		} else if amount < 0 {
			side++
			amount = -amount
		}
		if s.amounts[side] < amount {
			if !slices.ContainsFunc(s.paying[side], func(n int) bool { return s.canUseClass(&s.classes[n]) }) {
				return -1
			}
			if cost+unknownCost > s.maxCost {
				s.more = true
				return -1
			}
		}
		if best < 0 || s.ways[side] < s.ways[best] {
			best = side
		}
	}
	return best
}

// chooseUpdate goes on with an update, unless it needs one that is barred. It also skips an update if
// an equal one that completes sooner is barred: the moves with that one are at least as good.
func (s *sumSearch) chooseUpdate(i int32, due, cost int) {
	then := s.completedBefore(due, i)
	for n, other := range s.from.waiting {
		if s.marks[n] != barred || s.mayBeEarly(other) {
			continue
		}
		if n < then { // the update needs this one
			return
		}
		isEqualAndSooner := s.changes[other] == s.changes[i] && s.calls[other].Completed <= s.calls[i].Completed
		if isEqualAndSooner && s.completedBefore(then, other) == then {
			return
		}
	}
	s.changes[i].apply(s.missing, -1)
	s.listMoves(then, cost+s.applyWaiting(due, then, 1))
	s.applyWaiting(due, then, -1)
	s.changes[i].apply(s.missing, 1)
}

// recordMove adds the move that has been built, if its updates have an order. A move is left out if
// it passes the read of an earlier one, which is as good unless accounts run empty.
func (s *sumSearch) recordMove(due int) {
	t := s.from
	if s.fits = s.anyMove; s.fits {
		return
	}
	m := moveToRead{calls: append(make([]int32, 0, due+len(s.chosen)+4), s.chosen...)}
	early := t.early
	for n, i := range t.waiting {
		if s.marks[n] == taken || (n < due && !s.mayBeEarly(i)) {
			m.calls = append(m.calls, i)
			early = min(early, s.calls[i].Completed)
		} else if n < due {
			m.before = append(m.before, i)
		}
	}
	if slices.ContainsFunc(m.before, func(i int32) bool { return s.calls[i].Invoked > early }) {
		return
	}
	slices.Sort(m.calls)
	ignoresOverdrafts := !s.floor || s.level < 2
	for _, other := range t.moves {
		s.steps++
		last := len(other.calls) - 1
		lacks := func(i int32) bool { _, has := slices.BinarySearch(m.calls, i); return !has }
		endsAtOtherRead := other.calls[last] != s.read && len(other.before) == 0
		if ignoresOverdrafts && endsAtOtherRead && !slices.ContainsFunc(other.calls[:last], lacks) {
			return
		}
	}
	if order, found := s.orderWithoutOverdraft(t.at, m.calls, true); found {
		t.moves = append(t.moves, moveToRead{append(order, s.read), m.before})
	}
}
