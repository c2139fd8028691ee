package model

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// registersMachine does what the definition of Registers does, without parsing values at each
// step. A state is the number of a text that has four bytes for the value of each key.
type registersMachine struct {
	txns [][]cellStep // by the arg of a call
	stateTexts

	keys, values valueNumbering[histories.Value]
}

// cellStep is a read or write of the value at a place in a state.
type cellStep struct {
	write bool
	at    int
	value uint32
}

// Two numbers stand for more than one value.
const (
	unreadValue = math.MaxUint32     // stands for all values that nobody reads
	anyValue    = math.MaxUint32 - 1 // fits every read
)

// valueNumbering gives values the numbers from 0.
type valueNumbering[T comparable] map[T]uint32

func (n valueNumbering[T]) numberOf(v T) uint32 {
	i, ok := n[v]
	if !ok {
		i = uint32(len(n))
		n[v] = i
	}
	return i
}

// newRegistersMachine numbers the transactions of the calls. Transactions that only read become reads.
func newRegistersMachine(h *histories.History, initial histories.Datum, calls []Call) (*registersMachine, error) {
	first, err := registers.initialState(h, initial)
	if err != nil {
		return nil, err
	}
	m := &registersMachine{}
	keys := valueNumbering[histories.Value]{}
	values := valueNumbering[histories.Value]{histories.Nil: 0}
	txns := valueNumbering[Op]{}
	for i := range calls {
		c := &calls[i]
		op := newOp(h, &h.Operations[c.Op], c.Known)
		if c.Arg, c.Res = uint64(txns.numberOf(op)), 0; c.Arg == uint64(len(m.txns)) {
			var txn []cellStep
			steps, _ := txnSteps(op)
			for _, s := range steps {
				if s.write || !op.Output.IsNil() {
					txn = append(txn, cellStep{s.write, 4 * int(keys.numberOf(s.key)), values.numberOf(s.value)})
				}
			}
			m.txns = append(m.txns, txn)
		}
		if c.Known && !slices.ContainsFunc(m.txns[c.Arg], func(s cellStep) bool { return s.write }) {
			c.Action = ActRead
		}
	}
	m.keys = keys
	m.values = values
	m.mergeUnread()
	m.next = make([]byte, 4*len(keys))
	pairs, _ := first.Pairs()
	for _, p := range pairs {
		if key, used := keys[p.Key]; used {
			binary.BigEndian.PutUint32(m.next[4*key:], values.numberOf(p.Value))
		}
	}
	m.numberOfNext()
	return m, nil
}

// mergeUnread makes all written values equal that nobody reads.
func (m *registersMachine) mergeUnread() {
	read := map[cellStep]bool{}
	for _, txn := range m.txns {
		for _, s := range txn {
			if !s.write {
				read[s] = true
			}
		}
	}
	for _, txn := range m.txns {
		for n, s := range txn {
			if s.write && !read[cellStep{at: s.at, value: s.value}] {
				txn[n].value = unreadValue
			}
		}
	}
}

func (m *registersMachine) Start() uint64 { return 0 }
func (m *registersMachine) Bytes() int64  { return int64(len(m.states))*96 + m.size }

func (m *registersMachine) Step(state uint64, c *Call) (uint64, bool) {
	copy(m.next, m.states[state])
	for _, s := range m.txns[c.Arg] {
		if s.write {
			binary.BigEndian.PutUint32(m.next[s.at:], s.value)
		} else if held := binary.BigEndian.Uint32(m.next[s.at:]); c.Known && held != s.value && held != anyValue {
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
	for key, at := range m.keys {
		for value, n := range m.values {
			if !value.IsNil() && m.valueAt(state, 4*int(at)).value == n {
				pairs = append(pairs, histories.Pair{Key: key, Value: value})
			}
		}
	}
	return histories.Map(pairs...).String()
}

// valueAt returns the value at a place in a state.
func (m *registersMachine) valueAt(state uint64, at int) cellStep {
	return cellStep{at: at, value: binary.BigEndian.Uint32([]byte(m.states[state][at : at+4]))}
}

// seenBy returns a function that reports whether a call writes a value that one of the calls read.
func (m *registersMachine) seenBy(calls []Call) func(*Call) bool {
	read := map[cellStep]bool{}
	for i := range calls {
		for _, s := range m.txns[calls[i].Arg] {
			if !s.write && calls[i].Known {
				read[cellStep{true, s.at, s.value}] = true
			}
		}
	}
	return func(c *Call) bool {
		return slices.ContainsFunc(m.txns[c.Arg], func(s cellStep) bool { return read[s] })
	}
}

// FromAnywhere returns the program with a machine that starts in a state which fits every read, or
// nil for all models but Registers.
func (p *Program) FromAnywhere() *Program {
	m, ok := p.Machine.(*registersMachine)
	if !ok {
		return nil
	}
	open := *m
	open.stateTexts = stateTexts{next: make([]byte, len(m.next))}
	for at := 0; at < len(open.next); at += 4 {
		binary.BigEndian.PutUint32(open.next[at:], anyValue)
	}
	open.numberOfNext()
	return &Program{Calls: p.Calls, Machine: &open, Resets: func(*Call) bool { return true }}
}

// Starves returns a function that lists the calls, by number, which read a value that a call
// overwrites in a state, if nothing can write that value again. They must come before it. The
// function is nil for all models but Registers.
func (p *Program) Starves() func(state uint64, c *Call, calls []int32) []int32 {
	m, ok := p.Machine.(*registersMachine)
	if !ok {
		return nil
	}
	readers := map[cellStep][]int32{}
	sources := map[cellStep]int{}
	for at := 0; at < len(m.next); at += 4 {
		sources[m.valueAt(0, at)]++
	}
	for i, c := range p.Calls {
		txn := m.txns[c.Arg]
		for n, s := range txn {
			if s.write {
				sources[cellStep{at: s.at, value: s.value}]++
			} else if c.Known && !slices.ContainsFunc(txn[:n], func(own cellStep) bool { return own.write && own.at == s.at }) {
				readers[s] = append(readers[s], int32(i))
			}
		}
	}
	maps.DeleteFunc(readers, func(s cellStep, _ []int32) bool { return sources[s] > 1 })
	return func(state uint64, c *Call, calls []int32) []int32 {
		for _, s := range m.txns[c.Arg] {
			if s.write {
				calls = append(calls, readers[m.valueAt(state, s.at)]...)
			}
		}
		return calls
	}
}
