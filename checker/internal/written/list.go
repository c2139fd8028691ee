package written

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Transactions may append elements to a list, and read the whole list. The index mostly treats such a
// list as a register that holds its last element. That overlooks a gap before the last element, as in a
// split brain:
//
//	append 1 at n1; append 2 at n2; append 3 at n1
//	read [1 3] at n1    ends with the newest element, but missed the append of 2
//
// This file finds such gaps. To save memory, many reads share one stored list, which is kept as text.
// Each read has only the length in bytes of the prefix that it returned. For example, the stored list
// "1 3" serves the read [1] with length 1, and the read [1 3] with length 3. So the gaps are computed
// once for each stored list, and a read looks up its gap by its length.

// listGaps tells which append a read of one stored list missed first. For the stored list [1 3]
// above, it is:
//
//	append   minLength
//	1        1            a read of length 0 misses this append
//	2        notInList    every read of this list misses this append
//
// The appends are in the order in which they became known, by their acknowledgement or by the first
// read of them. The table ends at the first append that the stored list lacks, since no read can get
// past that entry.
type listGaps []appendInList

type appendInList struct {
	// shownBy is the first operation to show that the append took effect.
	shownBy *histories.Operation
	// minLength is how long a prefix of the list must be to contain this element, and all that were
	// known earlier.
	minLength uint32
}

// notInList is the minLength of an element that no prefix contains.
const notInList = math.MaxUint32

// firstMissedByPrefix returns the first operation to show an element that a prefix of the list lacks,
// or nil.
func (g listGaps) firstMissedByPrefix(length uint32) *histories.Operation {
	if i := sort.Search(len(g), func(i int) bool { return g[i].minLength > length }); i < len(g) {
		return g[i].shownBy
	}
	return nil
}

// collectListGaps returns the gaps of every stored list, by the number of the list.
func (x *Index) collectListGaps() map[uint32]listGaps {
	all := map[uint32]listGaps{}
	for key := range int32(len(x.h.Data.StepKeys())) {
		lists := x.h.Data.StepLists(key)
		if len(lists) == 0 || x.Register(keyOfStep(key)) == nil {
			continue
		}
		appends := x.Register(keyOfStep(key)).provenWritesInOrder()
		for _, list := range lists {
			all[list] = x.findGaps(list, appends)
		}
	}
	return all
}

// provenWritesInOrder returns the values that are known to have been written, in the order in which
// they became known. The operation of each entry is the one that made the value known: the
// acknowledged write, or an earlier read of the value.
func (r *Register) provenWritesInOrder() (proven []Entry) {
	for n, write := range r.writes {
		if proof := r.firstProofOf(int32(n)); proof != nil {
			proven = append(proven, Entry{proof, write.Datum})
		}
	}
	slices.SortFunc(proven, func(a, b Entry) int { return cmp.Compare(a.Completed, b.Completed) })
	return proven
}

// findGaps returns the listGaps of one stored list. appends is the result of provenWritesInOrder.
func (x *Index) findGaps(list uint32, appends []Entry) (gaps listGaps) {
	elements := x.listElements()[list]
	placeOf, _ := model.FirstPlaces(elements.values)
	gaps = make(listGaps, 0, min(len(appends), len(elements.values)+1))
	needed := uint32(0)
	for _, proven := range appends {
		if place := placeOf(proven.Datum); place >= 0 {
			needed = max(needed, elements.lengths[place])
		} else {
			needed = notInList
		}
		gaps = append(gaps, appendInList{proven.Operation, needed})
		if needed == notInList {
			break
		}
	}
	return gaps
}
