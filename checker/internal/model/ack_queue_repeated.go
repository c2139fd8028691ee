package model

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A message that was enqueued once and delivered several times may be acknowledged once for each
// delivery. The first ack to complete stands for all. That is sound, because the others can take
// effect when they complete, and then change nothing.
//
//	enqueue m  |--|
//	dequeue m        |--|
//	dequeue m              |--|
//	ack m                        |--|
//	ack m                              |--|  taken out of the history
//
// With only one delivery, the second ack would stay, and be a violation.
//
// A dequeue of unknown outcome may have been one of the deliveries, if it began before that ack
// completed. It then explains nothing else, so it is taken out of the history too. The last one to
// begin is chosen, since an earlier one can do all that it can. The model itself uses such a
// dequeue if no delivery is known, or if the queue was found empty before the first known one. That
// delivery counts as well, but only if every order needs it. To prove a violation, it counts if
// some order may need it.

// messageHistory is what a history says about one message.
type messageHistory struct {
	key                int32
	copies, deliveries int
	// It waited at least between these positions, unless a dequeue of unknown outcome took it.
	from, to int32
	// It can have waited only between these.
	earliest, latest int32
	acks             []int32
}

// RepeatedAcks returns the acks that change nothing, and the dequeues of unknown outcome that they
// use up.
func RepeatedAcks(h *histories.History, s *Spec, lenient bool) (repeated []int32) {
	type name struct {
		key   int32
		value histories.Datum
	}
	numbers := map[name]int{}
	var messages []messageHistory
	about := func(key int32, value histories.Datum) *messageHistory {
		n, ok := numbers[name{key, value}]
		if !ok {
			n = len(messages)
			numbers[name{key, value}] = n
			messages = append(messages, messageHistory{key: key, from: -1, to: histories.Open, earliest: -1, latest: histories.Open})
		}
		return &messages[n]
	}
	for key := range int32(len(h.Keys)) {
		h.Data.Unpack(s.Start(key)).EachElement(func(v histories.Value) { about(key, h.Data.Pack(v)).copies++ })
	}
	unknown := make([][]int32, len(h.Keys))
	empty := make([][]*histories.Operation, len(h.Keys))
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case op.F == histories.Enqueue && op.Outcome != histories.Failed:
			m := about(op.Key, op.Argument)
			m.copies++
			m.from = op.Completed
			m.earliest = op.Invoked
		case op.F == histories.Dequeue && op.Outcome == histories.Unknown:
			unknown[op.Key] = append(unknown[op.Key], int32(i))
		case op.Outcome != histories.Happened:
		case op.F == histories.Dequeue && op.Result == NilDatum:
			empty[op.Key] = append(empty[op.Key], op)
		case op.F == histories.Dequeue:
			m := about(op.Key, op.Result)
			m.deliveries++
			m.to = min(m.to, op.Invoked)
			m.latest = min(m.latest, op.Completed)
		default:
			m := about(op.Key, op.Argument)
			m.acks = append(m.acks, int32(i))
		}
	}
	byEnd := func(a, b int32) int { return cmp.Compare(h.Operations[a].Completed, h.Operations[b].Completed) }
	messages = slices.DeleteFunc(messages, func(m messageHistory) bool { return m.copies != 1 || len(m.acks) < 2 })
	for _, m := range messages {
		slices.SortFunc(m.acks, byEnd)
	}
	slices.SortFunc(messages, func(a, b messageHistory) int { return byEnd(a.acks[0], b.acks[0]) })
	begun := make([][]int32, len(h.Keys)) // the dequeues of unknown outcome that are still unused
	for _, m := range messages {
		key := m.key
		first := &h.Operations[m.acks[0]]
		for ; len(unknown[key]) > 0 && !first.Precedes(&h.Operations[unknown[key][0]]); unknown[key] = unknown[key][1:] {
			begun[key] = append(begun[key], unknown[key][0])
		}
		if len(begun[key]) > 0 {
			// A dequeue of unknown outcome must have taken the message if no other did, or if it was gone meanwhile.
			wasTaken := m.deliveries == 0 || m.missedBy(empty[key])
			if wasTaken || (lenient && m.mayBeMissedBy(empty[key])) {
				m.deliveries++
			}
		}
		if left := len(begun[key]) - max(len(m.acks)-m.deliveries, 0); left >= 0 {
			repeated = append(append(repeated, m.acks[1:]...), begun[key][left:]...)
			begun[key] = begun[key][:left]
		}
	}
	return repeated
}

// mayBeMissedBy reports whether one of the dequeues that found nothing may lie within the wait.
func (m *messageHistory) mayBeMissedBy(empty []*histories.Operation) bool {
	n := sort.Search(len(empty), func(n int) bool { return empty[n].Invoked > m.latest })
	for _, op := range slices.Backward(empty[:n]) {
		if op.Completed > m.earliest {
			return true
		}
	}
	return false
}

// missedBy reports whether one of the dequeues that found nothing lies within the wait.
func (m *messageHistory) missedBy(empty []*histories.Operation) bool {
	n := sort.Search(len(empty), func(n int) bool { return empty[n].Invoked > m.from })
	for ; n < len(empty) && empty[n].Invoked < m.to; n++ {
		if empty[n].Completed < m.to {
			return true
		}
	}
	return false
}
