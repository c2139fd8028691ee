package order

import (
	"cmp"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// keyRules is what a commonSearch knows about the object of one key. Calls are indexes into commonSearch.calls.
// Only start and step are needed for a right answer. The other methods save the search from trying orders.
type keyRules interface {
	start() uint64
	// step returns the state after a call, and whether the call fits.
	step(state uint64, call int32) (after uint64, fits bool)
	// strandedCall returns an unplaced call that could never fit after an update, or noCall.
	strandedCall(state uint64, update int32) int32
	// isHarmless reports whether an update can as well be the next call of its key as a later one. It is asked only if no
	// read can be next, and if the update strands no call.
	isHarmless(state uint64, update int32) bool
	// mayBeSeen reports whether any call may depend on an update of unknown outcome.
	mayBeSeen(update int32) bool
	// mayBeSeenNext reports whether such an update may be needed before the other calls of its key. The next of these is
	// one of nextReads, or an update that began before a position.
	mayBeSeenNext(update int32, nextReads []int32, until int32) bool
}

// ruleLists are the families in which the rules of all keys keep their lists of unplaced calls.
type ruleLists struct{ needs, supplies, expects, versions *callLists }

// machineRules are for any model. They know only its steps.
type machineRules struct {
	s       *commonSearch
	machine model.Machine
}

func (r machineRules) start() uint64 { return r.machine.Start() }

func (r machineRules) step(state uint64, call int32) (uint64, bool) {
	return r.machine.Step(state, &r.s.calls[call].Call)
}

func (machineRules) strandedCall(uint64, int32) int32         { return noCall }
func (machineRules) isHarmless(uint64, int32) bool            { return false }
func (machineRules) mayBeSeen(int32) bool                     { return true }
func (machineRules) mayBeSeenNext(int32, []int32, int32) bool { return true }

// registerRules are for a register, whose values may repeat.
type registerRules struct {
	machineRules
	// versioned is the machine if some call returned a version, and otherwise nil.
	versioned *model.VersionedMachine
	// These lists are by value. needs has the known calls that must find it, in order of completion. supplies has the
	// updates that leave it, and expects the compare-and-sets that expect it.
	needs, supplies, expects map[uint64]callList
	// isWanted has the values that a known call needs, and those from which compare-and-sets of unknown outcome lead to one.
	isWanted map[uint64]bool
	// byVersion has the calls that returned a version, in the order of these.
	byVersion callList
}

func newRegisterRules(s *commonSearch, calls []int32, lists *ruleLists, initial histories.Datum) *registerRules {
	values := min(len(calls)/2, 1<<12) // a guess, which saves most of the time for growing the maps
	r := &registerRules{
		machineRules: machineRules{s, model.RegisterMachine{Initial: uint64(initial)}},
		needs:        make(map[uint64]callList, values), supplies: make(map[uint64]callList, values), expects: map[uint64]callList{},
	}
	var needing, versioned []int32
	for _, i := range calls {
		c := &s.calls[i]
		if !c.IsRead() {
			listFor(lists.supplies, r.supplies, c.Left()).append(i)
		}
		if c.Action == model.ActCAS {
			listFor(lists.expects, r.expects, c.Arg).append(i)
		}
		if c.Known && c.Action != model.ActWrite {
			needing = append(needing, i)
		}
		if c.Version != histories.UnknownVersion {
			versioned = append(versioned, i)
		}
	}
	s.sortByCompletion(needing)
	for _, i := range needing {
		value, _ := s.calls[i].Needs()
		listFor(lists.needs, r.needs, value).append(i)
	}
	r.isWanted = r.wantedValues(needing)
	if len(versioned) == 0 {
		return r
	}
	r.versioned = model.NewVersionedMachine(uint64(initial), false)
	r.machine = r.versioned
	r.byVersion = lists.versions.newList()
	slices.SortStableFunc(versioned, func(a, b int32) int { return cmp.Compare(s.calls[a].Version, s.calls[b].Version) })
	for _, i := range versioned {
		r.byVersion.append(i)
	}
	return r
}

// wantedValues returns isWanted, given the known calls that need a value.
func (r *registerRules) wantedValues(needing []int32) map[uint64]bool {
	isWanted := make(map[uint64]bool, len(r.needs))
	for n := 0; n < len(needing); n++ {
		value, _ := r.s.calls[needing[n]].Needs()
		if isWanted[value] {
			continue
		}
		isWanted[value] = true
		for i := range r.supplies[value].all() {
			if c := &r.s.calls[i]; c.Action == model.ActCAS && !c.Known {
				needing = append(needing, i)
			}
		}
	}
	return isWanted
}

// An update strands a call with a lower version, and a call that needs the present value if nothing can write that again in
// time.
func (r *registerRules) strandedCall(state uint64, update int32) int32 {
	calls := r.s.calls
	value := state
	if r.versioned != nil {
		value = r.versioned.Value(state)
	}
	if version := calls[update].Version; version != histories.UnknownVersion {
		if oldest := r.byVersion.first(); calls[oldest].Version < version {
			return oldest
		}
	}
	needing := r.needs[value].firstExcept(update)
	if needing == noCall || calls[update].Left() == value {
		return noCall
	}
	if write := r.supplies[value].first(); write != noCall && calls[write].Invoked < calls[needing].Completed {
		return noCall
	}
	return needing
}

// isHarmless reports whether nothing needs the value of a write, and only a read could need the value that it replaces.
func (r *registerRules) isHarmless(_ uint64, update int32) bool {
	c := &r.s.calls[update]
	onlyReadsNeedValues := r.versioned == nil && len(r.expects) == 0
	return c.Known && onlyReadsNeedValues && r.needs[c.Left()].first() == noCall
}

func (r *registerRules) mayBeSeen(update int32) bool {
	return r.isWanted[r.s.calls[update].Left()]
}

func (r *registerRules) mayBeSeenNext(update int32, nextReads []int32, until int32) bool {
	calls := r.s.calls
	value := calls[update].Left()
	if cas := r.expects[value].firstExcept(update); cas != noCall && calls[cas].Invoked < until {
		return true
	}
	return slices.ContainsFunc(nextReads, func(read int32) bool { return calls[read].Res == value })
}

// counterRules are for a counter. The Arg of an addition is its amount, and the Res of a read is its sum. If an addition
// returned the new sum, its Action is actAddAndGet and its Res is that sum.
type counterRules struct {
	s       *commonSearch
	initial int64
	// onlyGrows is set if no amount is negative, and hasSums if some addition returned the new sum.
	onlyGrows, hasSums bool
	bySum              callList // the reads
	// unknownInvoked has the invocations of the additions of unknown outcome. unknownSums[n] is the sum of the first n.
	unknownInvoked []int32
	unknownSums    []int64
}

// actAddAndGet marks the additions of counterRules that returned the new sum. No counter has another use for it.
const actAddAndGet = model.ActCAS

func newCounterRules(s *commonSearch, calls []int32, lists *ruleLists, initial int64) *counterRules {
	r := &counterRules{s: s, initial: initial, onlyGrows: true, bySum: lists.needs.newList(), unknownSums: []int64{0}}
	var reads []int32
	for _, i := range calls {
		c := &s.calls[i]
		if c.IsRead() {
			reads = append(reads, i)
		}
		if !c.Known {
			r.unknownInvoked = append(r.unknownInvoked, c.Invoked)
			r.unknownSums = append(r.unknownSums, r.unknownSums[len(r.unknownSums)-1]+int64(c.Arg))
		}
		r.onlyGrows = r.onlyGrows && int64(c.Arg) >= 0
		r.hasSums = r.hasSums || c.Action == actAddAndGet
	}
	slices.SortStableFunc(reads, func(a, b int32) int { return cmp.Compare(int64(s.calls[a].Res), int64(s.calls[b].Res)) })
	for _, i := range reads {
		r.bySum.append(i)
	}
	return r
}

func (r *counterRules) start() uint64 { return uint64(r.initial) }

func (r *counterRules) step(state uint64, call int32) (uint64, bool) {
	c := &r.s.calls[call]
	if c.IsRead() {
		return state, state == c.Res
	}
	return state + c.Arg, c.Action != actAddAndGet || !c.Known || state+c.Arg == c.Res
}

func (r *counterRules) strandedCall(state uint64, update int32) int32 {
	lowest := r.bySum.first()
	if r.onlyGrows && lowest != noCall && int64(state+r.s.calls[update].Arg) > int64(r.s.calls[lowest].Res) {
		return lowest
	}
	return noCall
}

// An addition is harmless if every remaining read needs it, because the additions that can come before it are too small.
func (r *counterRules) isHarmless(state uint64, update int32) bool {
	c := &r.s.calls[update]
	lowest := r.bySum.first()
	switch {
	case !c.Known || r.hasSums:
		return false
	case lowest == noCall:
		return true
	case !r.onlyGrows:
		return false
	}
	unknown, _ := slices.BinarySearch(r.unknownInvoked, c.Completed)
	missing := int64(r.s.calls[lowest].Res) - int64(state) - r.unknownSums[unknown]
	for i := range r.s.keys[c.key].updates.all() {
		if r.s.calls[i].Invoked > c.Completed || missing <= 0 {
			break
		}
		if i != update {
			missing -= int64(r.s.calls[i].Arg)
		}
	}
	return missing > 0
}

func (r *counterRules) mayBeSeen(int32) bool { return r.hasSums || r.bySum.first() != noCall }

func (r *counterRules) mayBeSeenNext(update int32, _ []int32, _ int32) bool {
	return r.mayBeSeen(update)
}

// setRules are for a set. The Arg of an addition is the number of its element, and the Res of a read is the number of
// its different elements. The state is the size of the set.
//
// That is enough because the reads of a set that has an order include each other. An element may be added once all smaller
// reads than the first that has it are placed, and then a read fits if the size does. If the reads do not include each other,
// these rules allow too much, and the replay of the order finds that out.
type setRules struct {
	s      *commonSearch
	set    *searchedSet
	bySize callList // the reads
	// smallestRead has, by element, the size of the smallest read that returned it, or math.MaxUint64.
	smallestRead []uint64
	// additions has the calls that add each element.
	additions [][]int32
}

func newSetRules(s *commonSearch, calls []int32, lists *ruleLists, set *searchedSet) *setRules {
	r := &setRules{
		s: s, set: set, bySize: lists.needs.newList(),
		smallestRead: slices.Repeat([]uint64{math.MaxUint64}, len(set.isInitial)), additions: make([][]int32, len(set.isInitial)),
	}
	var reads []int32
	for _, i := range calls {
		if c := &s.calls[i]; c.IsRead() {
			reads = append(reads, i)
		} else {
			r.additions[c.Arg] = append(r.additions[c.Arg], i)
		}
	}
	slices.SortStableFunc(reads, func(a, b int32) int { return cmp.Compare(s.calls[a].Res, s.calls[b].Res) })
	for n, i := range reads {
		r.bySize.append(i)
		size := s.calls[i].Res
		if n == 0 || size > s.calls[reads[n-1]].Res {
			set.eachAddedElement(s.calls[i].Op, func(element int32) { r.smallestRead[element] = min(r.smallestRead[element], size) })
		}
	}
	return r
}

func (r *setRules) start() uint64 { return r.set.initialSize }

func (r *setRules) has(element uint64) bool {
	return r.set.isInitial[element] || slices.ContainsFunc(r.additions[element], func(i int32) bool { return r.s.isPlaced[i] })
}

func (r *setRules) step(state uint64, call int32) (uint64, bool) {
	c := &r.s.calls[call]
	switch {
	case c.IsRead():
		return state, state == c.Res
	case r.has(c.Arg):
		return state, true
	}
	return state + 1, true
}

func (r *setRules) strandedCall(_ uint64, update int32) int32 {
	element := r.s.calls[update].Arg
	smallest := r.bySize.first()
	if smallest != noCall && r.s.calls[smallest].Res < r.smallestRead[element] && !r.has(element) {
		return smallest
	}
	return noCall
}

// An addition that strands no read is in all of them.
func (r *setRules) isHarmless(uint64, int32) bool { return true }

func (r *setRules) mayBeSeen(update int32) bool {
	return r.smallestRead[r.s.calls[update].Arg] != math.MaxUint64
}

func (r *setRules) mayBeSeenNext(int32, []int32, int32) bool { return true }
