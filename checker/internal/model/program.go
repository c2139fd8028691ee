package model

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Action is what a call does to the object.
type Action uint16

const (
	NoAction Action = iota
	ActRead
	ActWrite
	ActCAS
	actAcquire
	actRelease
	actAdd
	actEnqueue
	actDequeue
	actOwn // followed by the functions of a user-defined model, by number
)

// Call is an operation prepared for a model: failed operations and operations that constrain
// nothing are removed, and values are words that the model compares but never unpacks.
type Call struct {
	Invoked, Completed int32 // completed is histories.Open if not known
	Op                 int32 // index into History.Operations
	Action             Action
	Known              bool // it happened; otherwise it may have happened, or may still
	Arg, Res           uint64
	Version            int64
}

// Machine runs a model on the calls of one key. States are words, equal iff the states
// that they represent are; a machine with larger states keeps them in a table and returns
// their numbers. A machine is not safe for concurrent use, since its tables grow.
type Machine interface {
	// Start returns the state before the first call.
	Start() uint64
	// Step returns the state after a call, and whether the call could return what it did.
	// A call that is not known to have happened is accepted in every state, and if it
	// could do nothing there it changes nothing. So it may always be put last: "took
	// effect after everything that was observed" and "never took effect" are then the
	// same, and neither engine needs to leave calls out.
	Step(state uint64, c *Call) (uint64, bool)
	// Bytes returns roughly how much memory the machine's tables use.
	Bytes() int64
}

// Program is everything that a search needs to know about one key.
type Program struct {
	Calls   []Call // in order of invocation
	Machine Machine
	// Pure marks models whose updates all commute and never fail: counters and sets.
	Pure bool
	// Resets, if not nil, reports whether a call leaves a state that does not depend on the one
	// before. Registers do not need it.
	Resets func(*Call) bool
}

// IsRead reports whether a call changes no value; it may return the version of the one
// that it saw.
func (c *Call) IsRead() bool { return c.Action == ActRead }

// UnsupportedError reports an operation that the model does not have.
type UnsupportedError struct {
	Model    *Model
	Function string
}

func (e *UnsupportedError) Error() string {
	return fmt.Sprintf("model %s has no operation %q; choose the model that the history was recorded with", e.Model, e.Function)
}

// Malformed returns an error about an operation that no history of the model can contain.
func Malformed(h *histories.History, i int32, format string, a ...any) error {
	op := &h.Operations[i]
	return fmt.Errorf("%s at event %d: "+format, append([]any{FunctionName(h, op.F), op.Invoked}, a...)...)
}

// actionTable maps each function of a history to its action; unsupported functions have
// NoAction. It is used for every operation, for which a map would be slow.
type actionTable [1 << 8]Action

// Compile prepares the operations of one key for the spec's model.
func Compile(h *histories.History, ops []int32, spec *Spec, key int32) (Program, error) {
	calls, err := CompileCalls(h, ops, spec)
	if err != nil {
		return Program{}, err
	}
	return NewProgram(h, calls, spec, key)
}

// CompileCalls lists the calls of one key, whose values are still data of the history. It
// rejects what would make an engine judge something other than the history: operations
// the model does not have, completions before their invocation and operations out of
// order. NewProgram rejects values of the wrong type.
func CompileCalls(h *histories.History, ops []int32, spec *Spec) ([]Call, error) {
	acts := spec.Actions(h)
	calls := make([]Call, 0, len(ops))
	last := int32(-1)
	for _, i := range ops {
		op := &h.Operations[i]
		if op.Invoked <= last {
			return nil, Malformed(h, i, "is not in order of invocation")
		}
		last = op.Invoked
		if op.Outcome == histories.Failed {
			continue
		}
		act := acts[op.F]
		if act == NoAction {
			return nil, &UnsupportedError{spec.Model, FunctionName(h, op.F)}
		}
		if SkipsRead(spec, op, act) {
			continue
		}
		c := NewCall(op, i, act)
		if c.Completed <= c.Invoked {
			return nil, Malformed(h, i, "completes before it is invoked")
		}
		calls = append(calls, c)
	}
	return calls, nil
}

