package model

import "slices"

// This file lists the moves for the search in sum_search.go, which orders the operations of a bank or a counter. A move
// is a set of updates that leads from one read's balances to another read's balances:
//
//	read {a: 5, b: 0}
//	transfer 2 from a to b    still pending
//	transfer 3 from a to b    still pending
//	read {a: 2, b: 3}         the move to this read has only the transfer of 3
//
// A move starts at a searchNode, which is the state just after a read. The node's waiting calls are the successful calls
// that can come next, sorted by completion. The updates of unknown outcome are kept apart from them, in updateClasses.
//
// A move to a read has all updates that completed before the read began. The others are chosen one at a time: if an
// account is short, one of the updates that pay into it must be among them. Choosing an update also takes the updates
// that completed before it began.
//
// addCostlierMoves chooses the read. listMoves and chooseUpdate then call each other to build the sets, and recordMove
// keeps each set that fits. They pass on two parameters:
//
//   - due: real time demands that the move has the first due waiting calls.
//   - cost: a measure of the updates beyond those that the read itself demands. Cheap moves are listed first.
//
// sum_proof.go uses the same code with anyMove set. Finding no move then proves a violation, so no set may be missed.
// None is, for these reasons:
//
//   - Real time and costs are ignored.
//   - While an account is short, every set that fits has one more update that pays into it, and each such update is
//     tried in turn. The same goes for an account that has too much.
//   - An update that was tried is barred from the later tries, since all sets that have it have been seen.
//   - Of equal updates only the first is tried, since a set fits as well with it as with another.
//   - An account is given up only if all updates that could still balance it add up to too little.

// unknownCost is the cost of choosing an update of unknown outcome. Choosing a waiting update costs 1.
const unknownCost = 3

// updateClass holds updates of unknown outcome that move the same amount between the same accounts. They are used in
// order of invocation.
type updateClass struct {
	calls  []int32
	used   int  // how many of calls are on the path of the search, or in the move
	barred bool // all moves with its next update were tried, so it is not chosen again
}

// While a move is built, each waiting call has one of these marks in moveLister.marks.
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
	classes       []updateClass
	classOf       map[int32]int // by call: the index into classes
	classesOnSide [][]int       // by side: the indexes of the classes on that side

	gone []bool // by call: whether the call is on the path of the search

	// The move that is being built. beginMoveTo starts one.
	from       *searchNode
	read       int32   // the call to which the move leads
	missing    []int64 // by account: the balance that the read returned, minus the balance after the move so far
	marks      []uint8 // by index into from.waiting
	chosen     []int32 // the updates of unknown outcome in the move
	unknownSum int64   // the total amount of the updates of unknown outcome, in this move and the earlier moves

	// The limits of the listing.
	minCost, maxCost int  // the costs of the moves to list
	until            int  // the last value of sumSearch.steps at which the listing goes on
	hitLimit         bool // a limit was reached, so there may be further moves

	// anyMove is set to ask only whether some set of the waiting updates fits, in any order. fits is the answer.
	anyMove, fits bool

	// The buffers of mostConstrainedSide, by side.
	choosableCount []int   // how many waiting updates can be chosen
	choosableSum   []int64 // the sum of their amounts
}

// groupUpdatesIntoClasses allocates the moveLister, and puts equal updates of unknown outcome into one class.
func (s *sumSearch) groupUpdatesIntoClasses() {
	s.gone = make([]bool, len(s.calls))
	s.classOf = map[int32]int{}
	s.classesOnSide = make([][]int, 2*s.size)
	s.choosableCount = make([]int, 2*s.size)
	s.choosableSum = make([]int64, 2*s.size)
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
			s.classesOnSide[sideInto(c.to)] = append(s.classesOnSide[sideInto(c.to)], n)
			s.classesOnSide[sideOutOf(c.from)] = append(s.classesOnSide[sideOutOf(c.from)], n)
		}
		s.classes[n].calls = append(s.classes[n].calls, int32(i))
		s.classOf[int32(i)] = n
	}
}

