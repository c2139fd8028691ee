package order

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// After each move, a commonSearch looks at the next reads of the key's observers. With a thousand replicas that would
// take most of its time. But a read of a register fits only one value, and few observers wait for that.

// minIndexedObservers is the number of observers of a key from which it pays to look up reads by their values.
const minIndexedObservers = 8

// readsOfInterest returns the lists in k.reads that are worth trying. Such a list may have a read that fits the state of
// the key, or a read of the value of an unknown update that can be next. The result is valid until the next call.
func (s *commonSearch) readsOfInterest(k *searchedKey) []callList {
	register, isRegister := k.rules.(*registerRules)
	isIndexed := isRegister && register.versioned == nil && len(k.reads) >= s.minIndexedObservers
	if !isIndexed {
		return k.reads
	}
	lists := s.interesting[:0]
	workLeft := len(k.reads) / 2
	addReadsOf := func(value uint64) {
		workLeft--
		for i := range register.needs[value].all() {
			if workLeft--; workLeft < 0 {
				return
			}
			if s.calls[i].IsRead() {
				lists = append(lists, k.reads[s.listOfRead[i]])
			}
		}
	}
	addReadsOf(k.state)
	until := histories.Open
	if first := k.updates.first(); first != noCall {
		until = s.calls[first].Completed
	}
	for last := range k.lastOfShapes.all() {
		if workLeft < 0 || s.shapes[last].firstInvoked > until {
			break
		}
		addReadsOf(s.calls[last].Left())
	}
	s.interesting = lists
	if workLeft < 0 { // the values repeat too often
		return k.reads
	}
	slices.SortFunc(lists, func(a, b callList) int { return cmp.Compare(a.head, b.head) })
	return slices.Compact(lists)
}
