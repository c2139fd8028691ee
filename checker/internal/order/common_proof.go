package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// Leaving out a read, or forgetting the outcome of an update, only allows more orders. So a part of a history that has no
// order proves that the whole has none, even if the search of the whole gave up. This file finds a small such part.

// findProof returns the result of a search that found no order. answer says whether it has tried all orders.
func (f *commonFinder) findProof(failed *commonSearch, answer linear.Answer) CommonOrder {
	calls := f.calls
	for _, distance := range []int{8, 0, 128} {
		if near := f.tryRefute(failed.callsNearDeadEnd(distance), failed.final); near != nil {
			calls = near
			answer = linear.Violated
			break
		}
	}
	if answer != linear.Violated {
		return CommonOrder{Answer: linear.Undecided}
	}
	calls = f.shrinkProof(calls, isRead, failed.final)
	calls = f.shrinkProof(calls, isKnownUpdate, failed.final)
	result := CommonOrder{Answer: linear.Violated}
	reads := operationsOf(calls, isRead)
	result.Proof = append(operationsOf(calls, isKnownUpdate), reads...)
	switch {
	case failed.final == beforeAllCalls && len(calls) <= model.MaxProofOpsShown:
		// A read may return a later write of its own client. It then has no order even alone, which updatesSeenBy needs.
		result.Proof = operationsOf(calls, func(*keyedCall) bool { return true })
	case len(result.Proof) <= model.MaxProofOpsShown:
		result.Proof = append(result.Proof, f.updatesSeenBy(calls, failed.final)...)
	}
	for _, c := range calls {
		if shownBy, isRewritten := f.keys[c.key].shownBy[c.Op]; isRewritten {
			result.Proof = append(result.Proof, shownBy)
		}
	}
	slices.Sort(result.Proof)
	result.Proof = slices.Compact(result.Proof)
	if len(result.Proof) > model.MaxProofOpsShown && len(reads) > 0 {
		result.Proof = reads
		result.OmitsUpdates = true
	}
	return result
}

// tryRefute returns nil unless a search shows that some calls have no order. Then it returns them without the useless ones.
func (f *commonFinder) tryRefute(calls []keyedCall, final int32) (refuted []keyedCall) {
	s := f.newSearch(calls, final)
	answer := s.run(f.steps)
	f.steps = s.steps - setupStepsPerCall*len(calls)
	if answer != linear.Violated {
		return nil
	}
	for i, c := range calls {
		if !s.isUseless[i] {
			refuted = append(refuted, c)
		}
	}
	return refuted
}

func isRead(c *keyedCall) bool        { return c.IsRead() }
func isKnownUpdate(c *keyedCall) bool { return c.Known && !c.IsRead() }

func operationsOf(calls []keyedCall, wanted func(*keyedCall) bool) (ops []int32) {
	for i := range calls {
		if wanted(&calls[i]) {
			ops = append(ops, calls[i].Op)
		}
	}
	return ops
}

// callsNearDeadEnd returns the reads that blocked the longest order, a number of reads of the same observers before and
// after each, and the updates that can matter to these.
func (s *commonSearch) callsNearDeadEnd(distance int) []keyedCall {
	isNear := make([]bool, len(s.calls))
	for _, blocked := range s.blocked {
		for _, direction := range []int32{-1, 1} {
			count := 0
			for i := blocked; i >= 0 && int(i) < len(s.calls) && count <= distance; i += direction {
				if s.calls[i].IsRead() && (!s.calls[blocked].IsRead() || s.calls[i].observer == s.calls[blocked].observer) {
					isNear[i] = true
					count++
				}
			}
		}
	}
	var calls []keyedCall
	for i, c := range s.calls {
		if isNear[i] || !c.IsRead() {
			calls = append(calls, c)
		}
	}
	return withoutUnreadUpdates(calls)
}

// withoutUnreadUpdates removes the updates that no read can have seen, because their key has no reads or because they began
// after the last read. An earlier update may have depended on a later one, so it loses its outcome if the two overlap.
// Each call with seesState counts as a read here.
func withoutUnreadUpdates(calls []keyedCall) []keyedCall {
	lastRead := int32(-1)
	isKeyRead := map[int32]bool{}
	for i := range calls {
		if c := &calls[i]; c.seesState && c.Known {
			isKeyRead[c.key] = true
			lastRead = max(lastRead, c.Completed)
		}
	}
	calls = slices.DeleteFunc(calls, func(c keyedCall) bool { return !isKeyRead[c.key] || c.Invoked > lastRead })
	for i := range calls {
		if c := &calls[i]; c.Completed > lastRead {
			c.Forget()
		}
	}
	return calls
}

// shrinkProof forgets as many of the selected calls as it can while the rest has no order. It tries all of them, then each
// half, each quarter and so on, and stops when it has had to keep more parts than a report can show.
func (f *commonFinder) shrinkProof(calls []keyedCall, isSelected func(*keyedCall) bool, final int32) []keyedCall {
	kept := 0
	for size := len(operationsOf(calls, isSelected)); size >= 1 && kept <= model.MaxProofOpsShown; size /= 2 {
		kept = 0
		for part := range slices.Chunk(operationsOf(calls, isSelected), size) {
			if f.steps <= 0 {
				return calls
			}
			rest := forgetCalls(calls, func(c *keyedCall) bool { return isSelected(c) && part[0] <= c.Op && c.Op <= part[len(part)-1] })
			if refuted := f.tryRefute(rest, final); refuted != nil {
				calls = refuted
			} else {
				kept++
			}
		}
	}
	return calls
}

// forgetCalls returns a copy of calls without some reads, and without the outcomes of some updates.
func forgetCalls(calls []keyedCall, isForgotten func(*keyedCall) bool) []keyedCall {
	rest := make([]keyedCall, 0, len(calls))
	for i := range calls {
		c := calls[i]
		if isForgotten(&calls[i]) {
			if c.IsRead() {
				continue
			}
			c.Forget()
		}
		rest = append(rest, c)
	}
	return withoutUnreadUpdates(rest)
}

// updatesSeenBy returns an update for each read of a proof that makes the state which the read returned. A proof needs
// only the invocation of such an update, but nobody could follow it without.
func (f *commonFinder) updatesSeenBy(proof []keyedCall, final int32) (updates []int32) {
	for _, read := range operationsOf(proof, isRead) {
		s := f.newSearch(forgetCalls(proof, func(c *keyedCall) bool { return c.IsRead() && c.Op != read }), final)
		if s.run(commonSteps) != linear.Holds {
			continue
		}
		at := slices.IndexFunc(s.placements, func(p placement) bool { return s.calls[p.call].Op == read })
		if at > 0 {
			updates = append(updates, s.calls[s.placements[at-1].call].Op)
		}
	}
	return updates
}
