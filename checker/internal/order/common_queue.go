package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The order of two overlapping enqueues shows only when their elements leave, which may be much later. A search that chose
// wrongly would try all orders of the calls in between. If the elements are all different, each enqueue has its dequeue,
// so the rules of this file can look ahead:
//
//	enqueue 1  |----|
//	enqueue 2   |----|                   must be first, since the dequeue of 1 could never come before that of 2
//	dequeue 2             |--|
//	dequeue 1                   |--|

// searchedQueue is a queue, an unordered queue or a stack that begins empty, and whose elements are all different.
type searchedQueue struct {
	h    *histories.History
	kind *model.Model
}

// newSearchedQueue returns nil if the rules do not apply to a key.
func newSearchedQueue(h *histories.History, calls []model.Call, spec *model.Spec, key int32) *searchedQueue {
	q := &searchedQueue{h: h, kind: spec.Model}
	if spec.Start(key) != nilDatum {
		return nil
	}
	isTaken := map[uint64]bool{uint64(nilDatum): true}
	for i := range calls {
		if c := &calls[i]; q.isEnqueue(c) {
			if isTaken[c.Arg] {
				return nil
			}
			isTaken[c.Arg] = true
		}
	}
	return q
}

func (q *searchedQueue) isEnqueue(c *model.Call) bool {
	f := q.h.Operations[c.Op].F
	return f == histories.Enqueue || f == histories.Push
}

// queueRules are the keyRules of a searchedQueue. An element is identified by the call that enqueues it.
type queueRules struct {
	*searchedQueue
	s *commonSearch
	// calls has what is known about each call of the key.
	calls map[int32]*queueCall
	// unknownDequeues has the invocations of the dequeues of unknown outcome. Only these can take an element that no
	// dequeue has returned, which is called lost here.
	unknownDequeues []int32
	unusedDequeues  callList // those of them that are not placed
	// byExit has the elements that have not entered, and the dequeues that found nothing, by the completion of their exit.
	byExit callList
	// contents has the states by number, and numbers is its inverse.
	contents []queueContent
	numbers  map[queueContent]uint64
}

type queueCall struct {
	// exit is the dequeue that returned an element, or noCall if the element is lost. entry is the inverse. A dequeue that
	// found nothing is its own exit and entry.
	exit, entry int32
	// earlierOfClient is the previous known dequeue of the same client, for such a dequeue.
	earlierOfClient int32
	// neighbour is the element behind this one in a queue, or below it in a stack. It is valid while both are in.
	neighbour int32
	// mostUrgent is the element whose exit completes first, among this one and those below it in a stack.
	mostUrgent int32
	// learnedEarlier has the calls that a repairSearch has put before this enqueue.
	learnedEarlier []int32
}

// queueContent is a state. Its fingerprint has the pairs of neighbours, or the elements of an unordered queue.
type queueContent struct {
	first, last int32 // the next element to leave and the last to enter, or noCall
	// size counts the elements that are in. lost counts the lost elements that have entered, and in an unordered queue
	// only those that have not left.
	size, lost  int32
	fingerprint fingerprint
}

// bytesPerContent estimates the memory of a state in contents and numbers.
const bytesPerContent = 112

func (q *searchedQueue) newRules(s *commonSearch, calls []int32, lists *ruleLists) keyRules {
	r := &queueRules{
		searchedQueue: q, s: s, calls: make(map[int32]*queueCall, len(calls)),
		byExit: lists.needs.newList(), unusedDequeues: lists.supplies.newList(), numbers: map[queueContent]uint64{},
	}
	r.numberOf(queueContent{first: noCall, last: noCall})
	enqueueOf := map[uint64]int32{}
	for _, i := range calls {
		r.calls[i] = &queueCall{exit: noCall, entry: noCall, earlierOfClient: noCall}
		if c := &s.calls[i]; q.isEnqueue(&c.Call) {
			enqueueOf[c.Arg] = i
		}
	}
	var exits []int32
	lastOfClient := map[int32]int32{}
	for _, i := range calls {
		c := &s.calls[i]
		if q.isEnqueue(&c.Call) {
			continue
		}
		if !c.Known {
			r.unknownDequeues = append(r.unknownDequeues, c.Invoked)
			r.unusedDequeues.append(i)
			continue
		}
		entry, exists := enqueueOf[c.Res]
		if c.Res == uint64(nilDatum) {
			entry = i
		} else if !exists || r.calls[entry].exit != noCall {
			continue // it fits nowhere
		}
		r.calls[entry].exit = i
		r.calls[i].entry = entry
		exits = append(exits, i)
		client := q.h.Operations[c.Op].Process
		if earlier, exists := lastOfClient[client]; exists && q.h.ClientsOverlap {
			r.calls[i].earlierOfClient = earlier
		}
		lastOfClient[client] = i
	}
	s.sortByCompletion(exits)
	for _, i := range exits {
		r.byExit.append(r.calls[i].entry)
	}
	return r
}

func (r *queueRules) numberOf(content queueContent) uint64 {
	number, exists := r.numbers[content]
	if !exists {
		number = uint64(len(r.contents))
		r.numbers[content] = number
		r.s.bytesOfRules += bytesPerContent
		r.contents = append(r.contents, content)
	}
	return number
}

