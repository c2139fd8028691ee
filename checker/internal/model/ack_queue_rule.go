package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for queues with acknowledgements in which no message is enqueued twice.
//
// Each message has to be enqueued, then delivered, then acknowledged. Messages affect each other
// only through dequeues that found nothing: at such a moment none may be waiting. So each is
// enqueued as late and delivered as early as possible, and an empty dequeue needs a moment
// between these waits.
//
//	enqueue m        |--|
//	dequeue nothing        |--|
//	dequeue m                    |--|
//
// Here m waits during the whole empty dequeue, which is a violation. It is none if a dequeue of
// unknown outcome began before the empty one ended. That one may have taken m, and the last line is
// then a second delivery.
//
// Nothing is lost by this. In every order a message waits at least from the first end of its
// enqueue, a delivery or its ack, until its first delivery begins. And the rule's order has it wait
// no longer. A message may be delivered again until its ack, so the ack comes as late as possible.
//
// A dequeue of unknown outcome can end one wait, or explain one ack without a delivery. An empty
// dequeue then takes the moment at which the fewest messages wait. That is not always the best
// choice, so if there are too few such dequeues, only the waits that span a whole empty dequeue
// prove a violation. Each such wait, and each ack without a delivery, needs a dequeue of its own
// that has begun by a certain moment. If the first n of these needs are due before n such dequeues
// have begun, no order meets them all.

// The kinds of violations of such a queue.
const (
	violationUnsent      = "message that had not been enqueued"
	violationAckedTwice  = "message acknowledged more often than it was delivered"
	violationAfterAck    = "message delivered after its ack"
	violationUndelivered = "ack of a message that had not been delivered"
	violationWaiting     = "dequeue found nothing while a message was waiting"
)

// messageCalls holds the calls about one message. Call n begins at moment n.
type messageCalls struct {
	copies         int
	enqueue        int32 // noCall if the message was there from the start
	dequeues, acks []int32
	// It waits after the moment enter, the last one of the call proof, and before leave.
	enter, leave, proof int32
}

// neededDequeue is a message that a dequeue of unknown outcome must have taken by the end of a call.
type neededDequeue struct {
	message *messageCalls
	by      int32 // the call
	moment  int32
}

// ackRule is the working memory of the rule.
type ackRule struct {
	*keyHistory
	moments                invocationPositions
	messages               []*messageCalls
	empty, unknownDequeues []int32 // dequeues that found nothing, and dequeues of unknown outcome
}

// ruleAckQueue decides the calls of one queue in O(n log n) time, or returns why it cannot.
func ruleAckQueue(o *keyHistory) (Ruling, error) {
	q := ackRule{keyHistory: o, moments: momentsOf(o.calls)}
	q.groupByMessage()
	repeated := false
	for _, m := range q.messages {
		if m.copies > 1 {
			repeated = true
		} else if r := q.checkMessage(m); r.Kind != "" {
			return r, nil
		}
	}
	if repeated {
		return Ruling{}, BeyondError("the fast engine needs each message to be enqueued only once")
	}
	slices.SortStableFunc(q.messages, func(a, b *messageCalls) int { return cmp.Compare(a.enter, b.enter) })
	slices.SortStableFunc(q.empty, func(a, b int32) int { return cmp.Compare(q.lastMoment(a), q.lastMoment(b)) })
	at, needs := q.placeEmpty()
	short := q.unmetNeeds(needs)
	if short == nil {
		return Ruling{Order: q.sortByMoments(at)}, nil
	}
	if first := short[0]; len(short) == 1 && q.isEmpty(first.by) {
		// A dequeue found the queue empty. Only an earlier dequeue of unknown outcome could explain that.
		mayBeExplained := len(q.unknownDequeues) > 0 && q.unknownDequeues[0] <= q.lastMoment(first.by)
		if !mayBeExplained {
			return q.violationOf(violationWaiting, q.proveWaiting(first.by)...), nil
		}
	}
	if short = q.unmetNeeds(q.certainNeeds()); short == nil {
		return Ruling{}, BeyondError("the fast engine cannot tell what the dequeues of unknown outcome took")
	}
	var proof []Call
	for n, need := range short {
		proof = append(q.appendWaitProof(proof, need.message), q.calls[need.by])
		if n < len(short)-1 {
			proof = append(proof, q.calls[q.unknownDequeues[n]])
		}
	}
	if q.isEmpty(short[len(short)-1].by) {
		return q.violationOf(violationWaiting, proof...), nil
	}
	return q.violationOf(violationUndelivered, proof...), nil
}

