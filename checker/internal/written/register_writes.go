package written

import (
	"iter"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A value does not always identify a write, since two writes may have the same value. So this file
// keeps a table with an entry for each write of a register, and gives each read the entries that it
// may have returned. The table begins with the initial value, so Register.writes[n] is at table[n+1].
//
// A position is the index of an event in the history, and histories.Open is later than every
// position.

// Write is what became of one write of a register. Two writes of the same value are two Writes, and a
// delete is a write of nil. The initial value has a Write too, which has no operation. All numbers
// are positions in the history.
type Write struct {
	Entry
	// Shown is the first operation to prove that the write took effect: its acknowledgement, or a
	// read that no other write explains. It is nil if there is no such operation.
	Shown *histories.Operation
	// Begun is when the write was sent. Known is when Shown completed, or histories.Open. Both are -1
	// for the initial value.
	Begun, Known int32
	// LastRead is when the last read began that may have returned this write. It is 0 if there is no such read.
	LastRead int32

	index int32 // into Register.writes, or -1 for the initial value
}

// Number returns 0 for the initial value, and counts the writes of the register from 1.
func (w *Write) Number() int { return int(w.index) + 1 }

// IsInitial reports whether the Write stands for the initial value.
func (w *Write) IsInitial() bool { return w.Operation == nil }

// Candidates are the writes that a read may have returned: every write of the read's value that began
// before the read completed, in order of invocation. The initial value comes first if it is the same
// value.
//
// Ambiguity therefore belongs to one read. Here only the last read has two candidates:
//
//	write 1; read 1; write 2; read 2; write 1; read 1
type Candidates struct {
	register *Register
	// MayBeInitial is set if the read returned the initial value of the key.
	MayBeInitial bool
	indexes      []int32 // into register.writes
}

// Candidates returns the writes that a read may have returned. There are none if nobody had written
// its value.
func (r *Register) Candidates(read Entry) Candidates {
	return Candidates{register: r, MayBeInitial: read.Datum == r.initial, indexes: r.candidates(read)}
}

// Len counts the candidates, including the initial value.
func (c Candidates) Len() int {
	if c.MayBeInitial {
		return len(c.indexes) + 1
	}
	return len(c.indexes)
}

// At returns the ith candidate. The first is the oldest.
func (c Candidates) At(i int) *Write {
	table := c.register.table()
	if c.MayBeInitial {
		if i == 0 {
			return &table[0]
		}
		i--
	}
	return &table[c.indexes[i]+1]
}

// NewestFirst yields the candidates, beginning with the last to be sent. There may be very many if
// values repeat.
func (c Candidates) NewestFirst() iter.Seq[*Write] {
	return func(yield func(*Write) bool) {
		for i := c.Len() - 1; i >= 0; i-- {
			if !yield(c.At(i)) {
				return
			}
		}
	}
}

// Only returns the write that the read returned, or nil if there are several candidates or none.
func (c Candidates) Only() *Write {
	if c.Len() != 1 {
		return nil
	}
	return c.At(0)
}

// Begun returns when the oldest candidate was sent, so the read's state is at least as new as that
// position. It returns -1 if the read may have returned the initial value, or has no candidate.
func (c Candidates) Begun() int32 {
	if c.MayBeInitial || len(c.indexes) == 0 {
		return -1
	}
	return c.register.writes[c.indexes[0]].Invoked
}

// Known returns the position by which all candidates had taken effect, so the read lacks every write
// that began later. It returns histories.Open if a candidate may take effect at any time, and -1 if
// no operation is a candidate.
func (c Candidates) Known() int32 {
	if len(c.indexes) == 0 {
		return -1
	}
	last := c.register.effectOfLast(c.indexes) // takes the earlier candidates into account
	if last.mayComeLate {
		return histories.Open
	}
	return last.knownBy
}

// WriteOf returns the write that an operation made to this register, or nil if it made none or
// failed. If a transaction wrote the key several times, the result is its last write.
func (r *Register) WriteOf(op *histories.Operation) *Write {
	if op.F == histories.Read {
		return nil
	}
	n := r.indexOfWrite(op)
	if n < 0 {
		return nil
	}
	return &r.table()[n+1]
}

// indexOfWrite is like WriteOf, but returns an index into writes, or -1. It does not need the table.
func (r *Register) indexOfWrite(op *histories.Operation) int32 {
	n := CountInvokedBefore(r.writes, op.Invoked+1) - 1 // the last write that began no later than op
	if n < 0 || r.writes[n].Invoked != op.Invoked {
		return -1
	}
	return int32(n)
}

// Writes returns all writes that did not fail, in order of invocation and without the initial value.
func (r *Register) Writes() []Write { return r.table()[1:] }

// buildTable returns the initial value, followed by the writes.
func (r *Register) buildTable() []Write {
	table := make([]Write, len(r.writes)+1)
	table[0] = Write{Entry: Entry{Datum: r.initial}, Begun: -1, Known: -1, index: -1}
	for n, entry := range r.writes {
		write := Write{Entry: entry, Shown: r.firstProofOf(int32(n)), Begun: entry.Invoked, Known: histories.Open, index: int32(n)}
		if write.Shown != nil {
			write.Known = write.Shown.Completed
		}
		table[n+1] = write
	}
	r.noteLastReads(table)
	return table
}

// noteLastReads fills in LastRead. A read that may have returned a write may
// also have returned every earlier write of the same value. So each read is noted only at its newest
// candidate, and then passed on to the earlier ones, which keeps the work linear when values repeat.
func (r *Register) noteLastReads(table []Write) {
	// newest has an index into table for each read.
	newest := r.newestCandidates()
	for i, read := range r.reads() {
		if read.Datum == r.initial {
			table[0].LastRead = read.Invoked
		}
		if newest[i] > 0 {
			table[newest[i]].LastRead = max(table[newest[i]].LastRead, read.Invoked)
		}
	}
	// r.repeated lists the writes of each value that has several. Pass the reads backwards along it. Its
	// indexes are into r.writes, which lacks the initial value, and so are lower by 1.
	for _, list := range r.repeated {
		for i, n := range slices.Backward(list[:len(list)-1]) {
			table[n+1].LastRead = max(table[n+1].LastRead, table[list[i+1]+1].LastRead)
		}
	}
}
