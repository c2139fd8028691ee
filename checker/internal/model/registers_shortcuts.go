package model

import (
	"encoding/binary"
	"maps"
	"slices"
)

// This file tells the searches what they can skip or assume for the model Registers. It reads the numbered
// transactions of a registersMachine.

// seenBy returns a function that reports whether a call writes a value that one of the successful calls read from the
// same key. A transaction of unknown outcome that writes no such value can be left out (see Program.Observable).
func (m *registersMachine) seenBy(calls []Call) func(*Call) bool {
	read := map[cellValue]bool{}
	for i := range calls {
		for _, s := range m.txns[calls[i].Arg] {
			if !s.write && calls[i].Known {
				read[s.cellValue] = true
			}
		}
	}
	return func(c *Call) bool {
		return slices.ContainsFunc(m.txns[c.Arg], func(s cellStep) bool { return s.write && read[s.cellValue] })
	}
}

// FromAnywhere returns a copy of the program whose registers start with unknown values: each fits every read until it is
// written. That lets the proof of a violation leave out the beginning of the history. Any transaction can then serve as
// the start of the proof, so Resets is true for all calls.
//
// It returns nil for all models but Registers.
func (p *Program) FromAnywhere() *Program {
	m, ok := p.Machine.(*registersMachine)
	if !ok {
		return nil
	}
	open := *m
	open.stateTexts = stateTexts{next: make([]byte, len(m.next))}
	for at := 0; at < len(open.next); at += cellBytes {
		binary.BigEndian.PutUint32(open.next[at:], anyValue)
	}
	open.numberOfNext()
	return &Program{Calls: p.Calls, Machine: &open, Resets: func(*Call) bool { return true }}
}

// OverwrittenReaders lets a search give up early on a call that comes too soon. It returns a function that appends to
// calls the indexes of the calls that must come before c. These calls read a value that c would overwrite in the given
// state, and that nothing can write again:
//
//	write x=1; write x=2; read x=1    while x is 1, the write of 2 must wait for the read
//
// The function is nil for all models but Registers.
func (p *Program) OverwrittenReaders() func(state uint64, c *Call, calls []int32) []int32 {
	m, ok := p.Machine.(*registersMachine)
	if !ok {
		return nil
	}
	readers := m.readersOfUniqueValues(p.Calls)
	return func(state uint64, c *Call, calls []int32) []int32 {
		for _, s := range m.txns[c.Arg] {
			if s.write {
				calls = append(calls, readers[m.valueAt(state, s.at)]...)
			}
		}
		return calls
	}
}

// readersOfUniqueValues returns, for each value that can get into a cell in at most one way, the indexes of the calls
// that read it there. A transaction that reads its own write does not count, nor does one of unknown outcome.
func (m *registersMachine) readersOfUniqueValues(calls []Call) map[cellValue][]int32 {
	readers := map[cellValue][]int32{}
	sources := map[cellValue]int{} // how many writes can put a value into a cell, where the first state counts as one
	for at := uint32(0); int(at) < len(m.next); at += cellBytes {
		sources[m.valueAt(0, at)]++
	}
	for i, c := range calls {
		txn := m.txns[c.Arg]
		for n, s := range txn {
			if s.write {
				sources[s.cellValue]++
				continue
			}
			readsOwnWrite := slices.ContainsFunc(txn[:n], func(own cellStep) bool { return own.write && own.at == s.at })
			if c.Known && !readsOwnWrite {
				readers[s.cellValue] = append(readers[s.cellValue], int32(i))
			}
		}
	}
	maps.DeleteFunc(readers, func(s cellValue, _ []int32) bool { return sources[s] > 1 })
	return readers
}
