package catalog

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file says which states a final read of a register, a set or a counter may return under
// eventual consistency.

// finalReadCheck examines the result of one final read. It returns the state in a form that can be
// compared with other reads, and a phrase that says what is wrong with it, or "".
//
// Each model builds a finalReadCheck from the key's initial value and two lists of changes. The
// acknowledged changes must have taken effect. The optional changes may have, like a write that timed out.
type finalReadCheck func(read histories.Value) (state histories.Value, wrong string)

// checkFinalRegister accepts any written value, since any write may win under "last write wins"
// with clocks that differ. It accepts the initial value only if no write was acknowledged.
func checkFinalRegister(_ *histories.History, initial histories.Value, acknowledged, optional []histories.Value) finalReadCheck {
	return func(read histories.Value) (histories.Value, string) {
		if slices.Contains(acknowledged, read) || slices.Contains(optional, read) || (read == initial && len(acknowledged) == 0) {
			return read, ""
		}
		return read, "returned none of the written values"
	}
}

// checkFinalSet accepts a set that has every acknowledged element, and no element that was never
// added.
func checkFinalSet(h *histories.History, initial histories.Value, acknowledged, optional []histories.Value) finalReadCheck {
	initial.EachElement(func(v histories.Value) { acknowledged = append(acknowledged, v) })
	added := map[histories.Value]bool{}
	for _, v := range slices.Concat(acknowledged, optional) {
		added[v] = true
	}
	return func(read histories.Value) (state histories.Value, wrong string) {
		has := map[histories.Value]bool{}
		read.EachElement(func(v histories.Value) {
			has[v] = true
			if !added[v] && wrong == "" {
				wrong = "has the element " + h.Label(v) + ", which was not added"
			}
		})
		if n := slices.IndexFunc(acknowledged, func(v histories.Value) bool { return !has[v] }); n >= 0 {
			wrong = "lacks the element " + h.Label(acknowledged[n])
		}
		return histories.Set(slices.Collect(maps.Keys(has))...), wrong
	}
}

// checkFinalCounter accepts the sum of all acknowledged additions and any subset of the optional ones.
// It returns nil if there are too many such sums to list.
func checkFinalCounter(_ *histories.History, initial histories.Value, acknowledged, optional []histories.Value) finalReadCheck {
	// Each optional addition can double the number of sums, so limit the memory and the time.
	const maxSums, maxSteps = 1 << 20, 1 << 26
	number := func(v histories.Value) int64 { n, _ := v.AsInt(); return n }
	sum := number(initial)
	for _, v := range acknowledged {
		sum += number(v)
	}
	sums := []int64{sum}
	possible := map[int64]bool{sum: true}
	steps := 0
	for _, v := range optional {
		if steps += len(sums); steps > maxSteps || len(sums) > maxSums {
			return nil
		}
		for _, s := range sums {
			if s += number(v); !possible[s] {
				sums = append(sums, s)
				possible[s] = true
			}
		}
	}
	return func(read histories.Value) (histories.Value, string) {
		if possible[number(read)] {
			return histories.Int(number(read)), ""
		}
		wrong := fmt.Sprintf("returned %d, but the acknowledged additions make %d", number(read), sum)
		if len(optional) > 0 {
			wrong += ", and no choice of the others makes up the difference"
		}
		return read, wrong
	}
}
