// Package written relates reads to writes by their values alone. Its [Index] says which write a read returned, which
// write it missed, and from when a write was known. A write is known from its acknowledgement or from the first read
// that returns it, whichever is earlier.
//
// The index needs no order of the writes, so it also works where package order finds none: on sets, counters and
// transactions, and on registers with deletes or repeated values. In return it finds only what is plain to see.
package written

import (
	"iter"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// Key is the index of an operation's key, or the complement of the index of a step's key.
type Key int32

// Access is what an operation did to one key.
type Access struct {
	histories.Step
	Key Key
}

// Accesses returns the steps of an operation. An operation without steps counts as a single step.
func Accesses(h *histories.History, op *histories.Operation) iter.Seq[Access] {
	return func(yield func(Access) bool) {
		switch {
		case op.F == histories.Read:
			yield(Access{histories.Step{Kind: histories.StepRead, Value: op.Result}, Key(op.Key)})
			return
		case !op.F.HasSteps():
			yield(Access{histories.Step{Kind: histories.StepWrite, Value: model.Written(op)}, Key(op.Key)})
			return
		}
		from, to, hasResult := h.Data.Steps(op.Result)
		if !hasResult {
			from, to, _ = h.Data.Steps(op.Argument)
		}
		for n := from; n < to; n++ {
			if s := h.Data.Step(n); !yield(Access{s, ^Key(s.Key)}) {
				return
			}
		}
	}
}
