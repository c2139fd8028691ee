package model

import "github.com/stalemate-io/stalemate/internal/histories"

// effectOrder returns the order in which everything took effect. The elements pass through the
// queue sorted by deadline. Each enters as early as it can, after the elements before it, and
// leaves as early as it can.
func (q *queueRule) effectOrder() []int32 {
	through := make([]uint64, 0, len(q.elements)+len(q.empty))
	for n := range q.elements {
		through = append(through, uint64(q.elements[n].deadline)<<32|uint64(n))
	}
	const nothing = 1 << 31 // comes after the elements that have to be gone
	for n, before := range q.found {
		through = append(through, uint64(before)<<32|nothing|uint64(n))
	}
	through, _ = sortByHigh(through, nil)

	order := make([]int32, 0, len(q.calls))
	take := func(i int32) {
		if op := q.calls[i].Op; op != NoOp {
			order = append(order, op)
		}
	}
	left := 0
	leaving := int32(0)
	leave := func(entered int, before int32) {
		for ; left < entered; left++ {
			if through[left]&nothing != 0 {
				continue
			}
			e := &q.elements[uint32(through[left])]
			leaving = max(leaving, e.leaveFrom)
			if leaving >= before {
				return
			}
			take(e.dequeue)
		}
	}
	entering := int32(0)
	for at, word := range through {
		if word&nothing != 0 {
			leave(at, histories.Open)
			take(q.empty[uint32(word)&^nothing])
			continue
		}
		e := &q.elements[uint32(word)]
		entering = max(entering, e.enterFrom)
		leave(at, entering)
		take(e.enqueue)
	}
	leave(len(through), histories.Open)
	return order
}
