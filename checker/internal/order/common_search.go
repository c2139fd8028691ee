package order

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// commonSearch looks for one order of the calls of all keys. It goes depth first over the orders of the updates, and
// places each read as soon as it fits, for the reasons that Search gives.
//
// Most steps need no choice, so the time is nearly linear in the history:
//
//   - An update must not strand a read, which is to leave a state from which the read can never fit.
//   - If no read can be the next call of a key, the next call is an update. If every update that could be next is ready,
//     one of them can as well be placed now, since that only makes other calls ready. So other keys need not be tried.
//   - Of two ready updates that do the same, the one that completes first is placed first, unless the order of a client
//     binds one of them.
//   - A harmless update is placed without trying any other. See keyRules.
type commonSearch struct {
	calls []keyedCall // in order of invocation
	keys  []searchedKey
	final int32 // reads invoked after this position must not be old
	// earlier and later have the order of clients, by call.
	earlier, later clientOrder

	// The lists have the calls that are not placed yet. They are in order of invocation, unless their name says otherwise.
	families     []*callLists
	byCompletion callList // without the calls of unknown outcome
	updates      callList // without the updates of unknown outcome
	freshReads   callList // the reads that must not be old
	observers    []callList
	observerOf   []int32                // by read: an index into observers
	listOfRead   []int32                // by read: an index into searchedKey.reads
	shapes       map[int32]unknownShape // by the last update of the shape

	placements []placement
	isPlaced   []bool
	isUseless  []bool // by call: an update of unknown outcome on which no call can depend
	// position identifies the placed calls and the states of all keys. What can follow depends on nothing else.
	position fingerprint
	failed   map[fingerprint]bool
	// bytesOfRules is the memory of the states that the rules have numbered.
	bytesOfRules int64

	// steps is what remains of the limit on work. The search also gives up at giveUpAt, which is patience steps
	// after it last found an order that is longer than all before.
	steps, giveUpAt int
	patience        int
	maxPlaced       int
	isFull          func(held int64) bool
	nextLimitCheck  int

	// interesting is the memory of readsOfInterest.
	interesting         []callList
	minIndexedObservers int
	// stranded has the calls that forbade an update in the last call of nextMoves.
	stranded []int32
	// blocked has the calls that stopped the longest order, and the next read of each of their observers.
	blocked   []int32
	blockedAt int
}

// keyedCall is a call with the index of its key in commonSearch.keys.
type keyedCall struct {
	model.Call
	key      int32
	observer Observer
	// seesState is set if a proof may rest on what the call returned, so that it needs the updates of the call's key.
	seesState bool
	// isFresh is set for a read that must not be old, although it is no final read.
	isFresh bool
}

// mayBeOld reports whether a call is a read that real time does not bind. Reads after the position final are bound.
func (c *keyedCall) mayBeOld(final int32) bool { return c.IsRead() && c.Invoked <= final && !c.isFresh }

type searchedKey struct {
	rules keyRules
	state uint64
	// updates lists the updates that are known to have happened.
	updates callList
	// Updates of unknown outcome that have one shape are placed in order of invocation. lastOfShapes has the last of each
	// shape, so that a shape leaves this list when it is used up. The shapes are in order of their first invocations.
	lastOfShapes callList
	// reads has a list for each observer of the key.
	reads []callList
}

// unknownShape has the updates of unknown outcome that do the same to one key.
type unknownShape struct {
	updates      callList
	firstInvoked int32
}

// placement is a placed call, with the state that its key had before.
type placement struct {
	call   int32
	before uint64
}

// fingerprint is a hash of a set. With 128 bits, two positions of a search never share one in practice.
type fingerprint [2]uint64

// toggle adds a pair of numbers to the set, or removes it.
func (f *fingerprint) toggle(a, b uint64) {
	f[0] ^= model.Mix(model.Mix(a+0x9e3779b97f4a7c15) + b)
	f[1] ^= model.Mix(model.Mix(b+0xd1b54a32d192ed03) ^ a*0x2545f4914f6cdd1d)
}

