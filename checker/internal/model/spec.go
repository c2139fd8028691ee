package model

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// NilReads defines the meaning of an ok read that returned nil.
type NilReads uint8

const (
	// NilUnconstrained: the client learned nothing, as in Knossos. Such a
	// read constrains no order and is left out.
	NilUnconstrained NilReads = iota
	// NilAbsent: there was no value, as for a znode that does not exist.
	NilAbsent
)

// Spec is the specification that the operations of a history are checked against.
type Spec struct {
	Model *Model
	// Initial holds the value of each key before its first operation, by index into
	// History.Keys; other keys start with fallback. Nil means: absent for registers, free
	// for a mutex, 0 for a counter, empty for a set, a queue or a stack. True starts a
	// mutex as held.
	Initial  map[int32]histories.Datum
	Fallback histories.Datum
	// InitialOfSteps has the initial values of the keys of transactions, by index into Data.StepKeys.
	InitialOfSteps map[int32]histories.Datum
	NilReads       NilReads
}

// Actions returns what each function of a history does.
func (s *Spec) Actions(h *histories.History) *actionTable { return s.Model.Actions(h) }

// Start returns the initial value of a key.
func (s *Spec) Start(key int32) histories.Datum {
	if d, ok := s.Initial[key]; ok {
		return d
	}
	return s.Fallback
}

// Refuse returns an error for an operation whose argument has the wrong type. For results, see catalog.RequiredResult.
func (s *Spec) Refuse(h *histories.History, i int32, act Action) error {
	op := &h.Operations[i]
	if s.Model.isWellFormed != nil && s.Model.isWellFormed(h, op) {
		return nil
	}
	if s.Model.Own != nil {
		return s.Model.Own.validateOp(h, op)
	}
	if s.Model.refuse == nil || act == ActRead || act == actDequeue {
		return nil
	}
	if err := s.Model.refuse(h.Data.Unpack(op.Argument)); err != nil {
		return Malformed(h, i, "%w", err)
	}
	return nil
}

// onlyIntegers is Model.refuse for objects that hold integers.
func onlyIntegers(v histories.Value) error {
	if v.Kind() != histories.IntKind {
		return fmt.Errorf("expected an integer, found %.60s", v.EDN())
	}
	return nil
}
