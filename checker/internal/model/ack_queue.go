package model

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
)

// AckQueue is a queue that removes a message once it is acknowledged.
var AckQueue = completeDefinition(&ackQueueModel, Model{
	Ignored: RepeatedAcks, rule: uninterruptible(ruleAckQueue),
	object: func(h *histories.History, initial histories.Datum) (object, error) {
		first, _ := h.Data.Unpack(initial).Elements()
		return newPlainAckQueue(&h.Data, first), nil
	},
})

var ackQueueModel = Definition[ackQueue]{
	Name:    "ack-queue",
	Updates: functions.Names(functions.Enqueue, functions.Dequeue, functions.Ack),
	Start: func(v histories.Value) (q ackQueue, err error) {
		if !v.IsNil() && !v.EachElement(func(message histories.Value) { q, _ = q.adjustCounts(message, 1, 0) }) {
			err = fmt.Errorf("expected a list of messages, found %v", v)
		}
		return q, err
	},
	Step: func(q ackQueue, op Op) (ackQueue, bool) {
		switch {
		case op.F == "enqueue":
			return q.adjustCounts(op.Input, 1, 0)
		case op.F == "ack":
			if next, ok := q.adjustCounts(op.Input, 0, -1); ok || q.lost == 0 {
				return next, ok
			}
			q.lost--
			return q.adjustCounts(op.Input, -1, 0) // a client received it whose answer is unknown
		case !op.Known:
			q.lost++
			return q, true
		case op.Output.IsNil():
			return q.markAllDelivered(), q.fresh <= q.lost
		}
		if next, ok := q.adjustCounts(op.Output, -1, 1); ok {
			return next, true
		}
		_, again := q.adjustCounts(op.Output, 0, -1)
		return q, again
	},
}

// ackQueue counts the messages not delivered yet, and for each value both these and the
// ones delivered but not acknowledged. Of the undelivered ones, up to lost may have been
// delivered to clients that never received them.
type ackQueue struct {
	messages    histories.Value // a map of lists of two numbers
	fresh, lost int64
}

// markAllDelivered counts all messages as delivered, to clients that never received them.
func (q ackQueue) markAllDelivered() ackQueue {
	if q.fresh == 0 {
		return q
	}
	pairs, _ := q.messages.Pairs()
	for i := range pairs {
		first, second, _ := pairs[i].Value.AsPair()
		a, _ := first.AsInt()
		b, _ := second.AsInt()
		pairs[i].Value = histories.List(histories.Int(0), histories.Int(a+b))
	}
	return ackQueue{histories.Map(pairs...), 0, q.lost - q.fresh}
}

// adjustCounts adds to the numbers of a value, unless one would fall below 0.
func (q ackQueue) adjustCounts(message histories.Value, fresh, delivered int64) (ackQueue, bool) {
	pairs, _ := q.messages.Pairs()
	at := slices.IndexFunc(pairs, func(p histories.Pair) bool { return p.Key == message })
	if at < 0 {
		at = len(pairs)
		pairs = append(pairs, histories.Pair{Key: message, Value: histories.List(histories.Int(0), histories.Int(0))})
	}
	first, second, _ := pairs[at].Value.AsPair()
	a, _ := first.AsInt()
	b, _ := second.AsInt()
	if a, b = a+fresh, b+delivered; a < 0 || b < 0 {
		return q, false
	}
	pairs[at].Value = histories.List(histories.Int(a), histories.Int(b))
	if a+b == 0 {
		pairs = slices.Delete(pairs, at, at+1)
	}
	q.messages = histories.Map(pairs...)
	q.fresh += fresh
	return q, true
}
