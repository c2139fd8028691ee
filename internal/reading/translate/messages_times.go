package translate

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/radix"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A line with one time says only that its send had ended by then. A producer logs a message after the acknowledgement,
// so a consumer may log it sooner, and another producer may log a later one sooner:
//
//	p2 logs offset 2; p1 logs offset 1
//
// This file moves such a send back to the earliest line that shows its message stored. The producer's own lines show
// nothing, so that it still fails if it logs offset 2 and then offset 1.

// backdate moves a send back to some time, unless its line says when it began.
func (l *messageLog) backdate(m *message, time int64) {
	hasOneTime := !l.HasSpans() || (l.HasCalls && m.Call == m.Return)
	if m.isSend() && time < m.at.Call && hasOneTime {
		m.at = plan.Span{Call: time, Return: time, Ended: m.at.Ended}
	}
}

// backdateToDeliveries moves each send back to the first delivery of its message, which also shows the offset of a send
// that lacks it. Messages are in the order of time.
func (l *messageLog) backdateToDeliveries(messages []message) {
	deliveries := newMessageMap[*message](l)
	for i, m := range slices.Backward(messages) {
		if m.isDelivery() {
			*deliveries.at(m.id()) = &messages[i]
		}
	}
	for i, m := range messages {
		first := *deliveries.at(m.id())
		if first == nil || m.isDelivery() {
			continue
		}
		l.backdate(&messages[i], first.time())
		if !m.hasOffset() && m.Outcome != vocab.Refused {
			messages[i].offset = first.offset
		}
	}
}

// earliestLines has the earliest time among some lines, its party, and the earliest time of all other parties.
type earliestLines struct {
	party          *party
	time, ofOthers int64
}

func (e *earliestLines) add(m message) {
	switch {
	case !m.Succeeded():
	case m.party == e.party:
		e.time = min(e.time, m.time())
	case m.time() < e.time:
		*e = earliestLines{party: m.party, time: m.time(), ofOthers: e.time}
	default:
		e.ofOthers = min(e.ofOthers, m.time())
	}
}

func (e *earliestLines) apartFrom(p *party) int64 {
	if p == e.party {
		return e.ofOthers
	}
	return e.time
}

// backdateToLaterOffsets moves each send back to the first line of another client with the same or a higher offset.
func (l *messageLog) backdateToLaterOffsets(messages []message) {
	order := make([]*message, 0, len(messages))
	for i := range messages {
		if messages[i].hasOffset() {
			order = append(order, &messages[i])
		}
	}
	order = radix.Sorted(order, func(m *message) int64 { return m.offset })
	earliest := slices.Repeat([]earliestLines{{time: math.MaxInt64, ofOthers: math.MaxInt64}}, len(l.logs.Values))
	// From the highest offset down, all lines with an offset are added before any of them is moved.
	for end := len(order); end > 0; {
		start := end
		for offset := order[end-1].offset; start > 0 && order[start-1].offset == offset; start-- {
			earliest[order[start-1].log].add(*order[start-1])
		}
		for _, m := range order[start:end] {
			l.backdate(m, earliest[m.log].apartFrom(m.party))
		}
		end = start
	}
}