// lastMoment returns the last moment of a call.
func (q *ackRule) lastMoment(i int32) int32 { return q.moments.firstFrom(q.calls[i].Completed) - 1 }

func (q *ackRule) isEmpty(i int32) bool {
	op := &q.h.Operations[q.calls[i].Op]
	return op.F == histories.Dequeue && op.Result == NilDatum
}

// groupByMessage sorts the calls by message. An ack of unknown outcome never helps, and is left out.
func (q *ackRule) groupByMessage() {
	index := map[histories.Value]*messageCalls{}
	about := func(v histories.Value) *messageCalls {
		m := index[v]
		if m == nil {
			m = &messageCalls{enqueue: noCall}
			index[v] = m
			q.messages = append(q.messages, m)
		}
		return m
	}
	q.h.Data.Unpack(q.initial).EachElement(func(v histories.Value) { about(v).copies++ })
	for n, c := range q.calls {
		switch i, op := int32(n), &q.h.Operations[c.Op]; {
		case op.F == histories.Enqueue:
			m := about(q.h.Data.Unpack(op.Argument))
			m.copies++
			m.enqueue = i
		case op.F != histories.Dequeue:
			if c.Known {
				m := about(q.h.Data.Unpack(op.Argument))
				m.acks = append(m.acks, i)
			}
		case !c.Known:
			q.unknownDequeues = append(q.unknownDequeues, i)
		case q.isEmpty(i):
			q.empty = append(q.empty, i)
		default:
			m := about(q.h.Data.Unpack(op.Result))
			m.dequeues = append(m.dequeues, i)
		}
	}
}

// checkMessage checks the calls about one message against each other, and finds when it waits.
func (q *ackRule) checkMessage(m *messageCalls) Ruling {
	end := int32(len(q.calls))
	m.enter = end
	m.leave = end
	m.proof = noCall
	if m.enqueue != noCall && q.calls[m.enqueue].Known {
		m.enter = q.lastMoment(m.enqueue)
		m.proof = m.enqueue
	}
	for _, i := range slices.Concat(m.dequeues, m.acks) {
		if m.copies == 0 {
			return q.violationOf(violationUnsent, q.calls[i])
		}
		if last := q.lastMoment(i); last < m.enqueue {
			return q.violationOf(violationUnsent, q.calls[i], q.calls[m.enqueue])
		} else if last < m.enter {
			m.enter = last
			m.proof = i
		}
	}
	if m.enqueue == noCall {
		m.enter = -1
		m.proof = noCall
	}
	if len(m.dequeues) > 0 {
		m.leave = m.dequeues[0]
	}
	if len(m.acks) > 1 {
		proof := q.appendWaitProof(nil, m)
		for _, i := range slices.Concat(m.dequeues, m.acks) {
			proof = append(proof, q.calls[i])
		}
		return q.violationOf(violationAckedTwice, proof...)
	}
	if n := len(m.dequeues); n > 0 && len(m.acks) > 0 && m.dequeues[n-1] > q.lastMoment(m.acks[0]) {
		return q.violationOf(violationAfterAck, append(q.appendWaitProof(nil, m), q.calls[m.acks[0]], q.calls[m.dequeues[n-1]])...)
	}
	return Ruling{}
}

// appendWaitProof appends the calls that show when a message waited.
func (q *ackRule) appendWaitProof(proof []Call, m *messageCalls) []Call {
	for _, i := range []int32{m.enqueue, m.proof, m.leave} {
		if i != noCall && int(i) < len(q.calls) {
			proof = append(proof, q.calls[i])
		}
	}
	return proof
}