// maxStepsWithoutProgress is the usual patience of a search: how long it backtracks before it gives up.
const maxStepsWithoutProgress = 2_000_000

func (f *commonFinder) newSearch(calls []keyedCall, final int32) *commonSearch {
	s := &commonSearch{
		calls: calls, keys: make([]searchedKey, len(f.keys)), final: final, isFull: f.isFull,
		observerOf: make([]int32, len(calls)), isPlaced: make([]bool, len(calls)), isUseless: make([]bool, len(calls)),
		shapes: map[int32]unknownShape{}, failed: map[fingerprint]bool{}, blockedAt: -1, patience: f.patience,
		minIndexedObservers: minIndexedObservers,
	}
	turns := findTurns(f.view.History, func(yield func(clientStep) bool) {
		for i := range calls {
			c := &calls[i]
			if !yield(clientStep{int32(i), &f.view.History.Operations[c.Op], c.mayBeOld(final), c.Known, c.observer}) {
				return
			}
		}
	})
	s.earlier, s.later = indexTurns(turns)
	s.listOfRead = make([]int32, len(calls))
	lists := &ruleLists{needs: s.newFamily(), supplies: s.newFamily(), expects: s.newFamily(), versions: s.newFamily()}
	byKey := make([][]int32, len(f.keys))
	for i := range int32(len(calls)) {
		byKey[calls[i].key] = append(byKey[calls[i].key], i)
	}
	ofKeys := s.newFamily()
	ofShapes := s.newFamily()
	for key, onKey := range byKey {
		if len(onKey) > 0 {
			k := &s.keys[key]
			k.rules = f.keys[key].newRules(s, onKey, lists)
			k.state = k.rules.start()
			s.listKnownCalls(k, onKey, ofKeys)
			s.listUnknownUpdates(k, onKey, ofKeys, ofShapes)
		}
	}
	s.listCallsOfAllKeys()
	return s
}

func (s *commonSearch) newFamily() *callLists {
	family := newCallLists(len(s.calls))
	s.families = append(s.families, family)
	return family
}

func (s *commonSearch) listKnownCalls(k *searchedKey, onKey []int32, family *callLists) {
	k.updates = family.newList()
	listOfObserver := map[Observer]int32{}
	for _, i := range onKey {
		switch c := &s.calls[i]; {
		case c.IsRead():
			list, exists := listOfObserver[c.observer]
			if !exists {
				list = int32(len(k.reads))
				listOfObserver[c.observer] = list
				k.reads = append(k.reads, family.newList())
			}
			s.listOfRead[i] = list
			k.reads[list].append(i)
		case c.Known:
			k.updates.append(i)
		}
	}
}

func (s *commonSearch) listUnknownUpdates(k *searchedKey, onKey []int32, ofKeys, ofShapes *callLists) {
	byShape := map[callShape]callList{}
	var lists []callList
	for _, i := range onKey {
		if s.calls[i].Known {
			continue
		}
		if !k.rules.mayBeSeen(i) {
			s.isUseless[i] = true
			continue
		}
		updates := listFor(ofShapes, byShape, s.shapeOf(i))
		if updates.first() == noCall {
			lists = append(lists, updates)
		}
		updates.append(i)
	}
	k.lastOfShapes = ofKeys.newList()
	for _, updates := range lists {
		k.lastOfShapes.append(updates.last())
		s.shapes[updates.last()] = unknownShape{updates, s.calls[updates.first()].Invoked}
	}
}

func (s *commonSearch) listCallsOfAllKeys() {
	family := s.newFamily()
	s.updates = family.newList()
	s.freshReads = s.newFamily().newList()
	numbers := map[Observer]int32{}
	var known []int32
	for i := range int32(len(s.calls)) {
		c := &s.calls[i]
		if !c.Known {
			continue
		}
		known = append(known, i)
		if !c.IsRead() {
			s.updates.append(i)
			continue
		}
		if !c.mayBeOld(s.final) {
			s.freshReads.append(i)
		}
		number, exists := numbers[c.observer]
		if !exists {
			number = int32(len(s.observers))
			numbers[c.observer] = number
			s.observers = append(s.observers, family.newList())
		}
		s.observerOf[i] = number
		s.observers[number].append(i)
	}
	s.sortByCompletion(known)
	s.byCompletion = s.newFamily().newList()
	for _, i := range known {
		s.byCompletion.append(i)
	}
}

