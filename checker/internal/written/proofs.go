package written

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file answers questions about one write, for every kind of object: which operation first
// proved that the write took effect (FirstProof), which writes a read may have returned (Sources),
// and who first tried to write a value (FirstAttempt). Reports use the answers to tell the story of
// an anomaly.
//
// Reads and writes are passed as an Entry, which is an operation together with the value (Datum)
// that it read or wrote.

// FirstProof returns the first operation to show that a write took effect, or nil if none does.
// That is usually the write's own acknowledgement. But it may be a read that completes earlier, if
// no other write explains what the read returned. Each kind of object has its own way to find such
// a read.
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
			// A transaction may write a key twice, and the index has only its last value. The
			// comparison above excludes the earlier write, which no other operation can read.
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
		if e := object.elementOf(read.Datum); e != nil {
			return e.adds[:min(limit, CountInvokedBefore(e.adds, read.Completed))]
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
	e := s.elementOf(add.Datum)
	if e == nil || e.shownBy == nil {
		return nil
	}
	isOnlyAddSoFar := e.adds[0] == add && CountInvokedBefore(e.adds, e.shownBy.Completed) == 1
	if !isOnlyAddSoFar {
		return nil
	}
	return e.shownBy
}

// firstReadThatNeeds returns the first read that proves that an increment took effect, or nil.
// Suppose that a counter starts at 0, "add 2" and "add 5" are under way, and a read returns 5.
// Without "add 5", the sum could be at most 2. So the read needs that increment.
//
// Only reads that complete during the increment are considered.
func (c *counter) firstReadThatNeeds(add Entry) *histories.Operation {
	amount := c.intOf(add.Datum)
	if amount <= 0 {
		return nil
	}
	// c.up.known lists, in order, each operation that raised the known total of the increments.
	// proof.sum is the total that the operation showed.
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
	// To save memory, the reads [1], [1 2] and [1 2 3] are stored as prefixes of one shared list.
	// minLengths says for each shared list how long a prefix must be to include the element.
	minLengths := map[uint32]uint32{}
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
			readsList := a.Key == key && a.Kind == histories.StepList
			if readsList && hasElement && a.Length >= minLength {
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
