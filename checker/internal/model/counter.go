package model

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Counter is a sum: add, read.
var Counter = &Model{
	Name:    "counter",
	actions: &actionTable{histories.Read: ActRead, histories.Add: actAdd},
	refuse:  onlyIntegers,
	machine: func(h *histories.History, initial histories.Datum, calls []Call) (Machine, error) {
		return newCounterMachine(h, initial, calls)
	},
	object: func(h *histories.History, initial histories.Datum) (object, error) {
		sum, ok := h.Data.Unpack(initial).AsInt()
		if !ok && initial != NilDatum {
			return nil, fmt.Errorf("initial value of a counter: expected an integer, found %v", h.Data.Unpack(initial))
		}
		return &plainCounter{data: &h.Data, sum: sum}, nil
	},
	pure: true,
	rule: ruleCounter,
	part: func(h *histories.History, p Part, calls []Call) Machine {
		m, _ := newCounterMachine(h, NilDatum, calls)
		sum, _ := p.Initial.AsInt()
		m.initial = uint64(sum)
		return m
	},
}

// counterMachine is a sum. Its state is the sum as a two's complement word.
type counterMachine struct{ initial uint64 }

// newCounterMachine turns the packed integers of the calls into words.
func newCounterMachine(h *histories.History, initial histories.Datum, calls []Call) (counterMachine, error) {
	var m counterMachine
	if initial != NilDatum {
		n, err := unpackInteger(h, initial)
		if err != nil {
			return m, fmt.Errorf("initial value of a counter: %w", err)
		}
		m.initial = n
	}
	for i := range calls {
		c := &calls[i]
		word := &c.Arg
		if c.Action == ActRead {
			word = &c.Res
			if histories.Datum(*word) == NilDatum {
				*word = 0 // an absent counter: nothing was added yet
				continue
			}
		}
		n, err := unpackInteger(h, histories.Datum(*word))
		if err != nil {
			return m, Malformed(h, c.Op, "%w", err)
		}
		*word = n
	}
	return m, m.checkOverflow(h, calls)
}

// checkOverflow returns an error if some of the additions lead beyond 64 bits. The sum would wrap
// around, and might then agree with a wrong read.
func (m counterMachine) checkOverflow(h *histories.History, calls []Call) error {
	minSum, maxSum := int64(m.initial), int64(m.initial)
	for i := range calls {
		n := int64(calls[i].Arg)
		if calls[i].IsRead() {
			continue
		}
		if minSum+min(n, 0) > minSum || maxSum+max(n, 0) < maxSum {
			return Malformed(h, calls[i].Op, "the sum may not fit into 64 bits; add smaller amounts")
		}
		minSum, maxSum = minSum+min(n, 0), maxSum+max(n, 0)
	}
	return nil
}

func (m counterMachine) Start() uint64 { return m.initial }
func (m counterMachine) Bytes() int64  { return 0 }

func (m counterMachine) Describe(state uint64) string { return fmt.Sprint(int64(state)) }

func (m counterMachine) Step(state uint64, c *Call) (uint64, bool) {
	if c.Action == ActRead {
		return state, state == c.Res
	}
	return state + c.Arg, true
}

// unpackInteger unpacks an integer.
func unpackInteger(h *histories.History, d histories.Datum) (uint64, error) {
	v := h.Data.Unpack(d)
	n, ok := v.AsInt()
	if !ok {
		return 0, fmt.Errorf("expected an integer, found %v", v)
	}
	return uint64(n), nil
}
