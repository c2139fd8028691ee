package written

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
)

// allocateLists returns a list for each slot, with room for the reads of its key or for the other operations.
func (x *Index) allocateLists(ofReads bool) [][]Entry {
	counts := make([]int, len(x.h.Keys))
	for i := range x.h.Operations {
		if op := &x.h.Operations[i]; (op.F == histories.Read) == ofReads && !op.F.HasSteps() {
			counts[op.Key]++
		}
	}
	all := make([][]Entry, x.slotCount())
	for key, count := range counts {
		all[key] = make([]Entry, 0, count)
	}
	return all
}

func (x *Index) collectWrites(roles *recorded.Roles) [][]Entry {
	all := x.allocateLists(false)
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

func (x *Index) collectReads(includes func(*histories.Operation) bool) [][]Entry {
	return x.appendReads(x.allocateLists(true), func(_ Key, read Entry) bool { return includes(read.Operation) })
}

// collectEarlyReads returns the reads of registers that came before the acknowledgement of their value's first write. Only
// those few can make a write known.
func (x *Index) collectEarlyReads(includes func(*histories.Operation) bool) [][]Entry {
	// Most reads overlap no write of their key. Noticing that is much cheaper than looking up their values.
	writingUntil := make([]int32, x.slotCount())
	unseen := x.h.Operations
	return x.appendReads(make([][]Entry, x.slotCount()), func(key Key, read Entry) bool {
		for ; len(unseen) > 0 && unseen[0].Invoked < read.Completed; unseen = unseen[1:] {
			x.noteEndOfWrites(&unseen[0], writingUntil)
		}
		if writingUntil[x.slotOf(key)] <= read.Completed || !includes(read.Operation) {
			return false
		}
		r := x.Register(key)
		return r != nil && r.isEarlyRead(read)
	})
}

// noteEndOfWrites raises the position in each slot that an operation may have changed to the operation's completion.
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

// IsInformative reports whether a read says anything about its key. Under some options, a read of nil does not.
func (x *Index) IsInformative(read *histories.Operation) bool {
	return !model.SkipsRead(&x.spec, read, model.ActRead)
}

// entryOfRead returns what an access read. The last element of a list stands for the list.
func (x *Index) entryOfRead(op *histories.Operation, a Access) (_ Entry, ok bool) {
	switch {
	case op.Outcome != histories.Happened || a.Changes() || a.Kind == histories.StepMoved:
		return Entry{}, false
	case a.Kind != histories.StepList:
		return Entry{op, a.Value}, op.F != histories.Read || x.IsInformative(op)
	case a.Length == 0:
		return Entry{op, model.NilDatum}, true
	}
	last, ok := x.lastElements()[a.Prefix]
	return Entry{op, last}, ok
}

func (x *Index) collectLastElements() map[histories.Prefix]histories.Datum {
	last := map[histories.Prefix]histories.Datum{}
	for key := range x.h.Data.StepKeys() {
		for _, list := range x.h.Data.StepLists(int32(key)) {
			x.h.Data.EachOfList(list, func(element histories.Datum, known bool, length uint32) {
				if known {
					last[histories.Prefix{List: list, Length: length}] = element
				}
			})
		}
	}
	return last
}
