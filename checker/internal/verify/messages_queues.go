package verify

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms passes of the model message-queue. Each consumer group of a queue is to get every message.

// ErrNotTaken is the reason to refuse a Taking.
var ErrNotTaken = errors.New("the operation that is said to have taken a message cannot have taken it")

// A Taking says which dequeue or drain took the message of an acknowledged enqueue. The taker may have an unknown outcome.
type Taking struct{ Enqueue, Taker int32 }

// subscription is a queue as one consumer group sees it. The group is Nil for the consumers that name none.
type subscription struct {
	queue int32
	group histories.Value
}

// queueDelivery is a value that an operation returned.
type queueDelivery struct {
	taker int32
	value histories.Datum
}

// enqueueForGroup is a message that one consumer group is to get.
type enqueueForGroup struct {
	enqueue int32
	group   histories.Value
}

// Queues is a history of message queues that has ordered lag.
type Queues struct {
	h       *histories.History
	groups  [][]histories.Value // by queue
	takerOf map[enqueueForGroup]*histories.Operation
	// foundEmpty has the operations that left a queue empty, in order of invocation, and without those that ended after a
	// later one.
	foundEmpty map[subscription][]*histories.Operation
}

// ReplayQueues confirms ordered lag: a client had begun to enqueue each message before its delivery ended. It also
// confirms the takings, in which each delivery, and each dequeue of unknown outcome, may stand for one message.
func ReplayQueues(h *histories.History, takings []Taking) (*Queues, error) {
	q := &Queues{
		h: h, groups: make([][]histories.Value, len(h.Keys)),
		takerOf: make(map[enqueueForGroup]*histories.Operation, len(takings)), foundEmpty: map[subscription][]*histories.Operation{},
	}
	firstSent := map[messageID]int32{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if _, isKnown := firstSent[messageID{op.Key, op.Argument}]; op.F == histories.Enqueue && !isKnown {
			firstSent[messageID{op.Key, op.Argument}] = op.Invoked
		}
	}
	unused := make(map[queueDelivery]int, len(takings))
	for i := range h.Operations {
		op := &h.Operations[i]
		if !q.takes(op) || op.Outcome != histories.Happened {
			continue
		}
		q.addConsumer(op)
		for _, value := range q.returnedBy(op) {
			message, isKnown := h.Data.Find(value)
			if sent, isSent := firstSent[messageID{op.Key, message}]; !isKnown || !isSent || sent > op.Completed {
				return nil, refuseAt(op, ErrMessageUnsent)
			}
			unused[queueDelivery{int32(i), message}]++
		}
	}
	for _, taking := range takings {
		if !q.addTaking(taking, unused) {
			return nil, fmt.Errorf("for operation %d, %w", taking.Enqueue, ErrNotTaken)
		}
	}
	return q, nil
}

func (q *Queues) isDrain(op *histories.Operation) bool { return q.h.Functions[op.F] == "drain" }

func (q *Queues) takes(op *histories.Operation) bool {
	return op.F == histories.Dequeue || q.isDrain(op)
}

func (q *Queues) returnedBy(taker *histories.Operation) (values []histories.Value) {
	switch result := q.h.Data.Unpack(taker.Result); {
	case q.isDrain(taker):
		values, _ = result.Elements()
	case !result.IsNil():
		values = []histories.Value{result}
	}
	return values
}

// addConsumer notes the group of a dequeue or drain that succeeded, and whether it left the queue empty.
func (q *Queues) addConsumer(op *histories.Operation) {
	s := subscription{op.Key, q.h.ConsumerGroupOf(op)}
	if !slices.Contains(q.groups[op.Key], s.group) {
		q.groups[op.Key] = append(q.groups[op.Key], s.group)
	}
	if q.isDrain(op) || q.h.Data.Unpack(op.Result).IsNil() {
		earlier := q.foundEmpty[s]
		endedBefore := sort.Search(len(earlier), func(n int) bool { return earlier[n].Completed > op.Completed })
		q.foundEmpty[s] = append(earlier[:endedBefore], op)
	}
}

// addTaking reports whether a taking is possible. unused counts how often each operation has returned each value,
// less the takings so far.
func (q *Queues) addTaking(t Taking, unused map[queueDelivery]int) bool {
	if min(t.Enqueue, t.Taker) < 0 || int(max(t.Enqueue, t.Taker)) >= len(q.h.Operations) {
		return false
	}
	enqueue := &q.h.Operations[t.Enqueue]
	taker := &q.h.Operations[t.Taker]
	isPair := enqueue.F == histories.Enqueue && q.takes(taker) && taker.Key == enqueue.Key
	if !isPair || taker.Precedes(enqueue) {
		return false
	}
	q.takerOf[enqueueForGroup{t.Enqueue, q.h.ConsumerGroupOf(taker)}] = taker
	if taker.Outcome == histories.Unknown {
		unused[queueDelivery{taker: t.Taker}]--
		return q.isDrain(taker) || unused[queueDelivery{taker: t.Taker}] == -1
	}
	unused[queueDelivery{t.Taker, enqueue.Argument}]--
	return unused[queueDelivery{t.Taker, enqueue.Argument}] >= 0
}

// NoneLost confirms that each acknowledged message was delivered, or may still be in its queue, or may have gone to an
// operation of unknown outcome before the queue was found empty.
func (q *Queues) NoneLost() error {
	for message := range q.acknowledgedEnqueues {
		enqueue := &q.h.Operations[message.enqueue]
		empty := q.foundEmpty[subscription{enqueue.Key, message.group}]
		next := sort.Search(len(empty), func(n int) bool { return enqueue.Precedes(empty[n]) })
		if next == len(empty) {
			continue
		}
		taker := q.takerOf[message]
		if taker == nil || (taker.Outcome == histories.Unknown && empty[next].Precedes(taker)) {
			return refuseAt(enqueue, ErrMessageLost)
		}
	}
	return nil
}

// AllDelivered confirms that an operation that succeeded has taken each acknowledged message.
func (q *Queues) AllDelivered() error {
	for message := range q.acknowledgedEnqueues {
		if taker := q.takerOf[message]; taker == nil || taker.Outcome != histories.Happened {
			return refuseAt(&q.h.Operations[message.enqueue], ErrMessageUndelivered)
		}
	}
	return nil
}

func (q *Queues) acknowledgedEnqueues(yield func(enqueueForGroup) bool) {
	noGroups := []histories.Value{histories.Nil}
	for i := range q.h.Operations {
		op := &q.h.Operations[i]
		if op.F != histories.Enqueue || op.Outcome != histories.Happened {
			continue
		}
		groups := q.groups[op.Key]
		if groups == nil {
			groups = noGroups
		}
		for _, group := range groups {
			if !yield(enqueueForGroup{int32(i), group}) {
				return
			}
		}
	}
}
