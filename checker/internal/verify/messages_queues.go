package verify

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms passes of the model message-queue. Each consumer group of a queue is to get every message.

// ErrNotTaken is the reason to refuse a Taking.
var ErrNotTaken = errors.New("the operation that is said to have taken a message cannot have taken it")

// A Taking says which dequeue or drain took the message of an acknowledged enqueue. The taker may have an unknown outcome.
type Taking struct{ Enqueue, Taker int32 }

// subscription is a queue as one consumer group sees it. The group is Nil for the consumers that name none.
type subscription struct {
	group histories.Value
	// takerOf has the operation that took each of the queue's enqueues, or none.
	takerOf []int32
	// foundEmpty has the operations that left the queue empty, in order of invocation, and without those that ended after
	// a later one.
	foundEmpty []*histories.Operation
}

// drainedValue is a value that a drain returned.
type drainedValue struct {
	drain int32
	value histories.Datum
}

// unusedDeliveries has the deliveries that no taking has used yet.
type unusedDeliveries struct {
	dequeues []bool // by operation
	drained  map[drainedValue]int
}

// Queues is a history of message queues that has ordered lag.
type Queues struct {
	h             *histories.History
	subscriptions [][]subscription // by queue
	// enqueueCounts is by queue. numberOf says for each enqueue how many came before it in its queue.
	enqueueCounts, numberOf []int32
	// attempts returns the result of enqueuesByValue, which few histories need.
	attempts func() map[queuedValue][]*histories.Operation
}

// ReplayQueues confirms ordered lag: a client had begun to enqueue each message before its delivery ended. It also
// confirms the takings, in which each delivery, and each dequeue of unknown outcome, may stand for one message.
func ReplayQueues(h *histories.History, takings []Taking) (*Queues, error) {
	q := &Queues{
		h: h, subscriptions: make([][]subscription, len(h.Keys)),
		enqueueCounts: make([]int32, len(h.Keys)), numberOf: make([]int32, len(h.Operations)),
		attempts: sync.OnceValue(func() map[queuedValue][]*histories.Operation { return enqueuesByValue(h) }),
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Enqueue {
			q.numberOf[i] = q.enqueueCounts[op.Key]
			q.enqueueCounts[op.Key]++
		}
	}
	unused, err := q.replayDeliveries()
	if err != nil {
		return nil, err
	}
	for queue := range q.subscriptions {
		if q.subscriptions[queue] == nil {
			q.subscribe(int32(queue), histories.Nil)
		}
	}
	for _, taking := range takings {
		if !q.addTaking(taking, unused) {
			return nil, fmt.Errorf("for operation %d, %w", taking.Enqueue, ErrNotTaken)
		}
	}
	return q, nil
}

// firstEnqueues returns, by queue and value, the position at which a client first began to enqueue the value.
func (q *Queues) firstEnqueues() []map[histories.Datum]int32 {
	firstSent := make([]map[histories.Datum]int32, len(q.enqueueCounts))
	for queue, count := range q.enqueueCounts {
		firstSent[queue] = make(map[histories.Datum]int32, count)
	}
	for i := len(q.h.Operations) - 1; i >= 0; i-- {
		if op := &q.h.Operations[i]; op.F == histories.Enqueue {
			firstSent[op.Key][op.Argument] = op.Invoked
		}
	}
	return firstSent
}

// replayDeliveries notes the consumers, confirms that all that they got had been sent, and returns the deliveries.
func (q *Queues) replayDeliveries() (unusedDeliveries, error) {
	h := q.h
	firstSent := q.firstEnqueues()
	wasSent := func(message histories.Datum, taker *histories.Operation) bool {
		sent, isSent := firstSent[taker.Key][message]
		return isSent && sent <= taker.Completed
	}
	unused := unusedDeliveries{dequeues: make([]bool, len(h.Operations)), drained: map[drainedValue]int{}}
	for i := range h.Operations {
		op := &h.Operations[i]
		switch {
		case !q.takes(op) || op.Outcome == histories.Failed:
		case op.Outcome == histories.Unknown:
			unused.dequeues[i] = true
		case q.isDrain(op):
			q.subscribe(op.Key, h.ConsumerGroupOf(op)).addFoundEmpty(op)
			values, _ := h.Data.Unpack(op.Result).Elements()
			for _, value := range values {
				message, isKnown := h.Data.Find(value)
				if !isKnown || !wasSent(message, op) {
					return unused, refuseAt(op, ErrMessageUnsent)
				}
				unused.drained[drainedValue{int32(i), message}]++
			}
		case h.Data.Unpack(op.Result).IsNil():
			q.subscribe(op.Key, h.ConsumerGroupOf(op)).addFoundEmpty(op)
		case !wasSent(op.Result, op):
			return unused, refuseAt(op, ErrMessageUnsent)
		default:
			q.subscribe(op.Key, h.ConsumerGroupOf(op))
			unused.dequeues[i] = true
		}
	}
	return unused, nil
}

func (q *Queues) isDrain(op *histories.Operation) bool { return q.h.Functions[op.F] == "drain" }

func (q *Queues) takes(op *histories.Operation) bool {
	return op.F == histories.Dequeue || q.isDrain(op)
}

