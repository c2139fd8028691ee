// Package written relates reads to writes by their values alone. Its [Index] says which write a read
// returned, which write it missed, and from when a write was known. A write is known from its
// acknowledgement or from the first read that returns it, whichever is earlier:
//
//	write 1
//	write 2    times out
//	read 2     the write of 2 is known from here on
//	read 1     returned the write of 1, and missed the write of 2
//
// The index needs no order of the writes, so it also works where package order finds none: on sets,
// counters and transactions, and on registers with deletes or repeated values. In return it does no
// search, and so may overlook a miss that only a search through the possible orders would find.
//
// A position is the index of an event in the history, as in Operation.Invoked and Operation.Completed.
package written

import (
	"iter"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Key identifies a key. A history has two tables of keys: one for plain operations, and one for the
// steps of transactions. A Key that is not negative is an index into History.Keys. A negative Key is
// the bitwise complement of an index into the keys of steps.
type Key int32

// keyOfStep returns the Key for an index into the keys of steps.
func keyOfStep(index int32) Key { return Key(^index) }

// isOfStep reports whether k is a key in the steps of transactions.
func (k Key) isOfStep() bool { return k < 0 }

// stepIndex is the inverse of keyOfStep.
func (k Key) stepIndex() int32 { return int32(^k) }

// Access is what an operation did to one key. A step is one read or write within a transaction.
type Access struct {
	histories.Step
	Key Key
}

// Accesses yields what an operation did to each key, so that callers can treat plain operations and
// transactions alike. A plain read yields one read, and any other plain operation one write. A
// transaction yields the steps of its result, or of its request if it has no result.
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
		from, to := recorded.StepsOf(h, op)
		for n := from; n < to; n++ {
			if s := h.Data.Step(n); !yield(Access{s, keyOfStep(s.Key)}) {
				return
			}
		}
	}
}
