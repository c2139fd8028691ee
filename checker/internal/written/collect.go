package written

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// This file has the passes over the history that sort its reads and writes by key, for an Index. Each
// result has a list for each slot, which is the number of a key in the tables of the index.
//
// A plain operation is one that is not a transaction. An Access is what an operation did to one key,
// and an Entry is an operation together with the value that it read or wrote there. Invoked and
// Completed are positions, that is, indexes of events in the history.

// The arguments of allocateLists.
const (
	forReads  = true
	forWrites = false
)

// allocateLists returns an empty list for each slot. Its capacity is the number of reads of the
// key if ofReads is set, and otherwise the number of its other accesses, so that most lists
// never grow.
func (x *Index) allocateLists(ofReads bool) [][]Entry {
	counts := make([]int, x.slotCount())
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		if (op.F == histories.Read) == ofReads && !op.F.HasSteps() {
			counts[op.Key]++
		}
		if op.F != histories.Txn {
			continue
		}
		for step, end := recorded.StepsOf(x.h, op); step < end; step++ {
			if key, changes := x.h.Data.StepKey(step); changes != ofReads {
				counts[x.slotOf(keyOfStep(key))]++
			}
		}
	}
	all := make([][]Entry, x.slotCount())
	for key, count := range counts {
		all[key] = make([]Entry, 0, count)
	}
	return all
}

// collectWrites returns the writes that did not fail. A delete counts as a write of nil.
func (x *Index) collectWrites(roles *recorded.Roles) [][]Entry {
	all := x.allocateLists(forWrites)
	deletes := slices.Index(x.h.Functions, functions.Delete.Name())
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		if op.Outcome == histories.Failed || !roles.Writes(op) {
			continue
		}
		for a := range Accesses(x.h, op) {
			if int(op.F) == deletes {
				a.Value = model.NilDatum
			}
			if a.Changes() {
				all[x.slotOf(a.Key)] = append(all[x.slotOf(a.Key)], Entry{op, a.Value})
			}
		}
	}
	return all
}

// collectReads returns the successful reads. It skips the operations for which the function includes
// returns false.
func (x *Index) collectReads(includes func(*histories.Operation) bool) [][]Entry {
	return x.appendReads(x.allocateLists(forReads), func(_ Key, read Entry) bool { return includes(read.Operation) })
}

// collectEarlyReads is like collectReads, but returns only early reads of registers. A read is early
// if it returned while the first write of its value was still unacknowledged. Only these few reads
// can be the first proof that a write took effect.
func (x *Index) collectEarlyReads(includes func(*histories.Operation) bool) [][]Entry {
	// Most reads overlap no write of their key. Noticing that is much cheaper than looking up their
	// values. writingUntil has, for each slot, the last completion among the writes that have been
	// sent so far.
	writingUntil := make([]int32, x.slotCount())
	notYetSent := x.h.Operations
	return x.appendReads(make([][]Entry, x.slotCount()), func(key Key, read Entry) bool {
		for ; len(notYetSent) > 0 && notYetSent[0].Invoked < read.Completed; notYetSent = notYetSent[1:] {
			x.noteEndOfWrites(&notYetSent[0], writingUntil)
		}
		isWriteInFlight := writingUntil[x.slotOf(key)] > read.Completed
		if !isWriteInFlight || !includes(read.Operation) {
			return false
		}
		r := x.Register(key)
		return r != nil && r.isEarlyRead(read)
	})
}

// noteEndOfWrites raises ends[slot] to the completion of an operation, for each slot that the
// operation may have changed.
func (x *Index) noteEndOfWrites(op *histories.Operation, ends []int32) {
	if op.F == histories.Read || op.Outcome == histories.Failed {
		return
	}
	for a := range Accesses(x.h, op) {
		if a.Changes() {
			slot := x.slotOf(a.Key)
			ends[slot] = max(ends[slot], op.Completed)
		}
	}
}

// appendReads adds each wanted read to the list of its slot, in order of invocation.
func (x *Index) appendReads(all [][]Entry, wanted func(Key, Entry) bool) [][]Entry {
	for i := range x.h.Operations {
		op := &x.h.Operations[i]
		for a := range Accesses(x.h, op) {
			if e, ok := x.entryOfRead(op, a); ok && wanted(a.Key, e) {
				all[x.slotOf(a.Key)] = append(all[x.slotOf(a.Key)], e)
			}
		}
	}
	return all
}

// IsInformative reports whether a read says anything about its key. A read of nil does not if the
// user has said that such reads are to be skipped.
func (x *Index) IsInformative(read *histories.Operation) bool {
	return !model.SkipsRead(&x.spec, read, model.ActRead)
}

// entryOfRead returns the value that an access read. For a list, that is its last element, or nil if
// the list is empty. ok is false if the access is no successful read, or says nothing about its key.
func (x *Index) entryOfRead(op *histories.Operation, a Access) (_ Entry, ok bool) {
	switch {
	case op.Outcome != histories.Happened || a.Changes():
		return Entry{}, false
	case a.Kind == histories.StepMoved: // a log was assigned to a consumer or taken from it
		return Entry{}, false
	case a.Kind != histories.StepList:
		return Entry{op, a.Value}, op.F != histories.Read || x.IsInformative(op)
	case a.Length == 0:
		return Entry{op, model.NilDatum}, true
	}
	elements := x.listElements()[a.List]
	n, ok := slices.BinarySearch(elements.lengths, a.Length)
	if !ok {
		return Entry{}, false
	}
	return Entry{op, elements.values[n]}, true
}

// listElements has the known elements of a stored list, each with the length of the prefix that it ends.
type listElements struct {
	values  []histories.Datum
	lengths []uint32
}

// collectListElements returns the elements of each list that a transaction read, by the number of the list. To save
// memory, a history stores each read of a list as a Prefix of a longer list that many reads share.
func (x *Index) collectListElements() map[uint32]listElements {
	all := map[uint32]listElements{}
	var found listElements
	for key := range x.h.Data.StepKeys() {
		for _, list := range x.h.Data.StepLists(int32(key)) {
			found = listElements{found.values[:0], found.lengths[:0]}
			x.h.Data.EachOfList(list, func(element histories.Datum, known bool, length uint32) {
				if known {
					found.values = append(found.values, element)
					found.lengths = append(found.lengths, length)
				}
			})
			all[list] = listElements{slices.Clone(found.values), slices.Clone(found.lengths)}
		}
	}
	return all
}
