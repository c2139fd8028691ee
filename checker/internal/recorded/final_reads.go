package recorded

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Settled reports whether the nodes returned the same lists before the final reads.
func Settled(h *histories.History) bool {
	return !slices.ContainsFunc(h.Faults, func(e histories.Event) bool {
		return e.F == "final-reads" && slices.Contains(e.Extra, histories.Field{Name: "settled", Value: histories.Bool(false)})
	})
}

// LastReads returns, by key, the transactions that read it after the system had settled.
// It has only the keys that every node returned then.
func LastReads(h *histories.History) map[int32][]int32 {
	if !Settled(h) {
		return nil
	}
	final, last, nodes := FinalReads(h), map[int32][]int32{}, map[int16]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome == histories.Happened || (op.Outcome == histories.Unknown && op.Node != 0) { // a node that is not known never answered
			nodes[op.Node] = true
		}
		for n, to, _ := h.Data.Steps(op.Result); n < to && op.Invoked > final; n++ {
			if key, changes := h.Data.StepKey(n); !changes {
				last[key] = append(last[key], int32(i))
			}
		}
	}
	maps.DeleteFunc(last, func(_ int32, reads []int32) bool {
		answered := map[int16]bool{}
		for _, i := range reads {
			answered[h.Operations[i].Node] = true
		}
		return len(answered) < len(nodes)
	})
	return last
}

// ElementsRead returns the list elements that were read by the transactions for which isIncluded is
// true, both as a set and in a fixed order.
func ElementsRead(h *histories.History, isIncluded func(*histories.Operation) bool) (read map[KeyedDatum]bool, inOrder []KeyedDatum) {
	// To save memory, many reads share one stored list. A read has the number of that list (Step.List),
	// and the length in bytes of the prefix that it returned (Step.Length). So it is enough to look at
	// the longest read of each stored list.
	longest := map[uint32]histories.Step{}
	for i := range h.Operations {
		op := &h.Operations[i]
		for n, to, _ := h.Data.Steps(op.Result); n < to && isIncluded(op); n++ {
			if s := h.Data.Step(n); s.Kind == histories.StepList && s.Length > longest[s.List].Length {
				longest[s.List] = s
			}
		}
	}
	read = map[KeyedDatum]bool{}
	for _, list := range slices.Sorted(maps.Keys(longest)) {
		s := longest[list]
		// For each element, length is the length of the prefix that ends with the element. known is false
		// if the value occurs nowhere else in the history, so that no transaction appended it.
		h.Data.EachOfList(list, func(element histories.Datum, known bool, length uint32) {
			if e := (KeyedDatum{s.Key, element}); known && length <= s.Length && !read[e] {
				read[e] = true
				inOrder = append(inOrder, e)
			}
		})
	}
	return read, inOrder
}
