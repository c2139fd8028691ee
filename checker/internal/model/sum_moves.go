package model

import "slices"

// This file lists the moves for the search in sum_search.go. A move is a set of updates that leads from the balances of
// one read to those of another:
//
//	read {a: 5, b: 0}
//	transfer 2 from a to b    still pending
//	transfer 3 from a to b    still pending
//	read {a: 2, b: 3}         the move to this read has only the transfer of 3
//
// addCostlierMoves chooses the read. listMoves and chooseUpdate then call each other to build the sets, and recordMove
// keeps each set that fits. The waiting calls of a node are sorted by completion. The parameter due is how many of them
// are in the move because real time demands it. The cost of a move measures the updates beyond those that the read
// itself demands, and cheap moves are listed first.
//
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
	used   int  // how many of calls are on the path of the search, or in the move
	barred bool // like the mark barred below
}

// The marks of waiting calls while a move is built.
const (
	undecided uint8 = iota // it may still be chosen
	taken                  // it was chosen for the move
	barred                 // all moves with it were tried, so it is not chosen again
)

// Each account has two sides: the updates that pay into it, and those that pay out of it. Sides are numbered, so that
// they can index a slice.
func sideInto(account int) int  { return 2 * account }
func sideOutOf(account int) int { return 2*account + 1 }

// noSide stands in for a side where there is none.
const noSide = -1

// moveLister is the working memory for listing moves.
type moveLister struct {
	// The updates of unknown outcome, as groupUpdatesIntoClasses has grouped them.
	classes []updateClass
	classOf map[int32]int // by call: the index into classes
	paying  [][]int       // by side: the indexes of the classes on that side

	gone []bool // by call: it is on the path of the search

	// The move that is being built. beginMoveTo starts one.
	from    *searchNode
	read    int32   // the call to which the move leads
	missing []int64 // by account: the balance that the read returned, minus the balance after the move so far
	marks   []uint8 // by place in from.waiting
	chosen  []int32 // the updates of unknown outcome in the move
	unknown int64   // their amounts, plus those of such updates in the earlier moves

	// The limits of the listing.
	minCost, maxCost int  // the costs of the moves to list
	until            int  // the last value of sumSearch.steps at which it goes on
	more             bool // a limit was reached, so there may be further moves

	// anyMove is set to ask only whether some set of the waiting updates fits, in any order. fits is the answer.
	anyMove, fits bool

	// The buffers of mostConstrainedSide, by side.
	ways    []int   // how many waiting updates can be chosen
	amounts []int64 // the sum of their amounts
}

// groupUpdatesIntoClasses allocates the moveLister, and puts equal updates of unknown outcome into one class.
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
			s.paying[sideInto(c.to)] = append(s.paying[sideInto(c.to)], n)
			s.paying[sideOutOf(c.from)] = append(s.paying[sideOutOf(c.from)], n)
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
	s.more = false
	s.until = s.steps + s.maxSteps()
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
		if t.at == nil { // the start is unknown, so this read can come first, whatever it returned
			t.moves = append(t.moves, moveToRead{[]int32{i}, t.waiting[:s.completedBefore(0, i)]})
			continue
		}
		s.beginMoveTo(t, i)
		due := s.completedBefore(0, i)
		s.applyWaiting(0, due, 1) // the updates that the read demands cost nothing
		s.listMoves(due, 0)
		fitsWithoutUpdates := len(t.moves) > 0 && len(t.moves[0].calls) == 1
		if fitsWithoutUpdates && t.early < s.calls[t.waiting[0]].Invoked {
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

// completedBefore returns how many waiting calls completed before a call began, and at least due. With
// anyMove set, real time is ignored, and the result is due.
func (s *sumSearch) completedBefore(due int, i int32) int {
	for w := s.from.waiting; !s.anyMove && due < len(w) && s.calls[w[due]].Completed < s.calls[i].Invoked; {
		due++
	}
	return due
}

// mayBeEarly reports whether an update can have come before the first read.
func (s *sumSearch) mayBeEarly(i int32) bool { return s.calls[i].Invoked < s.from.early }

// applyWaiting takes a range of the waiting updates, or gives them back if sign is -1. It leaves alone
// the updates that were chosen or may be early, and returns how many others there are.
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
	s.steps++
	if s.steps > s.until || cost > s.maxCost || s.fits {
		s.more = true
		return
	}
	var short, over int // how many accounts have too little, and too much
	for _, amount := range s.missing {
		if amount > 0 {
			short++
		} else if amount < 0 {
			over++
		}
	}
	side := noSide
	switch {
	case short == 0: // the move fits
		if cost >= s.minCost {
			s.recordMove(due)
		}
		// Updates that cancel out can wait until after the read, unless that overdraws an account.
		if !s.floor || s.level == 0 || s.anyMove {
			return
		}
	case cost+max(short, over) > s.maxCost: // one update helps at most one account of each kind
		s.more = true
		return
	default:
		if side = s.mostConstrainedSide(due, cost); side == noSide {
			return
		}
	}
	s.tryUpdatesOn(side, due, cost)
}

