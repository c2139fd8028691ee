package model

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// This file lists the moves for the search in sum_search.go, which orders the operations of a bank or a counter. A move
// is a set of updates that leads from one read's balances to another read's balances:
//
//	read {a: 5, b: 0}
//	transfer 2 from a to b    still pending
//	transfer 3 from a to b    still pending
//	read {a: 2, b: 3}         the move to this read has only the transfer of 3
//
// A move starts at a moveOrigin, which is the state just after a read. Its waiting updates are the successful ones
// that can come next, sorted by completion. The updates of unknown outcome are kept apart from them, in updateClasses.
//
// A move to a fresh read has all updates that completed before the read began. The others are chosen one at a time: if an
// account is short, one of the updates that pay into it must be among them. Choosing an update also takes the updates
// that completed before it began.
//
// listMovesToReads chooses the read. listMoves and chooseUpdate then call each other to build the sets, and recordMove
// keeps each set that fits. They pass on two parameters:
//
//   - due: real time demands that the move has the first due waiting updates.
//   - cost: a measure of the updates in the move. Cheap moves are listed first, so that no move skips a nearer read.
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

// The costs of the updates in a move. A successful one costs 1. An update of unknown outcome mostly takes effect soon or
// never, so it is likelier while it is recent.
const (
	recentCost = 2
	oldCost    = 3
)

// moveOrigin is the state from which moves are listed.
type moveOrigin struct {
	at      []int64 // the balances
	waiting []int32
	// Only updates that began before limit are used. isPartial is set if later ones could be in costlier moves.
	limit     int32
	isPartial bool
	// Updates that began before early can also have come before the first read.
	early int32
	// Updates of unknown outcome are recent if they began after recentFrom. unknown is the sum of those used so far.
	recentFrom int32
	unknown    int64
}

// moveRules say which moves are listed.
type moveRules struct {
	// takesRecent allows recent updates of unknown outcome, and maxOld is how many others a move may have.
	takesRecent bool
	maxOld      int
	// addsCycles allows updates that cancel out. They can wait until after the read, unless that overdraws an account.
	addsCycles bool
	// isGreedy lists only one move to each read, and first tries the updates that get closest to it. That finds a long
	// move quickly if there are many updates to choose from.
	isGreedy bool
}

var anyUpdates = moveRules{takesRecent: true, maxOld: math.MaxInt, isGreedy: true}

// moveLimits are the costs of the moves to list, and the work that this may take.
type moveLimits struct {
	minCost, maxCost int
	// lateReadCost is added to the cost of a move for each read that is listed before its own.
	lateReadCost int
	stepsPerRead int
}

// moveToRead is a sequence of updates that leads to a read.
type moveToRead struct {
	calls  []int32 // in order, with the read at the end
	before []int32 // updates that are put before the first read
}

func (m *moveToRead) read() int32 { return m.calls[len(m.calls)-1] }

// updateClass holds updates of unknown outcome that move the same amount between the same accounts. They are used in
// order of invocation.
type updateClass struct {
	calls  []int32
	used   int  // how many of calls are on the path of the search, or in the move
	barred bool // all moves with its next update were tried, so it is not chosen again
	// recentIn is the number of the last listing in which one of calls was recent.
	recentIn int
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
	*sumHistory
	steps     int
	maxAmount int64 // of any update

	// The updates of unknown outcome. Equal ones are in one class.
	unknown       []int32 // in order of invocation
	classes       []updateClass
	classOf       []int32   // by call: the index into classes
	classesOnSide [][]int32 // by side: the indexes of the classes on that side
	recentOnSide  [][]int32 // the same for the classes with a recent update

	// The listing that is under way, and its limits.
	moveRules
	moveLimits
	listing  int // counts the listings
	from     moveOrigin
	moves    []moveToRead
	until    int  // the last value of steps at which the listing goes on
	hitLimit bool // a limit was reached, so there may be further moves

	// The move that is being built. beginMoveTo starts one.
	read       int32   // the call to which the move leads
	missing    []int64 // by account: the balance that the read found, minus the balance after the move so far
	marks      []uint8 // by index into from.waiting
	chosen     []int32 // the updates of unknown outcome in the move
	oldChosen  int     // how many of these are not recent
	unknownSum int64   // the total amount of the updates of unknown outcome, in this move and the earlier moves

	// anyMove is set to ask only whether some set of the waiting updates fits, in any order.
	anyMove bool
	// fits is set once a greedy listing has found its move.
	fits bool

	// options is a stack with the updates that each level of the recursion tries.
	options []updateOption
	// The buffers of mostConstrainedSide, by side.
	choosableCount []int   // how many waiting updates can be chosen
	choosableSum   []int64 // the sum of their amounts
}

