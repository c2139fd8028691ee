package model

import (
	"hash/maphash"
	"reflect"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Nothing is known about a user's model but its Step, so it has no exact rule. This file has the search that takes the
// place of one. It is Wing and Gong's depth-first search with Lowe's memo, and tries calls in the same order as porcupine
// does. So a history that is easy for porcupine is easy here too. It differs in these ways:
//
//   - A read that fits takes effect at once, and nothing else is tried in its place. It changes nothing, so a legal order
//     that has it later stays legal if it is moved here.
//   - Only dead ends are remembered, and the set of placed calls is a hash. A search that never goes back needs no memo.
//   - A call of unknown outcome is placed only if it changes the state, and equal ones go in order of invocation.

// Search looks for a linearization of one key. It can be interrupted and continued.
type Search interface {
	// Continue takes about a number of steps, and fewer if the search ends or holds more than maxBytes.
	Continue(steps, maxBytes int64)
	Progress() SearchProgress
	// Order returns the linearization that was found, as indexes into History.Operations.
	Order() []int32
}

// SearchProgress says how far a Search has come.
type SearchProgress struct {
	// HasOrder is set once a linearization is found, and IsExhausted once all orders have failed.
	HasOrder, IsExhausted bool
	// Steps counts the calls of the definition's Step and Equal. StalledSteps were taken since FailedAt last rose.
	Steps, StalledSteps int64
	// FailedAt is the latest completion at which an order has ended.
	FailedAt int32
	// Bytes estimates the memory of the states and the dead ends.
	Bytes int64
}

// NewSearch returns the search for the calls of a key, which must be of a user's model.
func NewSearch(h *histories.History, calls []Call, spec *Spec, key int32) (Search, error) {
	return spec.Model.Own.newSearch(h, spec.Start(key), calls)
}

type ownSearch[S comparable] struct {
	d     *Definition[S]
	calls []Call
	ops   []Op // by call
	// earlierEqual has, for a call of unknown outcome, the last earlier one that does the same, if there is one.
	earlierEqual map[int32]int32

	// events lists the invocations and completions of the calls that are not placed.
	events    eventList
	isPlaced  []bool
	placed    callSet
	knownLeft int
	// path has a node for the start, and one for each placed call.
	path []pathNode[S]
	// deadEnds has a table for each number of placed calls, or nil.
	deadEnds []*deadEnds[S]
	seed     maphash.Seed

	progress   SearchProgress
	advancedAt int64 // the steps when FailedAt last rose
}

// pathNode is a state that the search has reached, and what it has tried from there.
type pathNode[S comparable] struct {
	state S
	hash  uint64 // of the state, or 0 if it has not been needed yet
	// tried is the event of the call that was placed last, or listHead.
	tried int32
	// hasNewState is set if an update has led here, and not a read.
	hasNewState bool
}

// callSet is a hash of a set of calls.
type callSet [2]uint64

func (s *callSet) toggle(call int32) {
	s[0] ^= Mix(uint64(call) + 0x9e3779b97f4a7c15)
	s[1] ^= Mix(uint64(call)*0x2545f4914f6cdd1d + 0xd1b54a32d192ed03)
}

func (d *Definition[S]) newSearch(h *histories.History, initial histories.Datum, calls []Call) (Search, error) {
	first, err := d.initialState(h, initial)
	if err != nil {
		return nil, err
	}
	s := &ownSearch[S]{
		d: d, calls: calls, ops: make([]Op, len(calls)), earlierEqual: map[int32]int32{},
		events: newEventList(calls), isPlaced: make([]bool, len(calls)), path: make([]pathNode[S], 1, len(calls)+1),
		deadEnds: make([]*deadEnds[S], len(calls)+1), seed: maphash.MakeSeed(),
	}
	s.path[0].state = first
	lastUnknown := map[Op]int32{}
	for i := range int32(len(calls)) {
		s.ops[i] = newOp(h, &h.Operations[calls[i].Op], calls[i].Known)
		if calls[i].Known {
			s.knownLeft++
			continue
		}
		if earlier, exists := lastUnknown[s.ops[i]]; exists {
			s.earlierEqual[i] = earlier
		}
		lastUnknown[s.ops[i]] = i
	}
	return s, nil
}

func (s *ownSearch[S]) Progress() SearchProgress {
	p := s.progress
	p.HasOrder = s.knownLeft == 0
	p.IsExhausted = len(s.path) == 0
	p.StalledSteps = p.Steps - s.advancedAt
	return p
}

func (s *ownSearch[S]) Order() []int32 {
	order := make([]int32, len(s.path)-1)
	for n := range order {
		order[n] = s.calls[callOfEvent(s.path[n].tried)].Op
	}
	return order
}

func (s *ownSearch[S]) Continue(steps, maxBytes int64) {
	until := s.progress.Steps + steps
	isWithinLimits := func() bool { return s.progress.Steps < until && s.progress.Bytes <= maxBytes }
	for s.knownLeft > 0 && len(s.path) > 0 && isWithinLimits() {
		node := &s.path[len(s.path)-1]
		isNew := node.tried == listHead
		if isNew && s.isDeadEnd(node) {
			s.goBack()
			continue
		}
		if isNew && node.hasNewState {
			s.progress.Bytes += textBytes(reflect.ValueOf(&node.state).Elem())
		}
		if isNew && s.placeRead(node) {
			continue
		}
		hasTriedRead := !isNew && s.calls[callOfEvent(node.tried)].IsRead()
		if hasTriedRead || !s.placeNextUpdate(node) {
			s.recordDeadEnd(node)
			s.goBack()
		}
	}
}

// placeRead places the first read that can come next and fits the state. It reports whether there is one.
func (s *ownSearch[S]) placeRead(node *pathNode[S]) bool {
	for event := s.events[listHead].next; isInvocation(event); event = s.events[event].next {
		call := callOfEvent(event)
		if !s.calls[call].IsRead() {
			continue
		}
		s.progress.Steps++
		if _, fits := s.d.Step(node.state, s.ops[call]); fits {
			s.place(node, event, pathNode[S]{state: node.state, hash: node.hash})
			return true
		}
	}
	return false
}

// placeNextUpdate places the first update that can come next, fits the state, and has not been tried at this node. It
// reports whether there is one.
func (s *ownSearch[S]) placeNextUpdate(node *pathNode[S]) bool {
	event := s.events[node.tried].next
	for ; isInvocation(event); event = s.events[event].next {
		call := callOfEvent(event)
		c := &s.calls[call]
		if c.IsRead() || (!c.Known && s.waitsForEqualCall(call)) {
			continue
		}
		s.progress.Steps++
		next, fits := s.d.Step(node.state, s.ops[call])
		if fits && (c.Known || !s.d.isSameState(node.state, next)) {
			s.place(node, event, pathNode[S]{state: next, hasNewState: true})
			return true
		}
	}
	if completed := s.calls[callOfEvent(event)].Completed; completed > s.progress.FailedAt {
		s.progress.FailedAt = completed
		s.advancedAt = s.progress.Steps
	}
	return false
}

func (s *ownSearch[S]) waitsForEqualCall(call int32) bool {
	earlier, exists := s.earlierEqual[call]
	return exists && !s.isPlaced[earlier]
}

// place goes from the last node to the next, by the call that an event invokes.
func (s *ownSearch[S]) place(last *pathNode[S], event int32, next pathNode[S]) {
	call := callOfEvent(event)
	last.tried = event
	s.path = append(s.path, next)
	s.isPlaced[call] = true
	s.placed.toggle(call)
	s.events.remove(event)
	if s.calls[call].Known {
		s.events.remove(completionOf(call))
		s.knownLeft--
	}
}

// goBack undoes the last call of place.
func (s *ownSearch[S]) goBack() {
	s.path = s.path[:len(s.path)-1]
	if len(s.path) == 0 {
		return
	}
	event := s.path[len(s.path)-1].tried
	call := callOfEvent(event)
	s.isPlaced[call] = false
	s.placed.toggle(call)
	if s.calls[call].Known {
		s.events.restore(completionOf(call))
		s.knownLeft++
	}
	s.events.restore(event)
}

// isDeadEnd reports whether the search has been at the last node before.
func (s *ownSearch[S]) isDeadEnd(node *pathNode[S]) bool {
	table := s.deadEnds[len(s.path)-1]
	return table != nil && table.contains(s.asDeadEnd(node), func(a, b S) bool {
		s.progress.Steps++
		return s.d.isSameState(a, b)
	})
}

func (s *ownSearch[S]) recordDeadEnd(node *pathNode[S]) {
	const bytesPerDeadEnd = 48
	table := &s.deadEnds[len(s.path)-1]
	if *table == nil {
		*table = new(deadEnds[S])
	}
	(*table).add(s.asDeadEnd(node))
	s.progress.Bytes += bytesPerDeadEnd + 3*int64(reflect.TypeFor[S]().Size())
}

// asDeadEnd returns the last node in the form of the tables.
func (s *ownSearch[S]) asDeadEnd(node *pathNode[S]) deadEnd[S] {
	switch {
	case node.hash != 0:
	case s.d.Equal == nil:
		node.hash = maphash.Comparable(s.seed, node.state)
	case s.d.Hash != nil:
		node.hash = Mix(s.d.Hash(node.state))
	}
	return deadEnd[S]{hash: (s.placed[0] ^ node.hash) | 1, placed: s.placed[1], state: node.state}
}

// eventList is a doubly linked ring of events, in the order of the history. Its indexes are listHead, and two for each call.
type eventList []struct{ previous, next int32 }

const listHead = 0

func invocationOf(call int32) int32 { return 2*call + 1 }
func completionOf(call int32) int32 { return 2*call + 2 }
func callOfEvent(event int32) int32 { return (event - 1) / 2 }
func isInvocation(event int32) bool { return event%2 == 1 }

func newEventList(calls []Call) eventList {
	list := make(eventList, 2*len(calls)+1)
	add := func(event int32) {
		list[event].previous = list[listHead].previous
		list.restore(event)
	}
	invoked := int32(0)
	for _, call := range ByCompletion(calls) {
		for ; int(invoked) < len(calls) && calls[invoked].Invoked < calls[call].Completed; invoked++ {
			add(invocationOf(invoked))
		}
		add(completionOf(call))
	}
	return list // without what was invoked after the last completion, on which nothing can depend
}

func (l eventList) remove(event int32) {
	l[l[event].previous].next = l[event].next
	l[l[event].next].previous = l[event].previous
}

// restore puts back the event that was removed last.
func (l eventList) restore(event int32) {
	l[l[event].previous].next = event
	l[l[event].next].previous = event
}