func (s *commonSearch) sortByCompletion(calls []int32) {
	copy(calls, radix.Sorted(calls, func(i int32) int64 { return int64(s.calls[i].Completed) }))
}

// run reports whether there is an order. It gives up after about the given number of steps.
func (s *commonSearch) run(steps int) linear.Answer {
	s.limitSteps(steps)
	s.placeAllFittingReads()
	switch {
	case s.extendOrder():
		return linear.Holds
	case s.steps < s.giveUpAt:
		return linear.Undecided
	}
	return linear.Violated
}

func (s *commonSearch) limitSteps(steps int) {
	s.steps = steps
	s.nextLimitCheck = steps
	s.giveUpAt = max(0, steps-s.patience)
}

// extendOrder reports whether the calls that are not placed yet can follow. If not, the caller undoes what it placed.
func (s *commonSearch) extendOrder() bool {
	for s.byCompletion.first() != noCall {
		if s.isOverLimit() {
			return false
		}
		moves := s.nextMoves()
		switch len(moves) {
		case 0:
			s.noteDeadEnd()
			return false
		case 1:
			s.placeWithReads(moves[0])
		default:
			return s.tryEach(moves)
		}
	}
	return true
}

func (s *commonSearch) tryEach(moves []int32) bool {
	if s.failed[s.position] {
		return false
	}
	count := len(s.placements)
	for _, call := range moves {
		s.placeWithReads(call)
		if s.extendOrder() {
			return true
		}
		if s.steps < s.giveUpAt {
			return false
		}
		s.undoUntil(count)
	}
	s.failed[s.position] = true
	return false
}

func (s *commonSearch) isOverLimit() bool {
	const stepsBetweenChecks, bytesPerPosition = 1 << 12, 48
	if len(s.placements) > s.maxPlaced && s.steps >= s.giveUpAt {
		s.maxPlaced = len(s.placements)
		s.giveUpAt = max(0, s.steps-s.patience)
	}
	if s.steps <= s.nextLimitCheck {
		s.nextLimitCheck = s.steps - stepsBetweenChecks
		if s.isFull(int64(len(s.failed))*bytesPerPosition + s.bytesOfRules) {
			s.steps = -1
		}
	}
	return s.steps < s.giveUpAt
}

// firstUnplacedCompletion returns the position at which the first unplaced call completes. An update is ready if it began before that.
func (s *commonSearch) firstUnplacedCompletion() int32 {
	if first := s.byCompletion.first(); first != noCall {
		return s.calls[first].Completed
	}
	return histories.Open
}

// firstCalls yields the calls of a list that need not wait for another call of that list.
func (s *commonSearch) firstCalls(list callList) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		until := histories.Open
		for i := range list.all() {
			s.steps--
			if s.calls[i].Invoked > until || !yield(i) {
				return
			}
			if !s.isPlaced[i] {
				until = min(until, s.calls[i].Completed)
			}
		}
	}
}

// isReady reports whether everything is placed that has to come before a call.
func (s *commonSearch) isReady(call int32) bool {
	c := &s.calls[call]
	if s.waitsForClient(call) {
		return false
	}
	if !c.mayBeOld(s.final) {
		return c.Invoked < s.firstUnplacedCompletion()
	}
	for i := range s.firstCalls(s.observers[s.observerOf[call]]) {
		if i == call {
			return true
		}
	}
	return false
}

// waitsForClient reports whether an earlier call of the same client has to be placed first.
func (s *commonSearch) waitsForClient(call int32) bool {
	return slices.ContainsFunc(s.earlier.of(call), func(i int32) bool { return !s.isPlaced[i] })
}

