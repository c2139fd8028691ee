package model

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// registersMachine is the Machine for the model Registers, in which transactions read and write several keys. It does
// what the Definition in registers.go does, without parsing values at each step.
//
// It gives each key and each value a number. The content of all registers is then a string with one cell for each
// key, which holds the number of its value:
//
//	{x: "a", y: nil}    00 00 00 01  00 00 00 00
//
// stateTexts numbers these strings, and such a number is the state that a search sees.
type registersMachine struct {
	txns [][]cellStep // the steps of each transaction, by Call.Arg
	// A new state is built in stateTexts.next, and numberOfNext then returns its number.
	stateTexts

	// The value nil has the number 0, so a cell of zeros is an empty register.
	keys, values valueNumbering[histories.Value]
}

// cellBytes is the size of a cell, which holds a uint32.
const cellBytes = 4

// cellValue is a value in a cell.
type cellValue struct {
	at    uint32 // the offset of the cell in a state
	value uint32
}

// cellStep is a read or a write of a cell.
type cellStep struct {
	cellValue
	write bool
}

func (s cellStep) isWrite() bool { return s.write }

// Two numbers stand for more than one value.
const (
	unreadValue = math.MaxUint32     // stands for all values that nobody reads; see mergeUnread
	anyValue    = math.MaxUint32 - 1 // fits every read; see FromAnywhere
)

// valueNumbering numbers values 0, 1, 2 and so on, in the order in which it first sees them.
type valueNumbering[T comparable] map[T]uint32

// numberOf returns the number of v. A new value gets the next number.
func (n valueNumbering[T]) numberOf(v T) uint32 {
	i, ok := n[v]
	if !ok {
		i = uint32(len(n))
		n[v] = i
	}
	return i
}

// newRegistersMachine returns the machine for some calls. It modifies the calls: the Arg of each becomes the index of its
// transaction in txns, and a successful transaction that only reads gets the action ActRead.
func newRegistersMachine(h *histories.History, initial histories.Datum, calls []Call) (*registersMachine, error) {
	first, err := registers.initialState(h, initial)
	if err != nil {
		return nil, err
	}
	m := &registersMachine{keys: valueNumbering[histories.Value]{}, values: valueNumbering[histories.Value]{histories.Nil: 0}}
	txns := make(valueNumbering[string], len(calls))
	var steps []txnStep
	var name []byte
	for i := range calls {
		c := &calls[i]
		steps = knownSteps(h, &h.Operations[c.Op], c.Known, steps)
		txn := m.numberSteps(steps)
		name = appendNameOfSteps(name[:0], txn)
		c.Arg = uint64(txns.numberOf(string(name)))
		c.Res = 0
		if isNew := c.Arg == uint64(len(m.txns)); isNew {
			m.txns = append(m.txns, txn)
		}
		if c.Known && !slices.ContainsFunc(m.txns[c.Arg], cellStep.isWrite) {
			c.Action = ActRead
		}
	}
	m.mergeUnread()
	m.addFirstState(first)
	return m, nil
}

// addFirstState gives the number 0 to a state, which is a map from keys to values. All transactions must have been
// numbered, since only the keys that they use get a cell.
func (m *registersMachine) addFirstState(first histories.Value) {
	m.next = make([]byte, cellBytes*len(m.keys))
	pairs, _ := first.Pairs()
	for _, p := range pairs {
		if key, used := m.keys[p.Key]; used {
			binary.BigEndian.PutUint32(m.next[cellBytes*key:], m.values.numberOf(p.Value))
		}
	}
	m.numberOfNext()
}

// numberSteps translates the steps of a transaction into cellSteps, and numbers their keys and values.
func (m *registersMachine) numberSteps(steps []txnStep) []cellStep {
	return xslices.ConvertAll(steps, func(s txnStep) cellStep {
		return cellStep{cellValue{cellBytes * m.keys.numberOf(s.key), m.values.numberOf(s.value)}, s.write}
	})
}

// appendNameOfSteps appends a text that only equal transactions share.
func appendNameOfSteps(name []byte, txn []cellStep) []byte {
	for _, s := range txn {
		at := uint64(s.at) // a multiple of cellBytes, so its lowest bit is free
		if s.write {
			at++
		}
		name = binary.AppendUvarint(binary.AppendUvarint(name, at), uint64(s.value))
	}
	return name
}

// mergeUnread gives one number to all written values that nobody reads. States that differ only in such values are
// then one state, which a search visits once.
func (m *registersMachine) mergeUnread() {
	read := make(map[cellValue]bool, len(m.txns))
	for _, txn := range m.txns {
		for _, s := range txn {
			if !s.write {
				read[s.cellValue] = true
			}
		}
	}
	for _, txn := range m.txns {
		for n, s := range txn {
			if s.write && !read[s.cellValue] {
				txn[n].value = unreadValue
			}
		}
	}
}

func (m *registersMachine) Start() uint64 { return 0 }
func (m *registersMachine) Bytes() int64  { return int64(len(m.states))*96 + m.size }

// Step runs the steps of a transaction in order. It refuses a successful transaction if one of its reads returned another
// value than its cell has.
func (m *registersMachine) Step(state uint64, c *Call) (uint64, bool) {
	copy(m.next, m.states[state])
	for _, s := range m.txns[c.Arg] {
		if s.write {
			binary.BigEndian.PutUint32(m.next[s.at:], s.value)
			continue
		}
		held := binary.BigEndian.Uint32(m.next[s.at:])
		if c.Known && held != s.value && held != anyValue {
			return state, false
		}
	}
	if c.IsRead() {
		return state, true
	}
	return m.numberOfNext(), true
}

// Describe returns a state as text, without the values that nobody reads.
func (m *registersMachine) Describe(state uint64) string {
	var pairs []histories.Pair
	for key, cell := range m.keys {
		for value, n := range m.values {
			if !value.IsNil() && m.valueAt(state, cellBytes*cell).value == n {
				pairs = append(pairs, histories.Pair{Key: key, Value: value})
			}
		}
	}
	return histories.Map(pairs...).String()
}

// valueAt returns the content of the cell at an offset in a state.
func (m *registersMachine) valueAt(state uint64, at uint32) cellValue {
	return cellValue{at: at, value: binary.BigEndian.Uint32([]byte(m.states[state][at : at+cellBytes]))}
}
