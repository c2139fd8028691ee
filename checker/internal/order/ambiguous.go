package order

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The rules and the graph leave a history of registers undecided if a read may have returned several writes, or if a cycle
// rests on an order of writes that was only chosen. This file decides such histories in two steps.

// decideDespiteAmbiguity tries to decide an undecided result. Reads after the position final should not be stale.
func (res *Result) decideDespiteAmbiguity(final int32) {
	if flaws := res.flawsOfUnambiguousReads(); len(flaws) > 0 {
		res.Answer = linear.Violated
		res.Flaws = flaws
		return
	}
	r := res.resolver
	search := func(final int32) CommonOrder {
		return FindCommonOrder(r.view, r.spec, final, func(int64) bool { return r.ctx.Err() != nil })
	}
	if res.hasStaleFinalRead(final) {
		final = histories.Open // the caller knows that already, and Answer does not include it
	}
	found := search(final)
	if found.Answer != linear.Holds && final != histories.Open {
		withFinalReads := found
		found = search(histories.Open)
		if found.Answer == linear.Holds && !res.addStuck(withFinalReads, final) {
			return
		}
	}
	switch found.Answer {
	case linear.Holds:
		res.Answer = linear.Holds
		res.Reason = ""
		res.sequence = found.Sequence
	case linear.Violated:
		res.Answer = linear.Violated
		res.Flaws = []Flaw{flawOfSearch(r.view.History, found)}
	case linear.Undecided:
		res.Reason = cmp.Or(found.Bug, res.Reason)
	}
}

// flawsOfUnambiguousReads applies the rules and the graph again, without the reads that may have returned several writes.
// Such a read then hides no cycle among the others, however long the history is.
func (res *Result) flawsOfUnambiguousReads() []Flaw {
	wasSearched := func(reg *registerOrder) bool { return reg != nil && (reg.before != nil || reg.Undecided != "") }
	if !slices.ContainsFunc(res.Registers, wasSearched) {
		return nil
	}
	r := newResolver(res.resolver.view, res.resolver.spec)
	r.ctx = res.resolver.ctx
	r.skipsAmbiguous = true
	partial := r.findOrder(func(reg *registerOrder) *registerOrder { return reg })
	for i := range partial.Flaws {
		partial.Flaws[i].foundIn = partial
	}
	return partial.Flaws
}

func (res *Result) hasStaleFinalRead(final int32) bool {
	isFinal := func(s StaleRead) bool { return res.resolver.view.History.Operations[s.Op].Invoked > final }
	return len(res.Stuck) > 0 || slices.ContainsFunc(res.Registers, func(reg *registerOrder) bool {
		return reg != nil && slices.ContainsFunc(reg.byRules().stale, isFinal)
	})
}

// addStuck records the proof that every order leaves a final read stale, and reports whether there is one.
func (res *Result) addStuck(found CommonOrder, final int32) bool {
	if found.Answer != linear.Violated {
		return false
	}
	stuck := res.resolver.stuckIn(found.Proof, StaleRead{Op: noOp}, final)
	if stuck.Op == noOp {
		return false
	}
	res.Stuck = append(res.Stuck, *stuck)
	return true
}

// flawOfSearch returns the flaw of a violation. Its last operation is a read, if it has one.
func flawOfSearch(h *histories.History, found CommonOrder) Flaw {
	last := found.LastRead(h)
	f := Flaw{Kind: verdicts.KindConflict, Key: h.Operations[last].Key, Observer: noObserver, Searched: true, Why: noOrderOfThese}
	f.Ops = append(slices.DeleteFunc(found.Proof, func(i int32) bool { return i == last }), last)
	if slices.ContainsFunc(f.Ops, func(i int32) bool { return h.Operations[i].Key != f.Key }) {
		f.Kind = verdicts.KindFork
		f.Key = NoKey
	}
	if found.OmitsUpdates && len(f.Ops) <= model.MaxProofOpsShown {
		f.Why = "no order of the writes so far agrees with these reads"
	}
	return f
}