// tryUpdatesOn extends the move by each update on a side in turn: first the waiting ones, then those of unknown outcome.
// With noSide, it tries all waiting updates and no others. Each update stays barred until all have been tried.
func (s *sumSearch) tryUpdatesOn(side, due, cost int) {
	var tried []int // places in waiting, followed by indexes into classes
	for n, i := range s.from.waiting {
		c := s.changes[i]
		isOnSide := side == noSide || side == sideInto(c.to) || side == sideOutOf(c.from)
		if s.canBeChosen(n, due) && isOnSide {
			s.marks[n] = taken
			s.chooseUpdate(i, due, cost+1)
			s.marks[n] = barred
			tried = append(tried, n)
		}
	}
	waitingTried := len(tried)
	if side != noSide {
		for _, n := range s.paying[side] {
			if c := &s.classes[n]; s.canUseClass(c) {
				s.chooseFromClass(c, due, cost)
				c.barred = true
				tried = append(tried, n)
			}
		}
	}
	for _, n := range tried[:waitingTried] {
		s.marks[n] = undecided
	}
	for _, n := range tried[waitingTried:] {
		s.classes[n].barred = false
	}
}

// chooseFromClass lists the moves that also have the next update of a class, and then takes that update back.
func (s *sumSearch) chooseFromClass(c *updateClass, due, cost int) {
	i := c.calls[c.used]
	c.used++
	s.chosen = append(s.chosen, i)
	s.unknown += s.changes[i].amount
	s.chooseUpdate(i, due, cost+unknownCost)
	c.used--
	s.chosen = s.chosen[:len(s.chosen)-1]
	s.unknown -= s.changes[i].amount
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

// mostConstrainedSide returns the side of an account that needs an update and has the fewest
// to choose from. It returns noSide if some account cannot be balanced.
func (s *sumSearch) mostConstrainedSide(due, cost int) int {
	clear(s.ways)
	clear(s.amounts)
	s.steps += (len(s.from.waiting) + s.size) / 64
	for n, i := range s.from.waiting {
		if s.canBeChosen(n, due) {
			c := s.changes[i]
			for _, side := range [2]int{sideInto(c.to), sideOutOf(c.from)} {
				s.ways[side]++
				s.amounts[side] += c.amount
			}
		}
	}
	best := noSide
	for account, amount := range s.missing {
		if amount == 0 {
			continue
		}
		side := sideInto(account)
		if amount < 0 {
			side = sideOutOf(account)
			amount = -amount
		}
		if s.amounts[side] < amount { // the waiting updates are too little, so it takes one of unknown outcome
			if !slices.ContainsFunc(s.paying[side], func(n int) bool { return s.canUseClass(&s.classes[n]) }) {
				return noSide
			}
			if cost+unknownCost > s.maxCost {
				s.more = true
				return noSide
			}
		}
		if best == noSide || s.ways[side] < s.ways[best] {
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

// recordMove adds the move that has been built, if its updates have an order. With anyMove set, it only notes that a
// move fits.
func (s *sumSearch) recordMove(due int) {
	t := s.from
	s.fits = s.anyMove
	if s.fits {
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
	// An update cannot come before the first read if it began after an update that follows that read had completed.
	if slices.ContainsFunc(m.before, func(i int32) bool { return s.calls[i].Invoked > early }) {
		return
	}
	slices.Sort(m.calls)
	if s.passesOtherRead(m.calls) {
		return
	}
	if order, found := s.orderWithoutOverdraft(t.at, m.calls, true); found {
		t.moves = append(t.moves, moveToRead{append(order, s.read), m.before})
	}
}

// passesOtherRead reports whether some sorted updates include all updates of a listed move to another read. That
// shorter move is as good unless accounts run empty, so a search that tries harder keeps both.
func (s *sumSearch) passesOtherRead(updates []int32) bool {
	ignoresOverdrafts := !s.floor || s.level < 2
	for _, other := range s.from.moves {
		s.steps++
		last := len(other.calls) - 1
		lacks := func(i int32) bool { _, has := slices.BinarySearch(updates, i); return !has }
		endsAtOtherRead := other.calls[last] != s.read && len(other.before) == 0
		if ignoresOverdrafts && endsAtOtherRead && !slices.ContainsFunc(other.calls[:last], lacks) {
			return true
		}
	}
	return false
}