// placeEmpty chooses a moment for each empty dequeue, and returns what that needs.
func (q *ackRule) placeEmpty() (at []int32, needs []neededDequeue) {
	waiting := newCounts(len(q.calls))
	for _, m := range q.messages {
		if m.enter < m.leave {
			waiting.addToRange(m.enter+1, m.leave, 1)
		}
	}
	moment := noPlace
	next := 0
	for _, e := range q.empty {
		for maxWaiting := int32(0); moment < e; maxWaiting++ {
			moment = waiting.lastAtMost(e, q.lastMoment(e)+1, maxWaiting)
		}
		at = append(at, moment)
		for ; next < len(q.messages) && q.messages[next].enter < moment; next++ {
			if m := q.messages[next]; moment < m.leave {
				waiting.addToRange(m.enter+1, m.leave, -1)
				needs = append(needs, q.withAckNeed(neededDequeue{m, e, moment}))
			}
		}
	}
	for _, m := range q.messages[next:] {
		if n := q.withAckNeed(neededDequeue{m, noCall, histories.Open}); n.by != noCall {
			needs = append(needs, n)
		}
	}
	return at, needs
}

// certainNeeds returns what every order needs.
func (q *ackRule) certainNeeds() (needs []neededDequeue) {
	next := 0 // the first empty dequeue to end, among the dequeues that begin after a message entered
	for _, m := range q.messages {
		for next < len(q.empty) && q.empty[next] <= m.enter {
			next++
		}
		n := neededDequeue{m, noCall, histories.Open}
		if next < len(q.empty) && q.lastMoment(q.empty[next]) < m.leave {
			n.by, n.moment = q.empty[next], q.lastMoment(q.empty[next])
		}
		if n = q.withAckNeed(n); n.by != noCall {
			needs = append(needs, n)
		}
	}
	return needs
}

// withAckNeed returns n, unless its message was acknowledged earlier without a known delivery. The
// message must then have been taken by the end of that ack, and withAckNeed returns that need.
func (q *ackRule) withAckNeed(n neededDequeue) neededDequeue {
	if m := n.message; len(m.dequeues) == 0 && len(m.acks) > 0 && q.lastMoment(m.acks[0]) < n.moment {
		return neededDequeue{m, m.acks[0], q.lastMoment(m.acks[0])}
	}
	return n
}

// unmetNeeds returns the needs up to the first for which no dequeue of unknown outcome is left. It
// returns nil if all can be met.
func (q *ackRule) unmetNeeds(needs []neededDequeue) []neededDequeue {
	slices.SortStableFunc(needs, func(a, b neededDequeue) int { return cmp.Compare(a.moment, b.moment) })
	for n := range needs {
		if n == len(q.unknownDequeues) || q.unknownDequeues[n] > needs[n].moment {
			return needs[:n+1]
		}
	}
	return nil
}

// proveWaiting returns an empty dequeue and the fewest messages whose waits span it.
func (q *ackRule) proveWaiting(e int32) (proof []Call) {
	longest := q.messages[0]
	next := 0
	for moment := e; moment <= q.lastMoment(e); moment = longest.leave {
		for ; next < len(q.messages) && q.messages[next].enter < moment; next++ {
			if q.messages[next].leave > longest.leave {
				longest = q.messages[next]
			}
		}
		proof = q.appendWaitProof(proof, longest)
	}
	return append(proof, q.calls[e])
}

// sortByMoments sorts the calls by their moments, given the moments of the empty dequeues.
func (q *ackRule) sortByMoments(at []int32) []int32 {
	const taker, delivered, empty, enqueued, deliveredAtOnce, acked = 0, 1, 2, 3, 4, 5 // within a moment
	words := make([]uint64, 0, len(q.calls))
	put := func(i, moment int32, turn uint64) { words = append(words, uint64(moment)<<34|turn<<31|uint64(i)) }
	for _, i := range q.unknownDequeues {
		put(i, i, taker)
	}
	for n, i := range q.empty {
		put(i, at[n], empty)
	}
	for _, m := range q.messages {
		if m.proof != noCall {
			put(m.enqueue, m.enter, enqueued)
		}
		for _, i := range m.dequeues {
			if i > m.enter {
				put(i, i, delivered)
			} else {
				put(i, m.enter, deliveredAtOnce)
			}
		}
		for _, i := range m.acks {
			put(i, q.lastMoment(i), acked)
		}
	}
	slices.Sort(words)
	order := make([]int32, len(words))
	for n, word := range words {
		order[n] = q.calls[word&(1<<31-1)].Op
	}
	return order
}
