package model

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Model describes a kind of object. Other code asks it what to do, and never asks which model it is.
// A simple model needs only Name and Own.
type Model struct {
	// Name is the name in verdicts and on the command line.
	Name string

	// Own defines the functions and what they do. A model without it sets the next four fields.
	// A model with it may set machine and object, to be faster.
	Own     Own
	actions *actionTable
	// refuse returns an error if an operation's argument has the wrong type. It may be nil.
	refuse  func(v histories.Value) error
	machine func(h *histories.History, initial histories.Datum, calls []Call) (Machine, error)
	// object is for certificates, and shares no code with machine and rule.
	object func(h *histories.History, initial histories.Datum) (object, error)

	// isWellFormed reports whether Own would accept an operation, if that can be told without unpacking it. It may be nil.
	isWellFormed func(h *histories.History, op *histories.Operation) bool

	// Register is set if a read returns one written value, so that there is an order of writes.
	Register bool
	// CountsVersions is set if each change of such a register raises its version by exactly one.
	CountsVersions bool
	// HiddenReads is set if functions that are listed as updates may only read, and so may be old.
	HiddenReads bool
	// IsUserDefined is set for a model from checker.NewModel, which [NewSearch] decides.
	IsUserDefined bool
	// Erases is the function that leaves nil behind, if there is one.
	Erases string
	// Ignored returns operations that succeeded and changed nothing. It may be nil. A history holds if
	// it does without them. It is violated if it is so without the operations that are returned when
	// lenient is set.
	Ignored func(h *histories.History, s *Spec, lenient bool) []int32
	pure    bool     // see Program.Pure
	resets  []string // the functions for Program.Resets

	// Evidence returns how much an operation that happened reveals. started reports whether its key
	// has an initial value. If Evidence is nil, every operation but a blind change reveals enough.
	Evidence func(h *histories.History, op *histories.Operation, started bool) Evidence
	// Lacking says what a history lacks that has too little evidence to pass.
	Lacking string

	// A model has at most one of these exact rules. Zones is set if [Zones] decides it.
	Zones bool
	rule  func(context.Context, *keyHistory) (Ruling, error)
	// Rewrite turns a key into a register, or decides it.
	Rewrite func(h *histories.History, calls []Call, s *Spec, key int32) (*Rewritten, Ruling, error)
	// Narrow returns the only operations of a key that need a search, or nil if the key is linearizable.
	Narrow func(h *histories.History, ops []int32, initial histories.Datum) []int32
	// part returns the machine for a proof of the rule. A rule whose proofs are all final needs none.
	part func(h *histories.History, p Part, calls []Call) Machine
	// Count looks for numbers of operations on a key that contradict each other. It may be nil. It
	// explains violations, and decides nothing.
	Count func(h *histories.History, ops []int32, s *Spec, key int32) *Count
	// Uncertified is set if the rule gives no order for Certify.
	Uncertified bool
	// describe names the values of a RegisterMachine that stands for something else. It may be nil.
	describe func(histories.Value) string
	// Violation describes every violation that a search finds. It may be empty.
	Violation string

	// ByValue is the same model without its rule for versions, if it has such a rule. WithVersions
	// is the one that has, if this model does not.
	ByValue, WithVersions *Model
}

func (m *Model) String() string { return m.Name }

// Actions returns what each function of a history does.
func (m *Model) Actions(h *histories.History) *actionTable {
	if m.Own != nil {
		return m.Own.Actions(h)
	}
	return m.actions
}

// Describer returns a function that describes the states of one of the model's machines, or nil.
func (m *Model) Describer(h *histories.History, machine Machine) func(state uint64) string {
	switch machine := machine.(type) {
	case interface{ Describe(uint64) string }:
		return machine.Describe
	case RegisterMachine:
		if m.describe != nil {
			return func(state uint64) string { return m.describe(h.Data.Unpack(histories.Datum(state))) }
		}
		return func(state uint64) string { return h.Data.Unpack(histories.Datum(state)).EDN() }
	}
	return nil
}

// Evidence is how much an operation reveals about the state that it met.
type Evidence uint8

const (
	NoEvidence   Evidence = iota
	HalfEvidence          // it can be compared only with another such operation on its key
	FullEvidence
)

// evidenceOf returns the evidence of an operation that may reveal something, alone or with another.
func evidenceOf(reveals, alone bool) Evidence {
	switch {
	case !reveals:
		return NoEvidence
	case !alone:
		return HalfEvidence
	}
	return FullEvidence
}
