package model

import (
	"fmt"

	"github.com/stalemate-io/stalemate/histories"
)

// mutexMachine is a lock. Its state is 0 while free, 1 while held.
type mutexMachine struct{ initial uint64 }

func newMutexMachine(h *histories.History, initial histories.Datum) (mutexMachine, error) {
	switch v := h.Data.Unpack(initial); v {
	case histories.Nil, histories.Bool(false):
		return mutexMachine{0}, nil
	case histories.Bool(true):
		return mutexMachine{1}, nil
	default:
		return mutexMachine{}, fmt.Errorf("initial value of a mutex: expected true where it is held, or false, found %v", v)
	}
}

func (m mutexMachine) Start() uint64 { return m.initial }
func (m mutexMachine) Bytes() int64  { return 0 }

func (m mutexMachine) Step(state uint64, c *Call) (uint64, bool) {
	want, next := uint64(0), uint64(1)
	if c.Action == actRelease {
		want, next = 1, 0
	}
	if state == want {
		return next, true
	}
	return state, !c.Known
}