// NewCall returns the call for an operation that did not fail.
func NewCall(op *histories.Operation, i int32, act Action) Call {
	c := Call{
		Invoked: op.Invoked, Completed: op.Completed, Op: i,
		Action: act, Known: true,
		Arg: uint64(op.Argument), Res: uint64(op.Result), Version: op.Version,
	}
	if op.Outcome != histories.Happened {
		c.Forget()
	}
	return c
}

// Forget changes the outcome of a call to unknown.
func (c *Call) Forget() {
	c.Known = false
	c.Completed = histories.Open
	c.Version = histories.UnknownVersion
	if c.Action == actDequeue {
		c.Res = 0 // it takes whatever it finds
	}
}

// SkipsRead reports whether an operation is a read that constrains nothing: its outcome
// is unknown, or it returned a nil that means nothing.
func SkipsRead(spec *Spec, op *histories.Operation, act Action) bool {
	if act != ActRead {
		return false
	}
	if op.Outcome != histories.Happened {
		return true
	}
	return op.Result == NilDatum && spec.NilReads == NilUnconstrained
}

// NoOp stands where there is no operation.
const NoOp int32 = -1

// NilDatum is histories.Nil packed, in every history.
const NilDatum histories.Datum = 0

func FunctionName(h *histories.History, f histories.Func) string {
	if int(f) < len(h.Functions) {
		return h.Functions[f]
	}
	return fmt.Sprintf("function %d", f)
}

// NewProgram combines calls with the machine of their model.
func NewProgram(h *histories.History, calls []Call, spec *Spec, key int32) (Program, error) {
	m := spec.Model
	p := Program{Calls: calls, Pure: m.pure}
	if m.resets != nil {
		p.Resets = func(c *Call) bool { return slices.Contains(m.resets, FunctionName(h, h.Operations[c.Op].F)) }
	}
	machine := m.machine
	if machine == nil {
		machine = m.Own.newMachine
	}
	var err error
	p.Machine, err = machine(h, spec.Start(key), calls)
	return p, err
}

// ByCompletion lists the calls that complete, in order of completion.
func ByCompletion(calls []Call) []int32 {
	words := make([]uint64, 0, len(calls))
	for i := range calls {
		if calls[i].Known {
			words = append(words, uint64(calls[i].Completed)<<32|uint64(i))
		}
	}
	words, _ = sortByHigh(words, nil)
	order := make([]int32, len(words))
	for i, w := range words {
		order[i] = int32(uint32(w))
	}
	return order
}

// IsBlind reports whether a call is accepted in every state and leaves a state that does
// not depend on the one before.
func (p *Program) IsBlind(c *Call) bool {
	_, register := p.Machine.(RegisterMachine)
	return register && c.Action == ActWrite
}

// Left returns the value that a call found or left.
func (c *Call) Left() uint64 {
	if c.Action == ActWrite {
		return c.Arg
	}
	return c.Res
}

// Needs returns the value that a call of a register has to find, if there is one.
func (c *Call) Needs() (value uint64, needs bool) {
	switch c.Action {
	case ActRead:
		return c.Res, true
	case ActCAS:
		return c.Arg, true
	}
	return 0, false
}

// Shape is what an open call does.
type Shape struct {
	action   Action
	arg, res uint64
}

// Shape returns what a call does.
func (c *Call) Shape() Shape { return Shape{c.Action, c.Arg, c.Res} }

// ReturnedRead reports whether an operation returned existing data: a read that returned,
// or a transaction that read something.
func ReturnedRead(h *histories.History, op *histories.Operation) bool {
	if op.F == histories.Read || op.Outcome != histories.Happened {
		return op.Outcome == histories.Happened
	}
	from, to, _ := h.Data.Steps(op.Result)
	for s := from; s < to; s++ {
		if _, changes := h.Data.StepKey(s); !changes {
			return true
		}
	}
	return false
}

// WrittenVersion returns the version that a step of a transaction wrote. If no step in the history has
// one, that is the version of the whole transaction.
func WrittenVersion(h *histories.History, op int32, step uint32) histories.Version {
	if version := h.Operations[op].Version; version != histories.UnknownVersion && !h.Data.HasStepVersions() {
		return histories.At(version)
	}
	return h.Data.StepVersion(step)
}
