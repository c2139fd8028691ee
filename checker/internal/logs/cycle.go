package logs

import (
	"github.com/stalemate-io/stalemate/internal/algorithms/cycle"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// findCycle looks for transactions that polled messages from each other in a cycle, so
// that none of them can have been committed first. It goes from each to those whose
// messages it polled.
func (h *history) findCycle() {
	if !h.mixed {
		return // every operation on a cycle both sent and polled
	}
	c := cycle.FindComponents(len(h.Operations), nil, func(i int32, at uint32) (int32, uint32) {
		for from, to := h.steps(i); from+at < to && h.committed[i]; at++ {
			if sender := h.sender(i, from+at); sender != nobody {
				return sender, at + 1
			}
		}
		return cycle.End, at
	})
	if len(c.Cycles) > 0 {
		h.tellCycle(c.Cycles[0][0])
	}
}

// sender returns the other transaction whose message a step polled, or nobody.
func (h *history) sender(reader int32, step uint32) int32 {
	if h.Data.Step(step).Kind != histories.StepPoll {
		return nobody
	}
	if sent := h.send(h.at(step).number); sent != nil && sent.Op != reader && h.committed[sent.Op] {
		return sent.Op
	}
	return nobody
}

// tellCycle reports a shortest cycle through a transaction: each polled a message that the next
// one sent.
func (h *history) tellCycle(through int32) {
	polls := cycle.Shortest(len(h.Operations), []int32{through}, func(i int32) (polls []Message) {
		from, to := h.steps(i)
		for s := from; s < to; s++ {
			if h.sender(i, s) != nobody {
				polls = append(polls, Message{i, s})
			}
		}
		return polls
	}, func(m Message) int32 { return h.sender(m.Op, m.Step) })
	h.add(verdicts.KindPollCycle, polls...)
}
