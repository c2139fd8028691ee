package logs

import (
	"fmt"
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// history is a history of messages, each of which has a number. Messages of one log with
// the same value count as one.
type history struct {
	*histories.History
	Result
	logs      []log
	messages  []message  // those of each log together
	sightings []sighting // those of each log together, in the order of the history
	byStep    []int32    // the number of each step's sighting
	// committed holds which operations took effect: those that happened, and those of
	// unknown outcome of which a message was polled.
	committed []bool
	// mixed is set if some operation both sent and polled.
	mixed bool
	// failed holds the first attempt to send a message that failed and was sent again.
	failed map[int32]*sighting
}

// log is what is known about one log. Its places are the offsets at which a message was
// seen, in order; see places.
type log struct {
	from, to   int32 // its sightings
	first, end int32 // its messages
	places     []spot
}

// sighting is a step that sent or polled a message. It repeats what the checks need of
// the step and its operation: those of one log are scattered over the history, and
// looking them up again would take most of the time.
type sighting struct {
	Message
	number  int32  // of the message
	place   uint32 // of the message in its log, or nowhere
	when    int32  // the position at which a send was invoked, or a poll completed
	outcome histories.Outcome
	isPoll  bool
	// acknowledged is set if the operation returned the message. For a batch, which is
	// not a transaction, only the messages with a returned offset count.
	acknowledged bool
}

// spot is a place in a log.
type spot struct {
	polled, sent int32  // the first sighting there, or nobody
	due          uint32 // how many places up to this one have a committed message
}

// message is what is known about one message.
type message struct {
	sent        int32  // the sighting, or nobody if no sender is known
	first, last uint32 // the places where it was seen, or nowhere
	polled      bool   // by any operation
	read        int32  // when the first operation that polled it and happened ended, or histories.Open
}

const (
	nobody  int32  = -1
	nowhere uint32 = ^uint32(0)
)

// steps returns the steps of an operation: those of its answer, if it has one.
func (h *history) steps(i int32) (from, to uint32) {
	return recorded.StepsOf(h.History, &h.Operations[i])
}

// at returns the sighting of a step that sent or polled.
func (h *history) at(step uint32) *sighting { return &h.sightings[h.byStep[step]] }

// in yields the sightings of a log with their numbers.
func (h *history) in(l *log) iter.Seq2[int32, *sighting] {
	return func(yield func(int32, *sighting) bool) {
		for i := l.from; i < l.to && yield(i, &h.sightings[i]); i++ {
		}
	}
}

// send returns the step that sent a message, or nil if none is known.
func (h *history) send(number int32) *sighting {
	if i := h.messages[number].sent; i != nobody {
		return &h.sightings[i]
	}
	return nil
}

// join finds out for every message who sent it, who polled it, and its place.
func join(of *histories.History) (*history, error) {
	h := &history{
		History: of, Result: Result{Counts: make(map[verdicts.Kind]int)},
		logs: make([]log, len(of.Data.StepKeys())), byStep: make([]int32, of.Data.StepCount()),
		committed: make([]bool, len(of.Operations)), failed: make(map[int32]*sighting),
	}
	if err := h.group(); err != nil {
		return nil, err
	}
	known := numbers{small: make([]int32, 2*len(h.sightings))}
	for key := range h.logs {
		if err := h.identify(&h.logs[key], &known); err != nil {
			return nil, err
		}
	}
	for n, m := range h.messages {
		if sent := h.send(int32(n)); sent != nil && sent.outcome == histories.Unknown && (m.read != histories.Open || sent.acknowledged) {
			h.committed[sent.Op] = true
		}
	}
	var p places
	for key := range h.logs {
		h.order(&h.logs[key], &p)
	}
	return h, nil
}

// group makes the sightings of all logs.
func (h *history) group() error {
	// A history may be a part of another, and use only some of these steps.
	counts, sends := make([]int32, len(h.logs)), 0
	for s := range uint32(len(h.byStep)) {
		key, changes := h.Data.StepKey(s)
		if counts[key]++; changes {
			sends++
		}
	}
	total := int32(0)
	for key, n := range counts {
		h.logs[key] = log{from: total, to: total}
		total += n
	}
	h.sightings, h.messages = make([]sighting, total), make([]message, 0, sends)
	for i := range h.Operations {
		op := &h.Operations[i]
		h.committed[i] = op.Outcome == histories.Happened
		sent, polled := false, false
		for s, to := h.steps(int32(i)); s < to; s++ {
			step := h.Data.Step(s)
			if step.Kind == histories.StepMoved {
				continue
			}
			if step.Kind != histories.StepSend && step.Kind != histories.StepPoll {
				return fmt.Errorf("event %d: expected only steps that send or poll, found %.200v; check transactions on keys in a history of their own", op.Invoked, h.Data.Unpack(op.Argument))
			}
			l := &h.logs[step.Key]
			h.byStep[s] = l.to
			at := &h.sightings[l.to]
			l.to++
			at.Message, at.when, at.outcome, at.acknowledged = Message{int32(i), s}, op.Invoked, op.Outcome, h.committed[i]
			if step.Kind == histories.StepPoll {
				at.isPoll, at.when = true, op.Completed
			}
			if op.F == histories.Batch && op.Outcome == histories.Unknown {
				_, at.acknowledged = h.Data.StepVersion(s).Get()
			}
			sent, polled = sent || !at.isPoll, polled || at.isPoll
		}
		h.mixed = h.mixed || sent && polled
	}
	return nil
}

// identify numbers the messages of a log.
func (h *history) identify(l *log, known *numbers) error {
	l.first = int32(len(h.messages))
	known.first, known.others, known.values = l.first, make(map[histories.Datum]*int32), known.values[:0]
	// Load the values first: in a short loop their cache misses overlap.
	for _, at := range h.in(l) {
		known.values = append(known.values, h.Data.Step(at.Step).Value)
	}
	for i, at := range h.in(l) {
		number := known.of(known.values[i-l.from])
		if *number == 0 {
			*number = int32(len(h.messages)) + 1
			h.messages = append(h.messages, message{sent: nobody, first: nowhere, last: nowhere, read: histories.Open})
		}
		at.number = *number - 1
		switch m, before := &h.messages[at.number], h.send(at.number); {
		case at.isPoll:
			m.polled = true
			if at.outcome == histories.Happened {
				m.read = min(m.read, at.when)
			}
		case before == nil:
			m.sent = i
		case before.outcome == histories.Failed:
			if h.failed[at.number] == nil {
				h.failed[at.number] = before
			}
			m.sent = i
		case at.outcome != histories.Failed:
			step := h.Data.Step(at.Step)
			return fmt.Errorf("event %d: expected every message to be sent to a log once, found %v sent to %v again; event %d sent it before",
				at.when, h.Data.Unpack(step.Value), h.Data.Unpack(h.Data.StepKeys()[step.Key]), before.when)
		}
	}
	l.end = int32(len(h.messages))
	return nil
}

// numbers finds the numbers of messages by their values. Nearly all data are small integers or indexes into the
// history's table, and need no hashing.
type numbers struct {
	first  int32             // of the current log
	values []histories.Datum // of its sightings
	small  []int32
	others map[histories.Datum]*int32
}

// of returns a pointer to the number of a value, plus one; it is 0 for a new value.
func (n *numbers) of(value histories.Datum) *int32 {
	if value < histories.Datum(len(n.small)) {
		if n.small[value] <= n.first {
			n.small[value] = 0 // it was for another log
		}
		return &n.small[value]
	}
	if n.others[value] == nil {
		n.others[value] = new(int32)
	}
	return n.others[value]
}

// order sorts the messages of a log by their offsets.
func (h *history) order(l *log, p *places) {
	p.offsets = p.offsets[:0]
	for _, at := range h.in(l) {
		// For a polled message the offset is valid whatever became of the operation: a
		// consumer only receives what is there.
		offset, ok := h.Data.StepVersion(at.Step).Get()
		if !ok || !h.committed[at.Op] && !at.isPoll {
			offset = histories.UnknownVersion
		}
		p.offsets = append(p.offsets, offset)
	}
	l.places = slices.Repeat([]spot{{polled: nobody, sent: nobody}}, p.number())
	for i, at := range h.in(l) {
		if at.place = p.of(p.offsets[i-l.from]); at.place == nowhere {
			continue
		}
		m, there := &h.messages[at.number], &l.places[at.place]
		if m.first == nowhere {
			m.last = at.place
		}
		m.first, m.last = min(m.first, at.place), max(m.last, at.place)
		first := &there.sent
		if at.isPoll {
			first = &there.polled
		}
		if *first == nobody || !h.isSure(&h.sightings[*first]) && h.isSure(at) {
			*first = i
		}
		if h.isDue(at) {
			there.due = 1
		}
	}
	for i := 1; i < len(l.places); i++ {
		l.places[i].due += l.places[i-1].due
	}
}

// isSure reports whether a step proves that a message was there: it was polled or
// acknowledged. A message of a transaction of unknown outcome should be there if another
// one of it was polled.
func (h *history) isSure(at *sighting) bool { return at.acknowledged || h.messages[at.number].polled }

// isDue reports whether a step concerns a message that must be delivered to any client
// that polls from before it. A failed one is skipped.
func (h *history) isDue(at *sighting) bool {
	sent := h.send(at.number)
	return at.place != nowhere && h.isSure(at) && (sent == nil || h.committed[sent.Op])
}
