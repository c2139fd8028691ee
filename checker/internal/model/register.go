package model

import (
	"math"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// The registers.
var (
	// Register holds one value: read, write.
	Register = plainRegisterModel("register", &actionTable{histories.Read: ActRead, histories.Write: ActWrite})
	// CASRegister is a register that also has compare-and-set; it accepts everything
	// that Register accepts.
	CASRegister = plainRegisterModel("cas-register", casActions)
	// VersionedRegister is a cas-register that counts its changes: an ok write or
	// cas returns the version it made, one more than the version before, and a read
	// returns value and version of the same state. For an operation without a version
	// only the value is checked, and the first version returned sets the start of the
	// count.
	VersionedRegister = versionedModel("versioned-register", casActions, true, CASRegister)
	// RisingRegister is a cas-register whose versions rise with each change by any
	// amount. It is used to search a register with versions, and cannot be requested by
	// name.
	RisingRegister = versionedModel("register with rising versions", actionsWithDeletes(), false, nil)
	// KeyValueRegister takes the place of KeyValue in a history without appends. It is a cas-register
	// in which a delete is a write of nil, so each delete must have nil as its argument.
	KeyValueRegister = withDeletes(plainRegisterModel(keyValue.Name, actionsWithDeletes()))
)

var casActions = &actionTable{histories.Read: ActRead, histories.Write: ActWrite, histories.CAS: ActCAS}

// actionsWithDeletes returns the actions of a cas-register that can be deleted. Delete has no fixed number, so every
// function without one counts as a write. The caller must know that a history has no other such function.
func actionsWithDeletes() *actionTable {
	actions := *casActions
	for f := int(histories.Batch) + 1; f < len(actions); f++ {
		actions[f] = ActWrite
	}
	return &actions
}

func withDeletes(m *Model) *Model {
	m.Erases = functions.Delete.Name()
	return m
}

func plainRegisterModel(name string, actions *actionTable) *Model {
	return &Model{
		Name: name, actions: actions, Register: true, Zones: true, WithVersions: RisingRegister,
		machine: func(_ *histories.History, initial histories.Datum, _ []Call) (Machine, error) {
			return RegisterMachine{Initial: uint64(initial)}, nil
		},
		object: func(h *histories.History, initial histories.Datum) (object, error) {
			return &plainRegister{data: &h.Data, value: initial}, nil
		},
	}
}

func versionedModel(name string, actions *actionTable, counts bool, byValue *Model) *Model {
	return &Model{
		Name: name, actions: actions, Register: true, CountsVersions: counts, ByValue: byValue, rule: ruleVersions,
		machine: func(_ *histories.History, initial histories.Datum, _ []Call) (Machine, error) {
			return NewVersionedMachine(uint64(initial), counts), nil
		},
		object: func(h *histories.History, initial histories.Datum) (object, error) {
			return &plainRegister{data: &h.Data, value: initial, versions: true, counts: counts, minVersion: BeforeVersions, maxVersion: math.MaxInt64}, nil
		},
	}
}

// RegisterMachine is a register with or without compare-and-set. Its state is
// the value.
type RegisterMachine struct{ Initial uint64 }

func (m RegisterMachine) Start() uint64 { return m.Initial }
func (m RegisterMachine) Bytes() int64  { return 0 }

func (m RegisterMachine) Step(state uint64, c *Call) (uint64, bool) {
	switch c.Action {
	case ActRead:
		return state, state == c.Res
	case ActWrite:
		return c.Arg, true
	default: // ActCAS
		if state == c.Arg {
			return c.Res, true
		}
		return state, !c.Known
	}
}

// VersionedMachine is a register with or without compare-and-set whose versions rise with
// each change. Its states are numbers of values with the versions that they may have: a
// change that returned no version leaves it open until some operation returns it.
type VersionedMachine struct {
	// counted is set if each change raises the version by exactly one, rather than by any
	// amount.
	counted bool
	states  []versionedValue
	index   map[versionedValue]uint64
}

// versionedValue is a value and the range of versions that it may have.
type versionedValue struct {
	value     uint64
	low, high int64
}

// The ends of an open range. Versions count from 0, which is the version of the first
// change if there was no value before.
const (
	BeforeVersions int64 = -1
	anyHigh        int64 = math.MaxInt64
)

// NewVersionedMachine starts with a value whose version is not known yet.
func NewVersionedMachine(initial uint64, counted bool) *VersionedMachine {
	m := &VersionedMachine{counted: counted, index: map[versionedValue]uint64{}}
	m.numberOfState(versionedValue{initial, BeforeVersions, anyHigh})
	return m
}

func (m *VersionedMachine) Start() uint64 { return 0 }
func (m *VersionedMachine) Bytes() int64  { return int64(len(m.states)) * 80 }

// Value returns the value that the register has in a state.
func (m *VersionedMachine) Value(state uint64) uint64 { return m.states[state].value }

func (m *VersionedMachine) numberOfState(s versionedValue) uint64 {
	n, ok := m.index[s]
	if !ok {
		n = uint64(len(m.states))
		m.states = append(m.states, s)
		m.index[s] = n
	}
	return n
}

// Step returns the state after a call. A read that returns a version also changes the
// state, if the version was open.
func (m *VersionedMachine) Step(state uint64, c *Call) (uint64, bool) {
	at := m.states[state]
	switch c.Action {
	case ActRead:
		if at.value != c.Res {
			return state, false
		}
		return m.withReturnedVersion(state, at, c.Version)
	case ActCAS:
		if at.value != c.Arg {
			return state, !c.Known
		}
		return m.withReturnedVersion(state, m.afterWrite(at, c.Res), c.Version)
	default: // ActWrite
		return m.withReturnedVersion(state, m.afterWrite(at, c.Arg), c.Version)
	}
}

// afterWrite returns the state after a write of value. Writing the value that is already
// there may have changed nothing, as when a system recognizes a repeated request, or
// skips a compare-and-set from 2 to 2.
func (m *VersionedMachine) afterWrite(at versionedValue, value uint64) versionedValue {
	if value != at.value {
		at.low++
	}
	switch {
	case !m.counted:
		at.high = anyHigh
	case at.high != anyHigh:
		at.high++
	}
	at.value = value
	return at
}

// withReturnedVersion returns the state next with the version that was returned, if any; ok is false if
// it cannot have that version.
func (m *VersionedMachine) withReturnedVersion(state uint64, next versionedValue, version int64) (uint64, bool) {
	if version != histories.UnknownVersion {
		if version < next.low || version > next.high {
			return state, false
		}
		next.low, next.high = version, version
	}
	return m.numberOfState(next), true
}