// nextMoves returns the calls to try next, the most promising first. If there is an order, one of them leads to it.
func (s *commonSearch) nextMoves() []int32 {
	s.stranded = s.stranded[:0]
	var moves, lastMoves []int32
	var visited []int32
	for call := range s.readyCalls {
		key := s.calls[call].key
		if slices.Contains(visited, key) {
			continue
		}
		visited = append(visited, key)
		onKey, isEnough := s.movesOnKey(&s.keys[key])
		if isEnough {
			return onKey
		}
		// An update of unknown outcome can be used only once, and a later read may need it more.
		for _, move := range onKey {
			if s.calls[move].Known {
				moves = append(moves, move)
			} else {
				lastMoves = append(lastMoves, move)
			}
		}
		if len(visited) == len(s.keys) {
			break
		}
	}
	s.sortByCompletion(moves)
	return append(moves, lastMoves...)
}

// readyCalls yields the ready calls that are known to have happened, beginning with the most urgent. It may repeat one.
// Other keys than theirs need no move yet, since an update of unknown outcome can wait for the next call of its key.
func (s *commonSearch) readyCalls(yield func(int32) bool) {
	if !yield(s.byCompletion.first()) {
		return
	}
	for i := range s.updates.all() {
		if s.calls[i].Invoked > s.firstUnplacedCompletion() {
			break
		}
		if !s.waitsForClient(i) && !yield(i) {
			return
		}
	}
	for _, reads := range s.observers {
		for i := range s.firstCalls(reads) {
			if (s.calls[i].mayBeOld(s.final) || s.isReady(i)) && !yield(i) {
				return
			}
		}
	}
}

// movesOnKey returns the ready calls that can change the state of a key. isEnough is set if no other key needs to be tried.
func (s *commonSearch) movesOnKey(k *searchedKey) (moves []int32, isEnough bool) {
	var nextReads []int32
	readMayBeNext := false
	for _, reads := range s.readsOfInterest(k) {
		s.steps--
		for i := range s.firstCalls(reads) {
			nextReads = append(nextReads, i)
			after, fits := k.rules.step(k.state, i)
			readMayBeNext = readMayBeNext || fits
			if fits && after != k.state && s.isReady(i) { // it reveals something about the state, such as its version
				moves = append(moves, i)
			}
		}
	}
	isEnough = !readMayBeNext
	var shapes []callShape
	for i := range s.possibleUpdates(k, nextReads) {
		shape := s.shapeOf(i)
		switch {
		case slices.Contains(shapes, shape):
		case !s.isReady(i):
			isEnough = false
		case !readMayBeNext && k.rules.isHarmless(k.state, i):
			return []int32{i}, true
		default:
			if s.calls[i].Known { // the others may be thousands, and each has a shape of its own
				shapes = append(shapes, shape)
			}
			moves = append(moves, i)
		}
	}
	return moves, isEnough
}

// possibleUpdates yields the updates that could be the next call of a key, ready or not, in order of
// completion. Of the updates with an unknown outcome, it yields only the first of each shape.
func (s *commonSearch) possibleUpdates(k *searchedKey, nextReads []int32) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		known := slices.Collect(s.firstCalls(k.updates))
		s.sortByCompletion(known)
		for _, i := range known {
			if s.isAllowed(k, i) && !yield(i) {
				return
			}
		}
		until := histories.Open
		if len(known) > 0 {
			until = s.calls[known[0]].Completed
		}
		for last := range k.lastOfShapes.all() {
			s.steps--
			shape := s.shapes[last]
			if shape.firstInvoked > until {
				return
			}
			i := shape.updates.first()
			isPossible := s.calls[i].Invoked < until && k.rules.mayBeSeenNext(i, nextReads, until) && s.isAllowed(k, i)
			if isPossible && !yield(i) {
				return
			}
		}
	}
}

// isAllowed reports whether an update fits the state of its key, and strands no other call.
func (s *commonSearch) isAllowed(k *searchedKey, update int32) bool {
	after, fits := k.rules.step(k.state, update)
	if !fits || (!s.calls[update].Known && after == k.state) {
		return false
	}
	stranded := k.rules.strandedCall(k.state, update)
	if stranded != noCall && !slices.Contains(s.stranded, stranded) {
		s.stranded = append(s.stranded, stranded)
	}
	return stranded == noCall
}

