package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
)

// maxListedFaults limits the results of inForceDuring. Faults whose ends are not recorded would
// otherwise pile up, and each takeover would list them all, which takes quadratic time.
const maxListedFaults = 16

// faultIndex finds the faults that were in force during a span of time. The check of an election asks
// that for each takeover, and a long history has thousands of both.
type faultIndex struct {
	// The faults are in three trees, so that inForceDuring can take some of each kind even if it must
	// cut its result short. kills has the faults that end a process, and others has the rest. Both
	// are sorted with the latest fault first.
	kills, others *faultTree
	// heals has the faults whose end may end an overlap, in the order in which they were healed.
	heals *faultTree
}

// newFaultIndex indexes faults, which must be in the order in which they began.
func newFaultIndex(faults []*recorded.Fault) faultIndex {
	var kills, others, heals []*recorded.Fault
	for _, f := range slices.Backward(faults) {
		if f.Kills() {
			kills = append(kills, f)
		} else {
			others = append(others, f)
		}
		if mayEndOverlapByHeal(f) {
			heals = append(heals, f)
		}
	}
	slices.SortFunc(heals, func(a, b *recorded.Fault) int { return cmp.Compare(healingFrom(a), healingFrom(b)) })
	return faultIndex{kills: newFaultTree(kills), others: newFaultTree(others), heals: newFaultTree(heals)}
}

// inForceDuring returns the faults that were in force at some moment of a span, in the order in which
// they began.
//
// If there are many, it returns only the latest kills, the latest other faults, and the first fault
// to be healed. That is enough for all that the conditions ask: whether any fault was a kill, whether
// any was not, and whether any was healed by some time.
func (x faultIndex) inForceDuring(s span) []*recorded.Fault {
	found := x.others.appendInForce(nil, s, maxListedFaults)
	if healed := x.heals.appendInForce(nil, s, 1); len(healed) > 0 && !slices.Contains(found, healed[0]) {
		found = append(found, healed[0])
	}
	found = x.kills.appendInForce(found, s, len(found)+maxListedFaults)
	slices.Reverse(found) // so that the faults of one event keep their order
	slices.SortStableFunc(found, func(a, b *recorded.Fault) int { return cmp.Compare(a.Start, b.Start) })
	return found
}

// faultTree is a balanced tree with a fault in each leaf. The empty tree is nil. A search skips each
// subtree whose extent lies outside the wanted span. The leaves are sorted by time (by the faults'
// beginnings or by their heals), so a search takes logarithmic time for each fault that it finds.
type faultTree struct {
	// extent runs from the first beginning of a fault in the tree to the last end.
	extent      span
	fault       *recorded.Fault
	left, right *faultTree
}

func newFaultTree(faults []*recorded.Fault) *faultTree {
	switch len(faults) {
	case 0:
		return nil
	case 1:
		return &faultTree{extent: span{faults[0].From, faults[0].To}, fault: faults[0]}
	}
	left := newFaultTree(faults[:len(faults)/2])
	right := newFaultTree(faults[len(faults)/2:])
	extent := span{min(left.extent.from, right.extent.from), max(left.extent.to, right.extent.to)}
	return &faultTree{extent: extent, left: left, right: right}
}

// appendInForce appends the first faults that were in force during a span, until the length of the
// list is limit.
func (t *faultTree) appendInForce(found []*recorded.Fault, s span, limit int) []*recorded.Fault {
	switch {
	case t == nil, len(found) == limit, t.extent.from > s.to, t.extent.to < s.from:
		return found
	case t.fault != nil:
		return append(found, t.fault)
	}
	found = t.left.appendInForce(found, s, limit)
	return t.right.appendInForce(found, s, limit)
}