func (r *queueRules) start() uint64 { return 0 }

func (r *queueRules) step(state uint64, call int32) (uint64, bool) {
	c := &r.s.calls[call]
	content := r.contents[state]
	if r.isEnqueue(&c.Call) {
		return r.numberOf(r.withElement(content, call)), true
	}
	element := r.calls[call].entry
	switch {
	case element == call || content.size == 0:
		return state, element == call && content.size == 0
	case r.kind == model.UnorderedQueue && c.Known:
		if element == noCall || !r.s.isPlaced[element] {
			return state, false
		}
		content.size--
	case r.kind == model.UnorderedQueue:
		// Such a dequeue can wait until only lost elements are left, and then it does not matter which one it takes.
		if content.size > content.lost {
			return state, false
		}
		content.size--
		content.lost--
	case c.Known && element != content.first, !c.Known && r.calls[content.first].exit != noCall:
		return state, false
	default:
		content = r.withoutFirst(content)
	}
	return r.numberOf(content), true
}

// withElement also sets the links of the new state. No placed call needs the ones that it overwrites.
func (r *queueRules) withElement(content queueContent, element int32) queueContent {
	e := r.calls[element]
	content.size++
	if e.exit == noCall {
		content.lost++
	}
	switch r.kind {
	case model.Stack:
		e.neighbour = content.first
		e.mostUrgent = element
		if content.first != noCall && r.exitEnds(r.calls[content.first].mostUrgent) < r.exitEnds(element) {
			e.mostUrgent = r.calls[content.first].mostUrgent
		}
		content.fingerprint.toggle(uint64(content.first), uint64(element))
		content.first = element
	case model.Queue:
		if content.first == noCall {
			content.first = element
		} else {
			r.calls[content.last].neighbour = element
			content.fingerprint.toggle(uint64(content.last), uint64(element))
		}
		content.last = element
	}
	return content
}

func (r *queueRules) withoutFirst(content queueContent) queueContent {
	content.size--
	if content.size == 0 {
		return queueContent{first: noCall, last: noCall, lost: content.lost}
	}
	next := r.calls[content.first].neighbour
	if r.kind == model.Stack {
		content.fingerprint.toggle(uint64(next), uint64(content.first))
	} else {
		content.fingerprint.toggle(uint64(content.first), uint64(next))
	}
	content.first = next
	return content
}

// exitEnds returns the completion of an element's exit, or histories.Open if the element is lost.
func (r *queueRules) exitEnds(element int32) int32 {
	if exit := r.calls[element].exit; exit != noCall {
		return r.s.calls[exit].Completed
	}
	return histories.Open
}

// exitBegins returns the earliest position at which an element can leave, if some lost elements have to leave first.
func (r *queueRules) exitBegins(element, lostBefore int32) int32 {
	if exit := r.calls[element].exit; exit != noCall {
		return r.s.calls[exit].Invoked
	}
	if int(lostBefore) < len(r.unknownDequeues) {
		return r.unknownDequeues[lostBefore]
	}
	return histories.Open
}

// An enqueue strands an element that has to leave sooner, and that would be behind it in a queue or below it in a stack.
func (r *queueRules) strandedCall(state uint64, update int32) int32 {
	content := r.contents[state]
	if !r.isEnqueue(&r.s.calls[update].Call) || r.kind == model.UnorderedQueue {
		return noCall
	}
	if earlier := r.learnedObstacle(update); earlier != noCall {
		return earlier
	}
	earlierElement := noCall // which the same client has taken before this one
	if exit := r.calls[update].exit; exit != noCall && r.calls[exit].earlierOfClient != noCall {
		earlierElement = r.calls[r.calls[exit].earlierOfClient].entry
	}
	if r.kind == model.Stack {
		return r.strandedInStack(content, update, earlierElement)
	}
	if urgent := r.byExit.firstExcept(update); urgent != noCall && r.exitEnds(urgent) < r.exitBegins(update, content.lost) {
		return urgent
	}
	if earlierElement != noCall && !r.s.isPlaced[earlierElement] {
		return earlierElement
	}
	return noCall
}

func (r *queueRules) strandedInStack(content queueContent, push, earlierElement int32) int32 {
	top := content.first
	if top == noCall {
		return noCall
	}
	if urgent := r.calls[top].mostUrgent; r.exitEnds(urgent) < r.exitBegins(push, 0) {
		return urgent
	}
	isIn := earlierElement != noCall && r.s.isPlaced[earlierElement] && !r.s.isPlaced[r.calls[earlierElement].exit]
	if isIn {
		return earlierElement
	}
	return noCall
}

// A known dequeue that fits is harmless, since the calls that could come before it also fit after it. In a stack that is
// true too, because they would have to leave the stack as they found it.
func (r *queueRules) isHarmless(_ uint64, update int32) bool {
	c := &r.s.calls[update]
	return c.Known && !r.isEnqueue(&c.Call)
}

func (r *queueRules) mayBeSeen(update int32) bool {
	return !r.isEnqueue(&r.s.calls[update].Call) || r.calls[update].exit != noCall
}

func (r *queueRules) mayBeSeenNext(int32, []int32, int32) bool { return true }