// subscriptionOf returns the subscription of a group to a queue, or nil if it has none.
func (q *Queues) subscriptionOf(queue int32, group histories.Value) *subscription {
	all := q.subscriptions[queue]
	for n := range all {
		if all[n].group == group {
			return &all[n]
		}
	}
	return nil
}

// subscribe returns the subscription of a group to a queue, which it adds if there is none.
func (q *Queues) subscribe(queue int32, group histories.Value) *subscription {
	if q.subscriptionOf(queue, group) == nil {
		noTakers := slices.Repeat([]int32{none}, int(q.enqueueCounts[queue]))
		q.subscriptions[queue] = append(q.subscriptions[queue], subscription{group: group, takerOf: noTakers})
	}
	return q.subscriptionOf(queue, group)
}

func (s *subscription) addFoundEmpty(op *histories.Operation) {
	endedBefore := sort.Search(len(s.foundEmpty), func(n int) bool { return s.foundEmpty[n].Completed > op.Completed })
	s.foundEmpty = append(s.foundEmpty[:endedBefore], op)
}

// addTaking reports whether a taking is possible, and uses up its delivery.
func (q *Queues) addTaking(t Taking, unused unusedDeliveries) bool {
	if min(t.Enqueue, t.Taker) < 0 || int(max(t.Enqueue, t.Taker)) >= len(q.h.Operations) {
		return false
	}
	enqueue := &q.h.Operations[t.Enqueue]
	taker := &q.h.Operations[t.Taker]
	isPair := enqueue.F == histories.Enqueue && q.takes(taker) && taker.Key == enqueue.Key
	if !isPair || (taker.Precedes(enqueue) && !q.isRetryAfter(enqueue, taker)) {
		return false
	}
	if s := q.subscriptionOf(taker.Key, q.h.ConsumerGroupOf(taker)); s != nil {
		s.takerOf[q.numberOf[t.Enqueue]] = t.Taker
	}
	isUnknown := taker.Outcome == histories.Unknown
	if q.isDrain(taker) {
		drained := drainedValue{t.Taker, enqueue.Argument}
		unused.drained[drained]--
		return isUnknown || unused.drained[drained] >= 0
	}
	wasUnused := unused.dequeues[t.Taker]
	unused.dequeues[t.Taker] = false
	return wasUnused && (isUnknown || taker.Result == enqueue.Argument)
}

// isRetryAfter reports whether an enqueue repeats one of unknown outcome, which may have led to an earlier delivery. It
// must be the only acknowledged enqueue of its value.
func (q *Queues) isRetryAfter(enqueue, delivery *histories.Operation) bool {
	mayBeDelivered := false
	for _, other := range q.attempts()[queuedValue{enqueue.Key, enqueue.Argument}] {
		if other.Outcome == histories.Happened && other != enqueue {
			return false
		}
		mayBeDelivered = mayBeDelivered || (other.Outcome == histories.Unknown && !delivery.Precedes(other))
	}
	return mayBeDelivered && delivery.Outcome == histories.Happened
}

// queuedValue is a value in one queue.
type queuedValue struct {
	queue int32
	value histories.Datum
}

func enqueuesByValue(h *histories.History) map[queuedValue][]*histories.Operation {
	enqueues := map[queuedValue][]*histories.Operation{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F == histories.Enqueue {
			value := queuedValue{op.Key, op.Argument}
			enqueues[value] = append(enqueues[value], op)
		}
	}
	return enqueues
}

// NoneLost confirms that each acknowledged message was delivered, or may still be in its queue, or may have gone to an
// operation of unknown outcome before the queue was found empty.
func (q *Queues) NoneLost() error {
	for message := range q.acknowledgedEnqueues {
		enqueue, taker, empty := message.enqueue, message.taker, message.foundEmpty
		next := sort.Search(len(empty), func(n int) bool { return enqueue.Precedes(empty[n]) })
		if next == len(empty) {
			continue
		}
		if taker == nil || (taker.Outcome == histories.Unknown && empty[next].Precedes(taker)) {
			return refuseAt(enqueue, ErrMessageLost)
		}
	}
	return nil
}

// AllDelivered confirms that an operation that succeeded has taken each acknowledged message.
func (q *Queues) AllDelivered() error {
	for message := range q.acknowledgedEnqueues {
		if message.taker == nil || message.taker.Outcome != histories.Happened {
			return refuseAt(message.enqueue, ErrMessageUndelivered)
		}
	}
	return nil
}

// enqueueForGroup is a message that one consumer group is to get. taker is nil if nobody in the group took it.
type enqueueForGroup struct {
	enqueue, taker *histories.Operation
	foundEmpty     []*histories.Operation // as in the group's subscription
}

func (q *Queues) acknowledgedEnqueues(yield func(enqueueForGroup) bool) {
	for i := range q.h.Operations {
		op := &q.h.Operations[i]
		if op.F != histories.Enqueue || op.Outcome != histories.Happened {
			continue
		}
		for _, s := range q.subscriptions[op.Key] {
			message := enqueueForGroup{enqueue: op, foundEmpty: s.foundEmpty}
			if taker := s.takerOf[q.numberOf[i]]; taker != none {
				message.taker = &q.h.Operations[taker]
			}
			if !yield(message) {
				return
			}
		}
	}
}
