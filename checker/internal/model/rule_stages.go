package model

// orderStage is the place of a call in an order that is only partly fixed: levels one after
// another, and within each level any order.
type orderStage struct {
	level int32
	later bool // it may take effect at a higher level too
}

// inStages sorts the calls in an order that respects their stages and real time. If there
// is none it returns two calls instead: one that completed before another of a lower
// level began.
func inStages(calls []Call, stages []orderStage) (order []int32, over, began int32) {
	ends := ByCompletion(calls)
	words := make([]uint64, 0, len(calls))
	highest, over := int32(0), noCall // among completed calls
	for i := range calls {
		for ; len(ends) > 0 && calls[ends[0]].Completed < calls[i].Invoked; ends = ends[1:] {
			if level := stages[ends[0]].level; level > highest {
				highest = level
				over = ends[0]
			}
		}
		if stages[i].level < highest && !stages[i].later {
			return nil, over, int32(i)
		}
		words = append(words, uint64(max(stages[i].level, highest))<<32|uint64(i))
	}
	words, _ = sortByHigh(words, nil)
	order = make([]int32, len(words))
	for n, word := range words {
		order[n] = calls[uint32(word)].Op
	}
	return order, noCall, noCall
}