// addCostlierMoves appends to t.moves the moves in the next range of costs, which begins at t.cost. It sets t.exhausted
// if a further call would add nothing of use.
func (s *sumSearch) addCostlierMoves(t *searchNode) {
	began := s.steps
	s.from = t
	s.minCost = t.cost
	s.maxCost = t.cost + t.cost/3
	s.hitLimit = false
	s.until = s.steps + s.maxSteps()
	// A counter that only rises must pass its reads in the order of their values.
	onlyRead := noCall
	if s.rising {
		onlyRead = s.lowestWaitingRead(t)
	}
	for _, i := range t.waiting {
		isRead := s.seen[i] != nil
		if !isRead || (s.rising && i != onlyRead) {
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
			// Such a move uses up no update that another read might need, so no other moves are listed.
			s.hitLimit = false
			break
		}
	}
	t.cost = s.maxCost + 1
	t.steps += s.steps - began
	t.exhausted = !s.hitLimit
}

// lowestWaitingRead returns the waiting read of a counter that returned the lowest value, or noCall if no read waits.
func (s *sumSearch) lowestWaitingRead(t *searchNode) int32 {
	lowest := noCall
	for _, i := range t.waiting {
		if s.seen[i] == nil { // an update
			continue
		}
		if lowest == noCall || s.seen[i][0] < s.seen[lowest][0] {
			lowest = i
		}
	}
	return lowest
}

// beginMoveTo begins an empty move from node t to a read. The balances of t must be known.
func (s *sumSearch) beginMoveTo(t *searchNode, read int32) {
	s.from = t
	s.read = read
	s.unknownSum = t.unknown
	s.missing = append(s.missing[:0], s.seen[read]...)
	for n := range s.missing {
		s.missing[n] -= t.at[n]
	}
	s.marks = append(s.marks[:0], make([]uint8, len(t.waiting))...)
}

// completedBefore returns how many waiting calls completed before call i began, or due if that is more. With
// anyMove set, real time is ignored, and the result is due.
func (s *sumSearch) completedBefore(due int, i int32) int {
	for w := s.from.waiting; !s.anyMove && due < len(w) && s.calls[w[due]].Completed < s.calls[i].Invoked; {
		due++
	}
	return due
}

// mayBeEarly reports whether update i can have come before the first read of the order. That is possible only if the
// initial balances are unknown. The first read may then already include the update, so no move has to take it.
func (s *sumSearch) mayBeEarly(i int32) bool { return s.calls[i].Invoked < s.from.early }

// applyWaiting adds the updates in waiting[from:to] to the move by adjusting s.missing, or takes them out again if sign
// is -1. It skips the updates that were chosen or may be early, and returns how many others there are.
func (s *sumSearch) applyWaiting(from, to int, sign int64) (count int) {
	for n := from; n < to; n++ {
		if i := s.from.waiting[n]; s.marks[n] != taken && !s.mayBeEarly(i) {
			s.changes[i].apply(s.missing, -sign)
			count++
		}
	}
	return count
}

// canBeChosen reports whether the n-th waiting call is an update that is neither in the move nor barred from it.
func (s *sumSearch) canBeChosen(n, due int) bool {
	i := s.from.waiting[n]
	isOpenUpdate := s.marks[n] == undecided && s.changes[i].amount > 0
	return isOpenUpdate && (n >= due || s.mayBeEarly(i))
}

// listMoves lists the moves that extend the one being built, which has the first due waiting updates and the chosen
// ones. It records that move itself if it fits.
func (s *sumSearch) listMoves(due, cost int) {
	s.steps++
	if s.steps > s.until || cost > s.maxCost || s.fits {
		s.hitLimit = true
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
		if cost >= s.minCost { // cheaper moves belong to an earlier call of addCostlierMoves
			s.recordMove(due)
		}
		// Any further updates would have to cancel out. They can wait until after the read, unless that overdraws an
		// account. So they are tried only if overdrafts are forbidden (floor), and the search has been stuck (level).
		if !s.floor || s.level == 0 || s.anyMove {
			return
		}
	case cost+max(short, over) > s.maxCost: // one update helps at most one account of each kind
		s.hitLimit = true
		return
	default:
		if side = s.mostConstrainedSide(due, cost); side == noSide {
			return
		}
	}
	s.tryUpdatesOn(side, due, cost)
}

