package logs

import (
	"github.com/stalemate-io/stalemate/checker/cycle"
	"github.com/stalemate-io/stalemate/histories"
)

// findCycle looks for transactions that polled messages from each other in a cycle, so
// that none of them can have been committed first. It goes from each to those whose
// messages it polled.
func (h *history) findCycle() {
	if !h.mixed {
		return // every operation on a cycle both sent and polled
	}
	type visit struct {
		op       int32
		next, to uint32 // the steps that are left
	}
	const entered, left = 1, 2
	state := make([]uint8, len(h.Operations))
	var path []visit
	enter := func(i int32) {
		state[i] = entered
		from, to := h.steps(i)
		path = append(path, visit{i, from, to})
	}
	for i := range h.Operations {
		if state[i] == 0 && h.committed[i] {
			enter(int32(i))
		}
		for len(path) > 0 {
			v := &path[len(path)-1]
			if v.next == v.to {
				state[v.op] = left
				path = path[:len(path)-1]
				continue
			}
			v.next++
			switch sender := h.sender(v.op, v.next-1); {
			case sender == nobody || state[sender] == left:
			case state[sender] == 0:
				enter(sender)
			default:
				h.tellCycle(sender)
				return
			}
		}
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

// tellCycle reports a shortest cycle through a transaction: each polled the message
// listed before it, which the next one sent.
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
	h.add(ReadCycle, polls...)
}