// updateOption is an update by which a move can be extended.
type updateOption struct {
	call int32
	// index is into from.waiting for a successful update, and otherwise into classes.
	index int32
}

func newMoveLister(o *sumHistory) *moveLister {
	s := &moveLister{
		sumHistory: o, maxAmount: 1, classOf: make([]int32, len(o.calls)),
		classesOnSide: make([][]int32, 2*o.size), recentOnSide: make([][]int32, 2*o.size),
		choosableCount: make([]int, 2*o.size), choosableSum: make([]int64, 2*o.size),
	}
	numbers := map[balanceChange]int32{}
	for i, c := range s.changes {
		s.maxAmount = max(s.maxAmount, c.amount)
		if s.calls[i].Known || c.amount == 0 {
			continue
		}
		n, ok := numbers[c]
		if !ok {
			n = int32(len(s.classes))
			numbers[c] = n
			s.classes = append(s.classes, updateClass{})
			appendToSides(s.classesOnSide, c, n)
		}
		s.classes[n].calls = append(s.classes[n].calls, int32(i))
		s.classOf[i] = n
		s.unknown = append(s.unknown, int32(i))
	}
	return s
}

func appendToSides(bySide [][]int32, c balanceChange, class int32) {
	bySide[sideInto(c.to)] = append(bySide[sideInto(c.to)], class)
	bySide[sideOutOf(c.from)] = append(bySide[sideOutOf(c.from)], class)
}

// unknownBefore returns how many updates of unknown outcome began before a position.
func (s *moveLister) unknownBefore(position int32) int {
	return sort.Search(len(s.unknown), func(n int) bool { return s.calls[s.unknown[n]].Invoked >= position })
}

// listMovesToReads returns the moves to some reads, the likeliest first. The updates that all of these reads demand cost
// nothing. The result is valid until the next listing.
func (s *moveLister) listMovesToReads(from moveOrigin, reads []int32, rules moveRules, limits moveLimits) (moves []moveToRead, mayHaveMore bool) {
	s.beginListing(from, rules)
	s.moveLimits = limits
	minDue := len(from.waiting)
	for _, read := range reads {
		minDue = min(minDue, s.dueFor(read))
	}
	for n, read := range reads {
		due := s.dueFor(read)
		cost := due - minDue + n*s.lateReadCost
		if cost > s.maxCost {
			s.hitLimit = true
			continue
		}
		s.beginMoveTo(read, s.stepsPerRead)
		s.applyWaiting(0, due, 1)
		s.listMoves(due, cost)
	}
	slices.SortStableFunc(s.moves, func(a, b moveToRead) int { return len(a.calls) - len(b.calls) })
	return s.moves, s.hitLimit
}

// beginListing prepares a listing of the moves from one origin.
func (s *moveLister) beginListing(from moveOrigin, rules moveRules) {
	s.listing++
	s.from = from
	s.moveRules = rules
	s.moves = s.moves[:0]
	s.hitLimit = from.isPartial
	s.marks = append(s.marks[:0], make([]uint8, len(from.waiting))...)
	if !rules.takesRecent {
		return
	}
	for side := range s.recentOnSide {
		s.recentOnSide[side] = s.recentOnSide[side][:0]
	}
	for _, i := range slices.Backward(s.unknown[:s.unknownBefore(from.limit)]) {
		if s.calls[i].Invoked < from.recentFrom {
			break
		}
		s.steps++
		if class := &s.classes[s.classOf[i]]; class.recentIn != s.listing {
			class.recentIn = s.listing
			appendToSides(s.recentOnSide, s.changes[i], s.classOf[i])
		}
	}
}

// beginMoveTo begins an empty move to a read.
func (s *moveLister) beginMoveTo(read int32, maxSteps int) {
	s.read = read
	s.fits = false
	s.until = s.steps + maxSteps
	s.unknownSum = s.from.unknown
	s.missing = append(s.missing[:0], s.seen[read]...)
	s.changes[read].apply(s.missing, -1)
	for n := range s.missing {
		s.missing[n] -= s.from.at[n]
	}
}

