package checker

import (
	"math"

	"github.com/stalemate-io/stalemate/histories"
)

// registerMachine is a register with or without compare-and-set. Its state is
// the value.
type registerMachine struct{ initial uint64 }

func (m registerMachine) start() uint64 { return m.initial }
func (m registerMachine) bytes() int64  { return 0 }

func (m registerMachine) step(state uint64, c *call) (uint64, bool) {
	switch c.action {
	case actRead:
		return state, state == c.res
	case actWrite:
		return c.arg, true
	default: // actCAS
		if state == c.arg {
			return c.res, true
		}
		return state, !c.known
	}
}

// versionedMachine is a register with or without compare-and-set whose versions rise with
// each change. Its states are numbers of values with the versions that they may have: a
// change that returned no version leaves it open until some operation returns it.
type versionedMachine struct {
	// counted is set if each change raises the version by exactly one, rather than by any
	// amount.
	counted bool
	states  []versioned
	index   map[versioned]uint64
}

// versioned is a value and the range of versions that it may have.
type versioned struct {
	value     uint64
	low, high int64
}

// The ends of an open range. Versions count from 0, which is the version of the first
// change if there was no value before.
const (
	beforeVersions int64 = -1
	anyHigh        int64 = math.MaxInt64
)

// newVersionedMachine starts with a value whose version is not known yet.
func newVersionedMachine(initial uint64, counted bool) *versionedMachine {
	m := &versionedMachine{counted: counted, index: map[versioned]uint64{}}
	m.number(versioned{initial, beforeVersions, anyHigh})
	return m
}

func (m *versionedMachine) start() uint64 { return 0 }
func (m *versionedMachine) bytes() int64  { return int64(len(m.states)) * 80 }

func (m *versionedMachine) number(s versioned) uint64 {
	n, ok := m.index[s]
	if !ok {
		n = uint64(len(m.states))
		m.states = append(m.states, s)
		m.index[s] = n
	}
	return n
}

// step returns the state after a call. A read that returns a version also changes the
// state, if the version was open.
func (m *versionedMachine) step(state uint64, c *call) (uint64, bool) {
	at := m.states[state]
	switch c.action {
	case actRead:
		if at.value != c.res {
			return state, false
		}
		return m.told(state, at, c.version)
	case actCAS:
		if at.value != c.arg {
			return state, !c.known
		}
		return m.told(state, m.changed(at, c.res, true), c.version)
	default: // actWrite
		return m.told(state, m.changed(at, c.arg, false), c.version)
	}
}

// changed returns the state after a write of value. Writing the value that is already
// there may have changed nothing, as when a system recognizes a repeated request. A
// compare-and-set that succeeds is always a change.
func (m *versionedMachine) changed(at versioned, value uint64, cas bool) versioned {
	if cas || value != at.value {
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

// told returns the state next with the version that was returned, if any; ok is false if
// it cannot have that version.
func (m *versionedMachine) told(state uint64, next versioned, version int64) (uint64, bool) {
	if version != histories.UnknownVersion {
		if version < next.low || version > next.high {
			return state, false
		}
		next.low, next.high = version, version
	}
	return m.number(next), true
}