// tryUpdatesOn extends the move by each update on a side in turn: first the waiting updates, then the updates of unknown outcome.
// With noSide, it tries all waiting updates and no others. Each update stays barred until all have been tried.
func (s *sumSearch) tryUpdatesOn(side, due, cost int) {
	var tried []int // indexes into waiting, followed by indexes into classes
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
		for _, n := range s.classesOnSide[side] {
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
	s.unknownSum += s.changes[i].amount
	s.chooseUpdate(i, due, cost+unknownCost)
	c.used--
	s.chosen = s.chosen[:len(s.chosen)-1]
	s.unknownSum -= s.changes[i].amount
}

// canUseClass reports whether the next update of a class can be in the move.
func (s *sumSearch) canUseClass(c *updateClass) bool {
	if c.barred || c.used == len(c.calls) {
		return false
	}
	i := c.calls[c.used]
	if s.calls[i].Invoked >= s.from.limit { // it began after a waiting read had completed
		return false
	}
	// spare is the most that updates of unknown outcome can have added to a rising counter before the read. Such a
	// counter never falls, so nothing could make up for more.
	return !s.rising || s.anyMove || s.unknownSum+s.changes[i].amount <= s.spare[s.read]
}

// mostConstrainedSide returns the side from which to choose the next update. Among the sides on which an account needs
// an update, that is the one with the fewest waiting updates to choose from. It returns noSide if some account cannot be
// balanced, or not within s.maxCost.
func (s *sumSearch) mostConstrainedSide(due, cost int) int {
	clear(s.choosableCount)
	clear(s.choosableSum)
	s.steps += (len(s.from.waiting) + s.size) / 64
	for n, i := range s.from.waiting {
		if s.canBeChosen(n, due) {
			c := s.changes[i]
			for _, side := range [2]int{sideInto(c.to), sideOutOf(c.from)} {
				s.choosableCount[side]++
				s.choosableSum[side] += c.amount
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
		if s.choosableSum[side] < amount { // the waiting updates are not enough, so one of unknown outcome is needed
			if !slices.ContainsFunc(s.classesOnSide[side], func(n int) bool { return s.canUseClass(&s.classes[n]) }) {
				return noSide
			}
			if cost+unknownCost > s.maxCost {
				s.hitLimit = true
				return noSide
			}
		}
		if best == noSide || s.choosableCount[side] < s.choosableCount[best] {
			best = side
		}
	}
	return best
}

// chooseUpdate adds update i to the move, with the waiting updates that completed before i began. It lists the moves
// that follow from there, and then takes these updates out again.
//
// It does nothing if i needs an update that is barred. Nor does it if an equal update that completes sooner is barred,
// since the moves with that update are at least as good.
func (s *sumSearch) chooseUpdate(i int32, due, cost int) {
	newDue := s.completedBefore(due, i)
	for n, other := range s.from.waiting {
		if s.marks[n] != barred || s.mayBeEarly(other) {
			continue
		}
		if n < newDue { // real time puts the barred update before i
			return
		}
		isEqualAndSooner := s.changes[other] == s.changes[i] && s.calls[other].Completed <= s.calls[i].Completed
		if isEqualAndSooner && s.completedBefore(newDue, other) == newDue {
			return
		}
	}
	s.changes[i].apply(s.missing, -1)
	added := s.applyWaiting(due, newDue, 1)
	s.listMoves(newDue, cost+added)
	s.applyWaiting(due, newDue, -1)
	s.changes[i].apply(s.missing, 1)
}

// recordMove appends the move that has been built to the moves of its node, if its updates have an order that overdraws
// no account. With anyMove set, it only notes that a move fits.
func (s *sumSearch) recordMove(due int) {
	t := s.from
	s.fits = s.anyMove
	if s.fits {
		return
	}
	m := moveToRead{calls: append(make([]int32, 0, due+len(s.chosen)+4), s.chosen...)}
	early := t.early
	for n, i := range t.waiting {
		isInMove := s.marks[n] == taken || (n < due && !s.mayBeEarly(i))
		if isInMove {
			m.calls = append(m.calls, i)
			early = min(early, s.calls[i].Completed)
		} else if n < due { // it must precede the read, and is not in the move, so it goes before the first read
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

// passesOtherRead reports whether some sorted updates include all updates of a listed move to another read. The search
// can then make that shorter move first. Only an overdraft can make the longer move the better one. So where overdrafts
// are forbidden, a search that has reached level 2 keeps both moves, and the result is false.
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
