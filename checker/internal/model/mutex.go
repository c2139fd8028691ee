package model

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Mutex is held or free: acquire, release. Who holds it is not part of the model, as in Knossos.
var Mutex = &Model{
	Name:    "mutex",
	actions: &actionTable{histories.Acquire: actAcquire, histories.Release: actRelease},
	machine: func(h *histories.History, initial histories.Datum, calls []Call) (Machine, error) {
		return newMutexMachine(h, initial, calls)
	},
	object: func(h *histories.History, initial histories.Datum) (object, error) {
		return &plainMutex{held: h.Data.Unpack(initial) == histories.Bool(true)}, nil
	},
	Evidence: func(*histories.History, *histories.Operation, bool) Evidence { return HalfEvidence },
	Lacking:  "no two operations on one lock succeeded",
	describe: func(held histories.Value) string {
		if held == histories.Bool(true) {
			return "held"
		}
		return "free"
	},
	rule: withoutContext(ruleMutex),
	part: func(h *histories.History, p Part, calls []Call) Machine {
		m, _ := newMutexMachine(h, h.Data.Pack(p.Initial), calls)
		return m
	},
}

// newMutexMachine returns a register that is true while the lock is held, and turns the calls
// into compare-and-sets.
func newMutexMachine(h *histories.History, initial histories.Datum, calls []Call) (RegisterMachine, error) {
	free, held := uint64(h.Data.Pack(histories.Bool(false))), uint64(h.Data.Pack(histories.Bool(true)))
	for i := range calls {
		c := &calls[i]
		c.Arg, c.Res = free, held
		if c.Action == actRelease {
			c.Arg, c.Res = held, free
		}
		c.Action = ActCAS
	}
	switch v := h.Data.Unpack(initial); v {
	case histories.Nil, histories.Bool(false):
		return RegisterMachine{free}, nil
	case histories.Bool(true):
		return RegisterMachine{held}, nil
	default:
		return RegisterMachine{}, fmt.Errorf("initial value of a mutex: expected true where it is held, or false, found %v", v)
	}
}
