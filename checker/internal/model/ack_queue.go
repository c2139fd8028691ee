package model

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// AckQueue is a queue that removes a message once it is acknowledged.
var AckQueue = completeDefinition(&ackQueueModel, Model{
	Ignored: RepeatedAcks, rule: withoutContext(ruleAckQueue),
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
	messages    histories.Value // maps each value to its two counts; see countsOf
	fresh, lost int64
}

// countsOf unpacks an entry of ackQueue.messages.
func countsOf(entry histories.Value) (waiting, unacknowledged int64) {
	first, second, _ := entry.AsPair()
	waiting, _ = first.AsInt()
	unacknowledged, _ = second.AsInt()
	return waiting, unacknowledged
}

// markAllDelivered counts all messages as delivered, to clients that never received them.
func (q ackQueue) markAllDelivered() ackQueue {
	if q.fresh == 0 {
		return q
	}
	pairs, _ := q.messages.Pairs()
	for i := range pairs {
		waiting, unacknowledged := countsOf(pairs[i].Value)
		pairs[i].Value = histories.List(histories.Int(0), histories.Int(waiting+unacknowledged))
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
	waiting, unacknowledged := countsOf(pairs[at].Value)
	waiting += fresh
	unacknowledged += delivered
	if waiting < 0 || unacknowledged < 0 {
		return q, false
	}
	pairs[at].Value = histories.List(histories.Int(waiting), histories.Int(unacknowledged))
	if waiting+unacknowledged == 0 {
		pairs = slices.Delete(pairs, at, at+1)
	}
	q.messages = histories.Map(pairs...)
	q.fresh += fresh
	return q, true
}
