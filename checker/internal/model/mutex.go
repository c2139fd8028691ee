package model

import (
	"fmt"

	"github.com/stalemate-io/stalemate/histories"
)

// newMutexMachine returns a register that is true while the lock is held, and turns the calls
// into compare-and-sets.
func newMutexMachine(h *histories.History, initial histories.Datum, calls []Call) (RegisterMachine, error) {
	free, held := uint64(h.Data.Pack(histories.Bool(false))), uint64(h.Data.Pack(histories.Bool(true)))
	for i := range calls {
		c := &calls[i]
		if c.Arg, c.Res = free, held; c.Action == actRelease {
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
