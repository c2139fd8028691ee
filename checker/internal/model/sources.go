package model

import (
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Two violations of a register can be seen without a search, even if values repeat. This file finds
// them in one pass. It never says that a history is linearizable.
//
// A read saw the initial value, or a write of its value that began before the read ended. Call these
// its sources. A read without a source fits no order, however old it may be:
//
//	write 1  |---|
//	write 1    |-------|
//	read 7        |---|      nobody wrote 7
//
// Otherwise take the source that completes last. If another write began after that, and completed
// before the read began, it comes between the read and each source in every order. It left another
// value, or it would have been the last source to complete. So the read was stale:
//
//	write 1  |---|
//	write 1    |---|
//	write 2          |---|
//	read 1                 |---|
//
// A write of unknown outcome never completes, so its value is never certainly overwritten. A
// compare-and-set that succeeded is a read of what it expected, and a write.

// writeTracker follows the writes to some registers through a history. V is a value of one register.
// Writes and reads are indexes into calls.
type writeTracker[V comparable] struct {
	calls []Call
	// last has, for each value, the write that completes last among the writes that have begun. It has
	// noCall for an initial value.
	last map[V]int32
	// newest has, by register, writes in order of completion, each of which began after the writes
	// before it in the list.
	newest [][]int32
}

func newSources[V comparable](calls []Call, registers int) *writeTracker[V] {
	return &writeTracker[V]{calls: calls, last: map[V]int32{}, newest: make([][]int32, registers)}
}

// noteInvoked notes that a write of a value was invoked.
func (s *writeTracker[V]) noteInvoked(write int32, value V) {
	other, some := s.last[value]
	if !some || other == noCall || s.calls[other].Completed < s.calls[write].Completed {
		s.last[value] = write
	}
}

// noteCompleted notes that a write to a register has completed.
func (s *writeTracker[V]) noteCompleted(write int32, register int) {
	writes := s.newest[register]
	if len(writes) == 0 || writes[len(writes)-1] < write {
		s.newest[register] = append(writes, write)
	}
}

// writeBetween returns a write that came after a source and before a read, or noCall.
func (s *writeTracker[V]) writeBetween(source, read int32, register int) int32 {
	if source != noCall && s.calls[source].Completed > s.calls[read].Invoked {
		return noCall
	}
	writes := s.newest[register]
	n := sort.Search(len(writes), func(n int) bool { return s.calls[writes[n]].Completed > s.calls[read].Invoked })
	if n > 0 && (source == noCall || s.calls[source].Completed < s.calls[writes[n-1]].Invoked) {
		return writes[n-1]
	}
	return noCall
}

// Refutation is one of these violations.
type Refutation struct {
	Kind string
	// Read is the read or compare-and-set that fits no order.
	Read *Call
	// Overwriter is the change that came after each of its sources, or nil if it has no source.
	Overwriter *Call
}

// Refute looks for these violations among the calls of a register, and returns nil if there is none.
// It prefers a read without a source. ops are all operations of the key, including failed ones.
func Refute(h *histories.History, ops []int32, calls []Call, initial histories.Datum) (stale *Refutation) {
	s := newSources[uint64](calls, 1)
	s.last[uint64(initial)] = noCall
	begun := int32(0)
	for _, i := range ByCompletion(calls) {
		c := &calls[i]
		for ; int(begun) < len(calls) && calls[begun].Invoked < c.Completed; begun++ {
			if !calls[begun].IsRead() {
				s.noteInvoked(begun, calls[begun].Left())
			}
		}
		if !c.IsRead() {
			s.noteCompleted(i, 0)
		}
		value, needs := c.Needs()
		if !needs {
			continue
		}
		source, some := s.last[value]
		if !some {
			return &Refutation{Kind: unwrittenValueName(h, ops, histories.Datum(value)), Read: c}
		}
		next := s.writeBetween(source, i, 0)
		if next != noCall && stale == nil {
			stale = &Refutation{Kind: ViolationOrder, Read: c, Overwriter: &calls[next]}
			if c.IsRead() {
				stale.Kind = ViolationStale
			}
		}
	}
	return stale
}

// unwrittenValueName names the violation of a read whose value no write had offered.
func unwrittenValueName(h *histories.History, ops []int32, value histories.Datum) string {
	kind := violationPhantom
	for _, i := range ops {
		op := &h.Operations[i]
		switch {
		case op.F == histories.Read || Written(op) != value:
		case op.Outcome == histories.Failed:
			kind = violationFailed
		default:
			return violationUnwritten
		}
	}
	return kind
}