// dueFor returns how many of the waiting updates a read demands.
func (s *moveLister) dueFor(read int32) int {
	if s.mayBeOld(read) {
		return 0
	}
	return s.completedBefore(0, read)
}

// completedBefore returns how many waiting calls completed before call i began, or due if that is more. With
// anyMove set, real time is ignored, and the result is due.
func (s *moveLister) completedBefore(due int, i int32) int {
	for w := s.from.waiting; !s.anyMove && due < len(w) && s.calls[w[due]].Completed < s.calls[i].Invoked; {
		due++
	}
	return due
}

// mayBeEarly reports whether update i can have come before the first read of the order. That is possible only if the
// initial balances are unknown. The first read may then already include the update, so no move has to take it.
func (s *moveLister) mayBeEarly(i int32) bool { return s.calls[i].Invoked < s.from.early }

// applyWaiting adds the updates in waiting[from:to] to the move by adjusting s.missing, or takes them out again if sign
// is -1. It skips the updates that were chosen or may be early, and returns how many others there are.
func (s *moveLister) applyWaiting(from, to int, sign int64) (count int) {
	for n := from; n < to; n++ {
		if i := s.from.waiting[n]; s.marks[n] != taken && !s.mayBeEarly(i) {
			s.changes[i].apply(s.missing, -sign)
			count++
		}
	}
	return count
}

// canBeChosen reports whether the n-th waiting call is an update that is neither in the move nor barred from it.
func (s *moveLister) canBeChosen(n, due int) bool {
	i := s.from.waiting[n]
	isOpenUpdate := s.marks[n] == undecided && s.changes[i].amount > 0
	return isOpenUpdate && (n >= due || s.mayBeEarly(i))
}

// listMoves lists the moves that extend the one being built, which has the first due waiting updates and the chosen
// ones. It records that move itself if it fits.
func (s *moveLister) listMoves(due, cost int) {
	s.steps++
	needed := s.minUpdatesNeeded()
	if s.steps > s.until || needed > int64(s.maxCost-cost) {
		s.hitLimit = true
		return
	}
	if needed > 0 {
		if side := s.mostConstrainedSide(due); side != noSide {
			s.tryUpdatesOn(side, due, cost)
		}
		return
	}
	if cost >= s.minCost { // cheaper moves belong to an earlier listing
		s.recordMove(due)
	}
	if s.addsCycles && s.floor {
		s.tryUpdatesOn(noSide, due, cost)
	}
}

// minUpdatesNeeded returns how many more updates the move needs at least. One update helps at most one account that has
// too little and one that has too much, and by at most maxAmount.
func (s *moveLister) minUpdatesNeeded() int64 {
	var short, over, largest int64
	for _, amount := range s.missing {
		largest = max(largest, amount, -amount)
		if amount > 0 {
			short++
		} else if amount < 0 {
			over++
		}
	}
	if largest <= s.maxAmount {
		return max(short, over)
	}
	return max(short, over, (largest-1)/s.maxAmount+1)
}

// tryUpdatesOn extends the move by each update on a side in turn. With noSide, it tries all waiting updates and no others.
// Each update stays barred until all have been tried.
func (s *moveLister) tryUpdatesOn(side, due, cost int) {
	first := len(s.options)
	s.pushOptions(side, due)
	last := len(s.options)
	for n := first; n < last && !s.fits && s.steps <= s.until; n++ {
		option := s.options[n]
		if s.calls[option.call].Known {
			s.marks[option.index] = taken
			s.chooseUpdate(option.call, due, cost+1)
			s.marks[option.index] = barred
		} else {
			s.chooseFromClass(&s.classes[option.index], due, cost)
			s.classes[option.index].barred = true
		}
	}
	s.hitLimit = s.hitLimit || s.steps > s.until
	for _, option := range s.options[first:] {
		if s.calls[option.call].Known {
			s.marks[option.index] = undecided
		} else {
			s.classes[option.index].barred = false
		}
	}
	s.options = s.options[:first]
}

