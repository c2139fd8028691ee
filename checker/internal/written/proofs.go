package written

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// This file answers questions about one write, for every kind of object: when it was first proven to
// have taken effect, and whether a read may have returned it. Reports use the answers to tell the
// story of an anomaly.
//
// An Entry is an operation together with the value (Datum) that it wrote to a key or read there.
// Invoked and Completed are positions, that is, indexes of events in the history. A transaction's
// read of a list is stored as a prefix of a longer list that many reads share.

// FirstProof returns the first operation to show that a write took effect: its acknowledgement, or a
// read that no other write explains. It returns nil if there is no such operation.
func (x *Index) FirstProof(key Key, write Entry) *histories.Operation {
	if write.Outcome == histories.Failed {
		return nil
	}
	var read *histories.Operation
	switch object := x.objectOf(key).(type) {
	case *set:
		read = object.firstProofOf(write)
	case *counter:
		read = object.firstReadThatNeeds(write)
	case *Register:
		isList := key.isOfStep() && len(x.h.Data.StepLists(key.stepIndex())) > 0
		if isList {
			read = x.firstReadOfListWith(key, write)
		} else if n := object.indexOfWrite(write.Operation); n >= 0 && object.writes[n].Datum == write.Datum {
			// The values differ if a transaction overwrote this write with a later one.
			read = object.firstProofOf(n)
		}
	}
	return FirstToComplete(write.acknowledgement(), read)
}

// Sources returns the writes from which a read may have got a value or an element, in order of
// invocation. If there are more than limit, it returns only the first ones.
func (x *Index) Sources(key Key, read Entry, limit int) (writes []Entry) {
	switch object := x.objectOf(key).(type) {
	case *set:
		if e := object.elements[x.h.Data.Unpack(read.Datum)]; e != nil {
			return e.adds[:min(limit, invokedBefore(e.adds, read.Completed))]
		}
	case *Register:
		candidates := object.candidates(read)
		for _, n := range candidates[:min(limit, len(candidates))] {
			writes = append(writes, object.writes[n])
		}
	}
	return writes
}

// FirstAttempt returns the first operation that tried to write a value to a key, even if it failed,
// or nil. It has to scan the history, since the index has no failed writes.
func (x *Index) FirstAttempt(key Key, value histories.Datum) *histories.Operation {
	var first *histories.Operation
	writes := x.Writes(key)
	if n := slices.IndexFunc(writes, func(write Entry) bool { return write.Datum == value }); n >= 0 {
		first = writes[n].Operation
	}
	// Look for a failed write that came even earlier.
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		if op == first {
			break
		}
		if op.Outcome != histories.Failed {
			continue
		}
		for a := range Accesses(x.h, op) {
			if a.Key == key && a.Changes() && a.Value == value {
				return op
			}
		}
	}
	return first
}

// firstProofOf returns the operation that first showed the element of an addition. It returns nil if
// nothing showed the element, or if another addition of the same element had begun by then, since
// either of the two might then have taken effect.
func (s *set) firstProofOf(add Entry) *histories.Operation {
	e := s.elements[s.h.Data.Unpack(add.Datum)]
	if e == nil || e.shownBy == nil {
		return nil
	}
	isOnlyAddSoFar := e.adds[0] == add && invokedBefore(e.adds, e.shownBy.Completed) == 1
	if !isOnlyAddSoFar {
		return nil
	}
	return e.shownBy
}

// firstReadThatNeeds returns the first read during an increment whose value all other increments so
// far do not reach, or nil. Such a read proves that the increment took effect.
func (c *counter) firstReadThatNeeds(add Entry) *histories.Operation {
	amount := c.intOf(add.Datum)
	if amount <= 0 {
		return nil
	}
	// c.up.known has each operation that proved a new highest sum of increments.
	for _, proof := range c.up.known {
		isDuringAdd := add.Invoked < proof.Completed && proof.Completed < add.Completed
		if !isDuringAdd || proof.F != histories.Read {
			continue
		}
		otherIncrements := c.up.begunBefore(proof.Completed) - amount
		if proof.sum > otherIncrements {
			return proof.Operation
		}
	}
	return nil
}

// firstReadOfListWith returns the first read that has the element of an append anywhere in its list.
// It returns nil if there is none, or if another append of that element had begun by then.
func (x *Index) firstReadOfListWith(key Key, write Entry) (first *histories.Operation) {
	minLengths := map[uint32]uint32{} // by list: how long a prefix must be to have the element
	for _, list := range x.h.Data.StepLists(key.stepIndex()) {
		x.h.Data.EachOfList(list, func(element histories.Datum, known bool, length uint32) {
			if known && element == write.Datum && minLengths[list] == 0 {
				minLengths[list] = length
			}
		})
	}
	for _, read := range x.Reads(key) {
		// Stop once no further read can complete before the acknowledgement or the best read so far.
		if read.Invoked > write.Completed || (first != nil && read.Invoked > first.Completed) {
			break
		}
		for a := range Accesses(x.h, read.Operation) {
			minLength, hasElement := minLengths[a.List]
			if a.Key == key && a.Kind == histories.StepList && hasElement && a.Length >= minLength {
				first = FirstToComplete(first, read.Operation)
			}
		}
	}
	const limit = 2 // enough to notice a second append of the element
	if first == nil || !slices.Equal(x.Sources(key, Entry{first, write.Datum}, limit), []Entry{write}) {
		return nil
	}
	return first
}
