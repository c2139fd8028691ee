package model

import (
	"encoding/binary"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// registersMachine does what the definition of Registers does, without parsing values at each
// step. A state is the number of a text that has four bytes for the value of each key.
type registersMachine struct {
	txns   [][]cellStep // by the arg of a call
	states []string
	index  map[string]uint64
	next   []byte
}

// cellStep is a read or write of the value at a place in a state.
type cellStep struct {
	write bool
	at    int
	value uint32
}

// numbering gives values the numbers from 0.
type numbering[T comparable] map[T]uint32

func (n numbering[T]) of(v T) uint32 {
	i, ok := n[v]
	if !ok {
		i = uint32(len(n))
		n[v] = i
	}
	return i
}

// newRegistersMachine numbers the transactions of the calls. Those that only read become reads.
func newRegistersMachine(h *histories.History, initial histories.Datum, calls []Call) (*registersMachine, error) {
	first, err := registers.start(h, initial)
	if err != nil {
		return nil, err
	}
	m := &registersMachine{index: map[string]uint64{}}
	keys, values, txns := numbering[histories.Value]{}, numbering[histories.Value]{histories.Nil: 0}, numbering[Op]{}
	for i := range calls {
		c := &calls[i]
		op := newOp(h, &h.Operations[c.Op], c.Known)
		if c.Arg, c.Res = uint64(txns.of(op)), 0; c.Arg == uint64(len(m.txns)) {
			var txn []cellStep
			steps, _ := txnSteps(op)
			for _, s := range steps {
				if s.write || !op.Output.IsNil() {
					txn = append(txn, cellStep{s.write, 4 * int(keys.of(s.key)), values.of(s.value)})
				}
			}
			m.txns = append(m.txns, txn)
		}
		if c.Known && !slices.ContainsFunc(m.txns[c.Arg], func(s cellStep) bool { return s.write }) {
			c.Action = ActRead
		}
	}
	m.next = make([]byte, 4*len(keys))
	pairs, _ := first.Pairs()
	for _, p := range pairs {
		if key, used := keys[p.Key]; used {
			binary.BigEndian.PutUint32(m.next[4*key:], values.of(p.Value))
		}
	}
	m.number()
	return m, nil
}

// number returns the number of the state in next.
func (m *registersMachine) number() uint64 {
	n, ok := m.index[string(m.next)]
	if !ok {
		n = uint64(len(m.states))
		m.states = append(m.states, string(m.next))
		m.index[m.states[n]] = n
	}
	return n
}

func (m *registersMachine) Start() uint64 { return 0 }
func (m *registersMachine) Bytes() int64  { return int64(len(m.states)) * int64(96+len(m.next)) }

func (m *registersMachine) Step(state uint64, c *Call) (uint64, bool) {
	copy(m.next, m.states[state])
	for _, s := range m.txns[c.Arg] {
		if s.write {
			binary.BigEndian.PutUint32(m.next[s.at:], s.value)
		} else if c.Known && binary.BigEndian.Uint32(m.next[s.at:]) != s.value {
			return state, false
		}
	}
	if c.IsRead() {
		return state, true
	}
	return m.number(), true
}

// ruleRegisters finds a read of a value that nobody wrote. All else needs a search.
func ruleRegisters(o *subject) (Ruling, error) {
	calls := slices.Clone(o.calls)
	m, err := newRegistersMachine(o.h, o.initial, calls)
	if err != nil {
		return Ruling{}, err
	}
	written := map[cellStep]bool{}
	for at := 0; at < len(m.next); at += 4 {
		written[cellStep{at: at, value: binary.BigEndian.Uint32(m.next[at:])}] = true
	}
	begun := 0
	for _, i := range ByCompletion(calls) {
		for ; begun < len(calls) && calls[begun].Invoked < calls[i].Completed; begun++ {
			for _, s := range m.txns[calls[begun].Arg] {
				if s.write {
					written[cellStep{at: s.at, value: s.value}] = true
				}
			}
		}
		if slices.ContainsFunc(m.txns[calls[i].Arg], func(s cellStep) bool { return !s.write && !written[s] }) {
			return o.violated(violationUnwritten, o.calls[i]), nil
		}
	}
	return Ruling{}, BeyondError("the fast engine finds only reads of registers that nobody wrote")
}

const violationUnwritten = "value that had not been written"