// pushOptions appends the updates on a side to s.options, in the order in which they are tried.
func (s *moveLister) pushOptions(side, due int) {
	first := len(s.options)
	for n, i := range s.from.waiting {
		c := s.changes[i]
		isOnSide := side == noSide || side == sideInto(c.to) || side == sideOutOf(c.from)
		if isOnSide && s.canBeChosen(n, due) {
			s.options = append(s.options, updateOption{i, int32(n)})
		}
	}
	classes := s.classesToTry(side)
	s.steps += len(classes) / 16
	for _, n := range classes {
		if c := &s.classes[n]; s.canUseClass(c) {
			s.options = append(s.options, updateOption{c.calls[c.used], n})
		}
	}
	if s.isGreedy {
		s.steps += (len(s.options) - first) / 4
		slices.SortStableFunc(s.options[first:], func(a, b updateOption) int { return cmp.Compare(s.gainOf(b.call), s.gainOf(a.call)) })
	}
}

// classesToTry returns the classes on a side that the rules allow.
func (s *moveLister) classesToTry(side int) []int32 {
	switch {
	case side == noSide || !s.takesRecent:
		return nil
	case s.oldChosen < s.maxOld:
		return s.classesOnSide[side]
	}
	return s.recentOnSide[side]
}

// gainOf returns how much closer an update brings the move to its read.
func (s *moveLister) gainOf(i int32) int64 {
	abs := func(n int64) int64 { return max(n, -n) }
	c := s.changes[i]
	into := s.missing[c.to]
	outOf := s.missing[c.from]
	return abs(into) - abs(into-c.amount) + abs(outOf) - abs(outOf+c.amount)
}

// chooseFromClass lists the moves that also have the next update of a class, and then takes that update back.
func (s *moveLister) chooseFromClass(c *updateClass, due, cost int) {
	i := c.calls[c.used]
	oldChosen := s.oldChosen
	if c.recentIn == s.listing {
		cost += recentCost
	} else {
		cost += oldCost
		s.oldChosen++
	}
	c.used++
	s.chosen = append(s.chosen, i)
	s.unknownSum += s.changes[i].amount
	s.chooseUpdate(i, due, cost)
	c.used--
	s.chosen = s.chosen[:len(s.chosen)-1]
	s.unknownSum -= s.changes[i].amount
	s.oldChosen = oldChosen
}

// canUseClass reports whether the next update of a class can be in the move.
func (s *moveLister) canUseClass(c *updateClass) bool {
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
// balanced.
func (s *moveLister) mostConstrainedSide(due int) int {
	clear(s.choosableCount)
	clear(s.choosableSum)
	s.steps += (len(s.from.waiting) + s.size) / 16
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
		if !s.canClassesSupply(side, amount-s.choosableSum[side]) {
			return noSide
		}
		if best == noSide || s.choosableCount[side] < s.choosableCount[best] {
			best = side
		}
	}
	return best
}

// canClassesSupply reports whether the unused updates of unknown outcome on a side may add up to an amount.
func (s *moveLister) canClassesSupply(side int, amount int64) bool {
	for _, n := range s.classesToTry(side) {
		if amount <= 0 {
			break
		}
		if c := &s.classes[n]; s.canUseClass(c) {
			amount -= int64(len(c.calls)-c.used) * s.changes[c.calls[0]].amount
		}
	}
	return amount <= 0
}

// chooseUpdate adds update i to the move, with the waiting updates that completed before i began. It lists the moves
// that follow from there, and then takes these updates out again.
//
// It does nothing if i needs an update that is barred. Nor does it if an equal update that completes sooner is barred,
// since the moves with that update are at least as good.
func (s *moveLister) chooseUpdate(i int32, due, cost int) {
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

// recordMove appends the move that has been built to s.moves, if its updates have an order that overdraws
// no account. With anyMove set, it only notes that a move fits.
func (s *moveLister) recordMove(due int) {
	t := &s.from
	if s.anyMove {
		s.fits = true
		return
	}
	m := moveToRead{calls: append(make([]int32, 0, due+len(s.chosen)+3), s.chosen...)}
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
	s.steps += nodeSteps / 2
	if order, found := s.orderWithoutOverdraft(t.at, m.calls, true); found {
		s.moves = append(s.moves, moveToRead{append(order, s.read), m.before})
		s.fits = s.isGreedy
	}
}
