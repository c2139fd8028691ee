package logs

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// client is the position of a client in the logs.
type client struct {
	polls, sends map[int32]*position // by log
	// subscribed is set while the system chooses which logs the client reads. Others may
	// have read them in the meantime, so it need not continue where it was.
	subscribed bool
	// rewound holds the logs that the client reads from their beginnings.
	rewound map[int32]bool
}

// position is the last message of a log that a client polled or sent.
type position struct {
	before Message // by a completed operation that took effect; its Op is nobody if there is none
	now    Message // by the current operation
}

// step moves to a message. It returns the one before it, and whether that was in the same
// operation.
func (p *position) step(at Message, committed []bool) (before Message, inside bool) {
	if p.now.Op == at.Op {
		before, inside = p.now, true
	} else {
		if p.now.Op != nobody && committed[p.now.Op] {
			p.before = p.now
		}
		before = p.before
	}
	p.now = at
	return before, inside
}

// followClients checks the sequence of messages that each client polled and sent.
func (h *history) followClients() {
	clients := make(map[int32]*client)
	deliveries := groupDeliveries{}
	numbers := make(map[histories.Datum]int32, len(h.logs))
	for key, x := range h.Data.StepKeys() {
		numbers[x] = int32(key)
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		c := clients[op.Process]
		if c == nil {
			c = &client{polls: make(map[int32]*position), sends: make(map[int32]*position)}
			clients[op.Process] = c
		}
		if f := h.Functions[op.F]; f == "assign" || f == "subscribe" {
			if op.Outcome != histories.Failed {
				c.subscribed = f == "subscribe"
				c.keep(h.History, op, numbers)
			}
			continue
		}
		from, to := h.steps(int32(i))
		moved := to
		for moved > from && h.Data.Step(moved-1).Kind == histories.StepMoved {
			moved--
		}
		var lost map[int32]bool // which logs the client may have lost for a while
		for s := moved; s < to; s++ {
			if lost == nil {
				lost = make(map[int32]bool)
			}
			lost[h.Data.Step(s).Key] = true
		}
		for s := from; s < moved; s++ {
			step := h.Data.Step(s)
			of := c.polls
			if step.Kind == histories.StepSend {
				of = c.sends
			}
			p := of[step.Key]
			if p == nil {
				p = &position{Message{Op: nobody}, Message{Op: nobody}}
				of[step.Key] = p
				if first := (Message{int32(i), s}); step.Kind == histories.StepPoll && c.rewound[step.Key] && !c.subscribed && !lost[step.Key] {
					h.judgeGap(verdicts.KindPollSkip, 0, first, first)
				}
			}
			at := Message{int32(i), s}
			before, inside := p.step(at, h.committed)
			isFollowed := before.Op != nobody && !lost[step.Key] && (inside || !c.subscribed)
			switch {
			case step.Kind == histories.StepSend && before.Op != nobody:
				h.judgeSends(before, at, inside)
			case step.Kind == histories.StepPoll && isFollowed:
				h.judgePolls(before, at, inside)
			}
			// A client that seeks to the beginning has asked for the messages again.
			if step.Kind == histories.StepPoll && h.HasConsumerGroups() && !c.rewound[step.Key] {
				h.judgeDelivery(deliveries, at, p, isFollowed)
			}
		}
	}
}

// keep drops the client's positions in the logs that it does not continue to read.
func (c *client) keep(h *histories.History, op *histories.Operation, numbers map[histories.Datum]int32) {
	each := func(logs histories.Value, visit func(int32)) {
		one := func(key histories.Value) {
			if x, known := h.Data.Find(histories.LogKey(key)); known {
				if n, known := numbers[x]; known {
					visit(n)
				}
			}
		}
		if !logs.EachElement(one) {
			one(logs)
		}
	}
	still, rewound := make(map[int32]*position), make(map[int32]bool)
	if sought := h.Data.Sought(op); sought.IsNil() {
		each(h.Data.Unpack(cmp.Or(op.Argument, op.Result)), func(n int32) { still[n], rewound[n] = c.polls[n], c.rewound[n] })
	} else {
		each(sought, func(n int32) { rewound[n] = true })
	}
	c.polls, c.rewound = still, rewound
}

// judgePolls compares a message that a client polled with the one that it polled before.
func (h *history) judgePolls(before, at Message, inside bool) {
	a, b := h.at(before.Step).place, h.at(at.Step).place
	again, skip := verdicts.KindNonmonotonicPoll, verdicts.KindPollSkip
	if inside {
		again, skip = verdicts.KindIntNonmonotonicPoll, verdicts.KindIntPollSkip
	}
	switch {
	case a == nowhere || b == nowhere:
		if h.at(before.Step).number == h.at(at.Step).number {
			h.add(again, before, at)
		}
	case b <= a:
		h.add(again, before, at)
	default:
		h.judgeGap(skip, a+1, before, at)
	}
}

// judgeGap looks for a message that was due between a place and a message that was polled.
func (h *history) judgeGap(skip verdicts.Kind, from uint32, before, at Message) {
	to := h.at(at.Step).place
	if to == nowhere || to == from {
		return
	}
	l := &h.logs[h.Data.Step(at.Step).Key]
	if due := l.places[to-1].due; due == 0 || from > 0 && due == l.places[from-1].due {
		return
	}
	if h.Counts[skip] >= shown {
		h.add(skip)
		return
	}
	for _, missed := range h.in(l) {
		if h.isDue(missed) && from <= missed.place && missed.place < to {
			h.add(skip, before, at, missed.Message)
			return
		}
	}
}

// judgeSends compares a message that a client sent with the one that it sent before.
func (h *history) judgeSends(before, at Message, inside bool) {
	a, b := h.sentTo(h.at(before.Step)), h.sentTo(h.at(at.Step))
	if !h.committed[at.Op] || a == nowhere || b == nowhere || b > a {
		return
	}
	if inside {
		h.add(verdicts.KindIntNonmonotonicSend, before, at)
	} else {
		h.add(verdicts.KindNonmonotonicSend, before, at)
	}
}

// sentTo returns the place of a message that was sent. If the sender did not learn the
// place, a client that polled the message may have.
func (h *history) sentTo(at *sighting) uint32 {
	if m := &h.messages[at.number]; at.place == nowhere && m.first == m.last {
		return m.first
	}
	return at.place
}
