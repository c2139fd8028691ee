package isolation

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/ddmin"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The limits of the search, in steps. A hundred million take about a second.
const (
	// Without getting further, the search first takes this many before it looks for a
	// violation nearby.
	initialMaxStalledSteps = 1 << 16
	// It gives up when all its parts together have taken this many, plus some for each
	// transaction.
	searchSteps         = 200_000_000
	stepsPerTransaction = 2_000
	// witnessSteps limits the reduction of a witness.
	witnessSteps = 50_000_000
)

// serializer decides whether a partial history without findings is strict serializable.
type serializer struct {
	*history
	versions []olderWrite // by the later writer
	left     int          // steps
}

// findSerialOrder returns the position of each operation in a strict serial order, which the
// caller has to verify, or else a few operations that have no such order. If it gives up,
// both are nil.
func (h *history) findSerialOrder() (positions, witness []int32) {
	z := serializer{history: h, versions: slices.Clone(h.registers.next), left: searchSteps + stepsPerTransaction*len(h.Operations)}
	for _, t := range h.overlaps { // the order of a client binds as the order of versions does
		z.versions = append(z.versions, olderWrite{writer: t.Earlier, by: t.Later})
	}
	slices.SortStableFunc(z.versions, func(a, b olderWrite) int { return cmp.Compare(a.by, b.by) })
	var ops []int32
	for i, taken := range h.taken {
		if taken {
			ops = append(ops, int32(i))
		}
	}
	h.within(func() {
		s := z.newSearch(ops)
		for patience := initialMaxStalledSteps; z.left > 0 && witness == nil; patience *= 2 {
			answer := z.runWithinBudget(s, patience)
			if answer == verdicts.Holds {
				positions = make([]int32, len(h.Operations))
				for n, t := range s.order {
					positions[ops[t]] = int32(n)
				}
				return
			}
			// To fail, a search has to try everything before the violation too. A part fails sooner.
			h.held += s.kept
			witness = z.violationNear(ops, int(s.furthest), patience)
			h.held -= s.kept
			if witness == nil && answer == verdicts.Violated {
				witness = ops
			}
		}
	})
	if witness != nil {
		z.left = witnessSteps
		h.within(func() {
			witness = ddmin.Reduce(witness, func(part []int32) bool { return z.searchPart(part, witnessSteps/16) == verdicts.Violated })
		})
	}
	return positions, witness
}

func (z *serializer) newSearch(ops []int32) *serialOrderSearch {
	p := z.problemOf(ops)
	p.addVersions(ops, z.versions)
	z.left -= 32 * len(ops)
	return newSearch(z.bounds, p)
}

// runWithinBudget is serialOrderSearch.run within the steps that are left.
func (z *serializer) runWithinBudget(s *serialOrderSearch, patience int) verdicts.Answer {
	before := s.steps
	answer := s.findOrder(patience, before+z.left)
	z.left -= s.steps - before
	return answer
}

// searchPart searches a part of the history.
func (z *serializer) searchPart(ops []int32, patience int) verdicts.Answer {
	if z.left <= 0 {
		return verdicts.Undecided
	}
	defer func(before int64) { z.held = before }(z.held)
	return z.runWithinBudget(z.newSearch(ops), patience)
}

// violationNear returns a part of ops around an index that has no order, or nil. A part leaves out
// what its transactions read from others. That only allows more orders, so if the part has none,
// the history has none.
func (z *serializer) violationNear(ops []int32, at, patience int) []int32 {
	for width := 8; width < len(ops); width *= 2 {
		part := z.withSpanningReads(ops, ops[max(0, at-width):min(len(ops), at+width)])
		switch z.searchPart(part, patience) {
		case verdicts.Holds: // a wider part may have no order
		case verdicts.Violated:
			return part
		case verdicts.Undecided:
			return nil
		}
	}
	return nil
}

// withSpanningReads returns a window of ops, with the transactions whose reads may span it. These
// are the ones in or after the window that read a key which the window writes, and got its initial
// value or one written in or before the window. The writers of these values are included too.
func (z *serializer) withSpanningReads(ops, window []int32) []int32 {
	part := slices.Clone(window)
	last := window[len(window)-1]
	written := make([]bool, len(z.keys))
	for _, i := range window {
		for s, to, _ := z.steps(i); s < to; s++ {
			key, changes := z.Data.StepKey(s)
			written[key] = written[key] || changes
		}
	}
	first, _ := slices.BinarySearch(ops, window[0])
	z.left -= len(ops) - first
	for _, i := range ops[first:] {
		z.look()
		for s, to, _ := z.steps(i); s < to; s++ {
			switch key, state, ok := z.external(i, s); {
			case !ok || !written[key]:
			case state == 0:
				part = append(part, i)
			case z.writer(key, state) <= last:
				part = append(part, i, z.writer(key, state))
			}
		}
	}
	slices.Sort(part)
	return slices.Compact(part)
}

// addNoOrder records that some transactions have no strict serial order.
func (r *Result) addNoOrder(h *history, ops []int32) {
	text := fmt.Sprintf("no order of these %d transactions agrees with real time and with what they read, even without the values that others wrote", len(ops))
	if len(h.registers.next) > 0 {
		text += ", if versions give the order of writes"
	}
	r.record(verdicts.StrictSerializable, verdicts.Violated)
	r.Anomalies = append(r.Anomalies, Anomaly{Kind: verdicts.KindNotLinearizable, Ops: ops, Text: text})
	r.Counts[verdicts.KindNotLinearizable]++
}