// callShape is the same for two calls that do the same and return the same.
type callShape struct {
	model.Shape
	version int64
	// only is the call, if the order of its client sets it apart from all others, and otherwise noCall.
	only int32
}

func (s *commonSearch) shapeOf(call int32) callShape {
	c := &s.calls[call]
	if len(s.earlier.of(call))+len(s.later.of(call)) > 0 {
		return callShape{c.Shape(), c.Version, call}
	}
	return callShape{c.Shape(), c.Version, noCall}
}

// placeWithReads places a call, and then the reads that can follow without another move.
func (s *commonSearch) placeWithReads(call int32) {
	k := &s.keys[s.calls[call].key]
	after, _ := k.rules.step(k.state, call)
	s.placeCall(call, after)
	if s.calls[call].IsRead() {
		s.placeFittingReads(s.observers[s.observerOf[call]])
	}
	for _, reads := range s.readsOfInterest(k) {
		if first := reads.first(); first != noCall {
			s.placeFittingReads(s.observers[s.observerOf[first]])
		}
	}
	s.placeFreshReads()
}

func (s *commonSearch) placeAllFittingReads() {
	for _, reads := range s.observers {
		s.placeFittingReads(reads)
	}
	s.placeFreshReads()
}

// placeFreshReads places the reads that fit and must not be old. Only they wait for the calls of other keys and observers.
func (s *commonSearch) placeFreshReads() {
	for count := -1; count < len(s.placements); {
		count = len(s.placements)
		for i := range s.freshReads.all() {
			if s.calls[i].Invoked > s.firstUnplacedCompletion() {
				break
			}
			s.placeFittingReads(s.observers[s.observerOf[i]])
		}
	}
}

// placeFittingReads places the ready reads of an observer that fit the states of their keys and leave them unchanged.
func (s *commonSearch) placeFittingReads(reads callList) {
	for i := range s.firstCalls(reads) {
		c := &s.calls[i]
		if c.Invoked > max(s.final, s.firstUnplacedCompletion()) {
			return
		}
		if c.isFresh && c.Invoked > s.firstUnplacedCompletion() {
			continue
		}
		k := &s.keys[c.key]
		if after, fits := k.rules.step(k.state, i); fits && after == k.state && !s.waitsForClient(i) {
			s.placeCall(i, after)
		}
	}
}

func (s *commonSearch) placeCall(call int32, state uint64) {
	s.steps--
	s.placements = append(s.placements, placement{call, s.keys[s.calls[call].key].state})
	s.togglePlaced(call, state)
	for _, family := range s.families {
		family.remove(call)
	}
}

// undoUntil takes calls back until a number of them remain placed.
func (s *commonSearch) undoUntil(count int) {
	for _, p := range slices.Backward(s.placements[count:]) {
		s.togglePlaced(p.call, p.before)
		for _, family := range s.families {
			family.restore(p.call)
		}
	}
	s.placements = s.placements[:count]
}

// togglePlaced changes whether a call is placed, and sets the state of its key.
func (s *commonSearch) togglePlaced(call int32, state uint64) {
	key := s.calls[call].key
	s.isPlaced[call] = !s.isPlaced[call]
	s.position.toggle(0, uint64(call))
	s.position.toggle(uint64(key)+1, s.keys[key].state)
	s.position.toggle(uint64(key)+1, state)
	s.keys[key].state = state
}

// noteDeadEnd remembers what blocks the search, if it has never come this far.
func (s *commonSearch) noteDeadEnd() {
	if len(s.placements) <= s.blockedAt {
		return
	}
	s.blockedAt = len(s.placements)
	s.blocked = append(append(s.blocked[:0], s.stranded...), s.byCompletion.first())
	for _, i := range s.blocked {
		if s.calls[i].IsRead() {
			s.blocked = append(s.blocked, s.observers[s.observerOf[i]].first())
		}
	}
}
