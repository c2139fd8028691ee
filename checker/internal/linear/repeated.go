package linear

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// beforeSearch tries the rules for a register whose values repeat. One can only prove a violation, and
// the other only that there is none. done is false if neither does.
func (k *keyCheck) beforeSearch(p *model.Program) (out keyOutcome, done bool) {
	if k.engine != verdicts.EngineAuto || !k.spec.Model.Zones || k.share != firstShare {
		return out, false
	}
	if out, done := k.witnessOfRefutation(p); done {
		return out, true
	}
	order := model.OrderByVersions(k.ctx, k.h, p.Calls, k.spec, k.key)
	if order == nil {
		return out, false
	}
	return k.outcomeOfRule(&model.Ruling{Order: order}), true
}

// witnessOfRefutation builds the witness for a violation that model.Refute finds; done is false if it finds none.
func (k *keyCheck) witnessOfRefutation(p *model.Program) (out keyOutcome, done bool) {
	r := model.Refute(k.h, k.ops, p.Calls, k.spec.Start(k.key))
	// In a short history, the search's witness of a stale read also shows where the old value came from.
	if r == nil || (r.Overwriter != nil && isQuickToSearch(p.Calls)) {
		return out, false
	}
	out = keyOutcome{
		keyResult: keyResult{answer: Violated, engine: verdicts.EngineFast},
		failure:   Failure{Key: k.key, Kind: r.Kind, Anchor: noAnchor, Minimal: true},
	}
	witness := []model.Call{*r.Read}
	if r.Overwriter != nil {
		// Every source of the read was over before the overwriter began, so that is an anchor.
		out.failure.Anchor = r.Overwriter.Op
		witness = remainderAfter([]model.Call{*r.Overwriter, *r.Read}, r.Overwriter)
	}
	k.setWitness(&out, &model.Program{Calls: witness, Machine: p.Machine}, witness)
	return out, true
}

// maxQuickOverlap is how many calls may be pending at once in a quick search, which may try each subset of them.
const maxQuickOverlap = 12

// isQuickToSearch reports whether there are few calls, and few of them overlap.
func isQuickToSearch(calls []model.Call) bool {
	if len(calls) > model.FewCalls {
		return false
	}
	var pending []int32 // the completions
	for _, c := range calls {
		pending = slices.DeleteFunc(pending, func(completed int32) bool { return completed < c.Invoked })
		pending = append(pending, c.Completed)
		if len(pending) > maxQuickOverlap {
			return false
		}
	}
	return true
}
