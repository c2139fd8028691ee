package order

import (
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// With a large error of the clocks, looking ahead is not enough for queues and stacks. Two elements enter in some order,
// and only when they leave does it turn out that their clients wait for each other:
//
//	client 1: dequeue y, then enqueue w        x is in front of y, so y waits for x,
//	client 2: dequeue w, then dequeue x        x for w, and w for y
//
// Backtracking would first try all orders of the calls since x entered. A repair search instead follows the waiting calls
// until they form a cycle, picks a choice in that cycle, and goes straight back to make it the other way. It may pick
// badly, so it proves nothing if it fails.

// precedence says that one call should come before another, which is an enqueue.
type precedence struct{ earlier, later int32 }

// wait is why a call cannot be next.
type wait struct {
	// on is the call that must come first. It is noCall if no call can end the wait.
	on int32
	// remedies has the changes of earlier choices that would avoid the wait.
	remedies []precedence
	// isLearned is set if only an earlier remedy causes the wait.
	isLearned bool
}

// repairSearch is a commonSearch whose keys all have queueRules.
type repairSearch struct {
	*commonSearch
	random *rand.Rand // with a fixed seed, so that the result is the same on every machine
}

// searchByRepairs returns a search that has found an order, or nil.
func (f *commonFinder) searchByRepairs(final int32) *commonSearch {
	if !f.hasOrderedQueues() || f.usesMachines() {
		return nil
	}
	s := repairSearch{f.newSearch(f.calls, final), rand.New(rand.NewPCG(1, 1))}
	s.patience = maxStepsWithoutProgress
	s.limitSteps(f.steps)
	for s.byCompletion.first() != noCall {
		if s.isOverLimit() {
			return nil
		}
		if moves := s.nextMoves(); len(moves) > 0 {
			s.placeWithReads(moves[0])
		} else if !s.followWaits() {
			return nil
		}
	}
	return s.commonSearch
}

// followWaits begins at the most urgent call. It places a call that waits for nothing, or repairs a cycle. It reports
// false if it can do neither.
func (s *repairSearch) followWaits() bool {
	var calls []int32
	var waits []wait
	for call := s.byCompletion.first(); call != noCall; call = waits[len(waits)-1].on {
		s.steps--
		if from := slices.Index(calls, call); from >= 0 {
			return s.repair(calls[from:], waits[from:])
		}
		w, isWaiting := s.waitOf(call)
		if !isWaiting {
			s.placeWithReads(call)
			return true
		}
		calls = append(calls, call)
		waits = append(waits, w)
	}
	return s.repair(calls[len(calls)-1:], waits[len(waits)-1:])
}

func (s *repairSearch) rulesOf(call int32) *queueRules {
	rules, _ := s.keys[s.calls[call].key].rules.(*queueRules)
	return rules
}

func (s *repairSearch) waitOf(call int32) (_ wait, isWaiting bool) {
	for _, earlier := range s.earlier.of(call) {
		if !s.isPlaced[earlier] {
			return wait{on: earlier}, true
		}
	}
	if !s.isReady(call) {
		return wait{on: s.byCompletion.first()}, true
	}
	return s.rulesOf(call).waitOf(s.keys[s.calls[call].key].state, call)
}

// waitOf returns why a ready call does not fit a state.
func (r *queueRules) waitOf(state uint64, call int32) (_ wait, isWaiting bool) {
	if r.isEnqueue(&r.s.calls[call].Call) {
		if earlier := r.learnedObstacle(call); earlier != noCall {
			return wait{on: earlier, isLearned: true}, true
		}
		stranded := r.strandedCall(state, call)
		if stranded != noCall && r.kind == model.Stack { // it is in the stack, and must leave first
			return wait{on: r.calls[stranded].exit, remedies: []precedence{{call, stranded}}}, true
		}
		return wait{on: stranded}, stranded != noCall
	}
	if _, fits := r.step(state, call); fits {
		return wait{}, false
	}
	entry := r.calls[call].entry
	if entry == noCall || (entry != call && !r.s.isPlaced[entry]) {
		return wait{on: entry}, true
	}
	next := r.contents[state].first
	w := wait{on: r.calls[next].exit, remedies: []precedence{{entry, next}}}
	if r.kind == model.Stack && entry != call {
		w.remedies = []precedence{{next, entry}, {call, next}}
	}
	if w.on == noCall {
		w.on = r.unknownDequeueBefore(r.s.calls[call].Completed)
	}
	return w, true
}

// unknownDequeueBefore returns an unplaced dequeue of unknown outcome that began before a position, or noCall.
func (r *queueRules) unknownDequeueBefore(position int32) int32 {
	if first := r.unusedDequeues.first(); first != noCall && r.s.calls[first].Invoked < position {
		return first
	}
	return noCall
}

// learnedObstacle returns an unplaced call that a repair has put before an enqueue, or noCall.
func (r *queueRules) learnedObstacle(enqueue int32) int32 {
	for _, earlier := range r.calls[enqueue].learnedEarlier {
		if !r.s.isPlaced[earlier] {
			return earlier
		}
	}
	return noCall
}

// oddsOfForgetting is one in how many repairs give up an earlier remedy although a new one is at hand.
const oddsOfForgetting = 8

// repair ends one wait of a cycle, and reports whether that is possible.
func (s *repairSearch) repair(calls []int32, waits []wait) bool {
	var remedies, learned []precedence
	for n, w := range waits {
		remedies = append(remedies, w.remedies...)
		if w.isLearned {
			learned = append(learned, precedence{w.on, calls[n]})
		}
	}
	if len(learned) > 0 && (len(remedies) == 0 || s.random.IntN(oddsOfForgetting) == 0) {
		wrong := learned[s.random.IntN(len(learned))]
		c := s.rulesOf(wrong.later).calls[wrong.later]
		c.learnedEarlier = slices.DeleteFunc(c.learnedEarlier, func(call int32) bool { return call == wrong.earlier })
		return true
	}
	if len(remedies) == 0 {
		return false
	}
	remedy := remedies[s.random.IntN(len(remedies))]
	c := s.rulesOf(remedy.later).calls[remedy.later]
	c.learnedEarlier = append(c.learnedEarlier, remedy.earlier)
	count := len(s.placements) - 1
	for s.placements[count].call != remedy.later {
		count--
	}
	s.undoUntil(count)
	return true
}
