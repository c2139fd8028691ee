package order

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Final reads are the reads that begin after the system has settled. Ordered lag needs an order in
// which none of them is stale. If a key has only one order, its stale reads answer that. If the
// order was chosen, and the choice leaves a final read stale, the key is ordered again, with the
// rule that a final read follows everything that was over before it began. That rule is a part of
// the definition, so a flaw which it causes shows that every order leaves some final read stale.
//
//	write 1  |------|
//	write 2    |------|
//	                     the system has settled
//	read 1                 |--|  at node a
//	read 2                 |--|  at node b
//
// Without the read at b, the order 2, 1 leaves no read stale. With it, one of the two reads is stale
// whichever write comes last.

// orderWithFreshFinalReads returns an order of a key in which no final read is stale. If it finds none, it returns
// the given order, with the proof or with the reason why there is no proof.
func (r *resolver) orderWithFreshFinalReads(reg *registerOrder, final int32) *registerOrder {
	isFinal := func(s StaleRead) bool { return r.view.History.Operations[s.Op].Invoked > final }
	// Another order can only help if this one is valid, and was one of several.
	hasChoice := reg.chosen && reg.Undecided == "" && len(reg.Flaws) == 0
	if final == histories.Open || !hasChoice {
		return reg
	}
	if slices.ContainsFunc(reg.byRules().stale, isFinal) { // it is stale in every order
		return reg
	}
	stale := r.staleOnKey(reg)
	first := slices.IndexFunc(stale, isFinal)
	if first < 0 {
		return reg
	}
	ops := r.view.Keys[reg.key]
	seen := xslices.LookUpAll(ops, r.stateOf)
	retry := *r
	retry.final = final
	retry.forgetStates(reg.key)
	fresh := retry.resolveKey(reg.key)
	retry.checkKey(fresh)
	fresh = retry.searchOrder(fresh)
	switch why := cmp.Or(fresh.Undecided, fresh.unplaced, fresh.doubt); {
	case len(fresh.Flaws) > 0:
		reg.stuck = r.stuckIn(fresh.Flaws[0].Ops, stale[first], final)
	case why != "":
		reg.doubt = "whether a final read was stale is not decided: " + why
	default:
		fresh.chosen, fresh.before = true, reg.byRules()
		return fresh
	}
	for n, i := range ops {
		r.stateOf[i] = seen[n]
	}
	return reg
}

// Stuck is a final read that missed a value. If it has a proof, either it or another final read in
// the proof is stale in every order.
type Stuck struct {
	StaleRead
	Proof []int32
}

// stuckIn returns the last final read of a proof, with the last other value that was known before it.
// If there is none, it returns the given read.
func (r *resolver) stuckIn(proof []int32, otherwise StaleRead, final int32) *Stuck {
	h := r.view.History
	slices.Sort(proof)
	for _, read := range slices.Backward(proof) {
		finalRead := &h.Operations[read]
		if !r.isRead(read) || finalRead.Invoked <= final {
			continue
		}
		for _, missed := range slices.Backward(proof) {
			earlier := &h.Operations[missed]
			if earlier.Key == finalRead.Key && earlier.Precedes(finalRead) && WroteOrSaw(earlier) != finalRead.Result {
				return &Stuck{StaleRead{Op: read, Missed: missed, Lag: Lag(h, missed, read)}, proof}
			}
		}
	}
	return &Stuck{otherwise, proof}
}

// maxFinalEdges limits the work of relateFinal.
const maxFinalEdges = 1 << 22

// relateFinal adds the edges that follow from final reads. A final read is not stale, so the state
// that it returned comes after every other state that was known when it began. Of the final reads
// of one state only the last to begin is used, since its edges include the edges of the other reads.
func (r *resolver) relateFinal(reg *registerOrder, rel *statePartialOrder) {
	if r.final == histories.Open {
		return
	}
	ops := r.view.History.Operations
	last := map[int32]int32{}
	for _, i := range r.view.Keys[reg.key] {
		if r.isRead(i) && r.stateOf[i] != noState && ops[i].Invoked > r.final {
			last[r.stateOf[i]] = i
		}
	}
	if len(last)*len(reg.states) > maxFinalEdges {
		reg.doubt = "too many values were written after the final reads began" + OnKey(r.view.History, reg.key)
		return
	}
	first := r.firstKnown(reg)
	for _, s := range sortedKeys(last) {
		for older, i := range first {
			if i != noOp && int32(older) != s && ops[i].Precedes(&ops[last[s]]) {
				rel.edges = append(rel.edges, edge{int32(older), s, [2]int32{i, last[s]}})
			}
		}
	}
}
