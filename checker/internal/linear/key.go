package linear

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// keyCheck decides one key: it selects the engine, and builds a witness for a violation.
type keyCheck struct {
	ctx    context.Context
	h      *histories.History
	ops    []int32
	spec   *model.Spec
	key    int32
	engine verdicts.Engine
	memory int64 // that searches may use
	share  int64 // by which the limits are divided
	zones  *model.Zones
	// skipsProofs is set if earlier keys have given enoughProofs.
	skipsProofs bool
	keepsOrder  bool // see Options.KeepsOrders
	// proofSteps limits the reduction of a witness, and separately its confirmation.
	proofSteps int64
	// suspended is the search of a user's model that an earlier round has left, or nil. If maySuspend is set, there is
	// enough memory to keep it for the next round.
	suspended  model.Search
	maySuspend bool
	patience   int64 // see Options.Patience
	// needsRules is set if the rules are tried although the key begins with the whole budget.
	needsRules bool
	// original, if not nil, is the key from which this one was rewritten, and source holds the
	// index that each operation has there.
	original *keyCheck
	source   []int32
}

// newBudget returns a budget of the given steps, with this key's share of the memory.
func (k *keyCheck) newBudget(steps int64) *searchBudget {
	return &searchBudget{memory: k.memory / k.share, steps: steps}
}

// decideKey decides the key. With engine auto it tries zones first, if they support the model,
// then other rules and the windowed search if written values repeat, and porcupine if too
// many calls are pending at once for that.
func (k *keyCheck) decideKey() keyOutcome {
	if k.ctx.Err() != nil {
		return keyOutcome{keyResult: keyResult{answer: Undecided, reason: whyContextEnded(k.ctx.Err())}}
	}
	if k.engine == verdicts.EngineAuto && k.spec.Model.IsUserDefined {
		return k.decideUserModel()
	}
	if mayUseRules := k.engine == verdicts.EngineAuto || k.engine == verdicts.EngineFast; mayUseRules && k.spec.Model.Narrow != nil {
		if k.ops = k.spec.Model.Narrow(k.h, k.ops, k.spec.Start(k.key)); k.ops == nil {
			return keyOutcome{keyResult: keyResult{answer: Holds, engine: verdicts.EngineFast}}
		}
	} else if k.engine == verdicts.EngineAuto && k.spec.Model.Rewrite != nil {
		if out, done := k.asRegister(); done {
			return out
		}
	} else if mayUseRules && (k.share == firstShare || k.needsRules) { // only on the first attempt, since a larger budget does not help them
		if out, done := k.tryFastEngines(); done {
			return out
		}
	}
	p, err := model.Compile(k.h, k.ops, k.spec, k.key)
	if err != nil {
		return k.uncheckedOutcome(err)
	}
	if out, done := k.beforeSearch(&p); done {
		return out
	}
	var out keyOutcome
	usePorcupine := k.engine == verdicts.EnginePorcupine
	if !usePorcupine {
		out = k.searchWindowed(&p, windowedSteps/k.share+windowedCallSteps*int64(len(p.Calls)))
		usePorcupine = k.engine == verdicts.EngineAuto && out.hasTooManyPending
	}
	if usePorcupine {
		b := k.newBudget(porcupineSteps / k.share)
		if k.engine == verdicts.EnginePorcupine && k.share == 1 {
			b.steps = 0 // limited by time only
		}
		out.keyResult = porcupineKey(k.ctx, &p, b)
		out.engine, out.starved = verdicts.EnginePorcupine, b.wasExceeded()
		if out.answer == Violated && k.engine == verdicts.EnginePorcupine {
			// porcupine does not report where it failed; the windowed search does, unless
			// too many calls were pending for it.
			found := windowedKey(k.ctx, &p, k.newBudget(windowedSteps/k.share))
			if found.answer == Holds {
				out.answer = Undecided
				out.reason = EnginesDisagree
				return out
			}
			out.failedAt = found.failedAt // 0, so no cut, if it is undecided
		}
	}
	if out.answer != Violated {
		return out
	}
	out.kind = k.spec.Model.Violation
	out.fails = p.Calls
	k.buildProof(&out, &p)
	return out
}

// searchWindowed runs the windowed search, and confirms the order that it finds.
func (k *keyCheck) searchWindowed(p *model.Program, steps int64) (out keyOutcome) {
	b := k.newBudget(steps)
	search := newWindow(p, b, allReductions, beamWidth)
	out.keyResult = search.walkHistory(k.ctx)
	out.engine, out.starved = verdicts.EngineWindowed, b.wasExceeded()
	if out.answer == Holds {
		if err := k.confirmOrder(&out, search.finalOrder()); err != nil {
			return k.uncheckedOutcome(err)
		}
	}
	return out
}

// buildProof builds the proof of a violation. The verdict does not depend on it: a bug there
// does not cost the answer.
func (k *keyCheck) buildProof(out *keyOutcome, p *model.Program) {
	out.failure.Key = k.key
	out.failure.Kind = cmp.Or(out.kind, model.ViolationOrder)
	out.failure.Anchor = noAnchor
	out.failure.failedAt = out.failedAt
	defer func() { _ = recover() }()
	k.buildConfirmedWitness(out, p)
}

// tryFastEngines tries the zones, or the rule of the model; done is false if they do not apply and
// another engine may be tried.
func (k *keyCheck) tryFastEngines() (out keyOutcome, done bool) {
	out.engine = verdicts.EngineFast
	if !k.spec.Model.Zones {
		return k.applyRule()
	}
	violation, err := k.zones.Check(k.h, k.ops, k.spec, k.key)
	var notUnique *model.NotUniqueError
	if errors.As(err, &notUnique) && k.engine == verdicts.EngineAuto {
		return out, false
	}
	if err == nil && violation == nil {
		err = k.confirmOrder(&out, k.zones.Order())
	}
	if err != nil {
		return k.uncheckedOutcome(err), true
	}
	if violation == nil {
		out.answer = Holds
		return out, true
	}
	out.answer = Violated
	out.kind = violation.Kind
	if k.skipsProofs && k.original == nil {
		out.proofSkipped = true
		out.failure = Failure{Key: k.key, Kind: cmp.Or(out.kind, model.ViolationOrder), Anchor: noAnchor}
		violation.AsWrite = nil // only a search could tell whether that weaker form is still a violation
		k.setWitness(&out, &model.Program{}, k.zones.Calls(violation))
		return out, true
	}
	p := model.Program{Machine: model.RegisterMachine{Initial: uint64(k.spec.Start(k.key))}}
	out.fails = k.reducedZoneViolation(violation, &p)
	k.buildProof(&out, &p)
	return out, true
}

// reducedZoneViolation returns the operations of a violation that zones found, reduced to as few as
// still are a violation. Treating a compare-and-set as a write allows more orders, which
// can be too many; then it is kept as it is.
func (k *keyCheck) reducedZoneViolation(v *model.ZoneViolation, p *model.Program) []model.Call {
	m := proofMinimizer{ctx: k.ctx, p: p, budget: k.newBudget(k.proofSteps)}
	for {
		calls := k.zones.Calls(v)
		if len(v.AsWrite) == 0 || m.fitsNoOrder(calls) {
			return calls
		}
		v.AsWrite = nil
	}
}

// uncheckedOutcome returns the outcome for a key that could not be checked.
func (k *keyCheck) uncheckedOutcome(err error) keyOutcome {
	return keyOutcome{keyResult: keyResult{answer: Undecided, reason: err.Error()}}
}

// applyRule applies the rule of the model; done is false if it cannot decide this key, and
// another engine may be tried.
func (k *keyCheck) applyRule() (out keyOutcome, done bool) {
	calls, err := model.CompileCalls(k.h, k.ops, k.spec)
	if err != nil {
		return k.uncheckedOutcome(err), true
	}
	r, err := model.Rule(k.ctx, k.h, calls, k.spec, k.key)
	var beyond model.BeyondError
	if errors.As(err, &beyond) && k.engine == verdicts.EngineAuto {
		return out, false
	}
	if err != nil {
		return k.uncheckedOutcome(err), true
	}
	return k.outcomeOfRule(&r), true
}

// outcomeOfRule turns the result of a rule into the answer for a key.
func (k *keyCheck) outcomeOfRule(r *model.Ruling) keyOutcome {
	out := keyOutcome{keyResult: keyResult{answer: Holds, engine: verdicts.EngineFast}}
	if r.Kind != "" {
		out.answer = Violated
		out.kind = r.Kind
		out.failure.Part = &r.Part
		k.proveRuling(&out, r)
		return out
	}
	if k.spec.Model.Uncertified && !k.keepsOrder {
		return out
	}
	if err := k.confirmOrder(&out, r.Order); err != nil {
		return k.uncheckedOutcome(err)
	}
	return out
}

// proveRuling builds the witness of a violation.
func (k *keyCheck) proveRuling(out *keyOutcome, r *model.Ruling) {
	out.failure.Invented = r.Invented
	if r.Final != nil {
		out.failure.Key = k.key
		out.failure.Kind = r.Kind
		out.failure.Anchor = noAnchor
		out.failure.Final = true
		out.failure.Omitted = r.Omitted
		k.setWitness(out, r.Final, r.Final.Calls)
	} else {
		p := r.Program(k.h, k.spec.Model)
		out.fails = p.Calls
		k.buildProof(out, &p)
	}
	if r.Anchor != model.NoOp {
		f := &out.failure
		f.Anchor = r.Anchor
		f.Witness = append([]int32{r.Anchor}, f.Witness...)
		slices.Sort(f.Witness)
	}
}

// confirmOrder checks the order by which out.engine proves that a key is linearizable, and stores it in out if the caller
// has asked for that. An error means a bug in the engine.
func (k *keyCheck) confirmOrder(out *keyOutcome, order []int32) error {
	if k.original != nil {
		return k.original.confirmOrder(out, xslices.LookUpAll(order, k.source))
	}
	if err := model.Certify(k.h, k.ops, k.spec, k.key, order); err != nil {
		return fmt.Errorf("internal error: the engine %s has no proof that a %s is linearizable; please report this history: %w", out.engine, k.spec.Model, err)
	}
	if k.keepsOrder {
		out.order = slices.Clone(order) // the zones reuse their memory
		out.hasOrder = true
	}
	return nil
}

// asRegister decides a key by rewriting it as a register; done is false if it cannot be
// rewritten.
func (k *keyCheck) asRegister() (out keyOutcome, done bool) {
	calls, err := model.CompileCalls(k.h, k.ops, k.spec)
	if err != nil {
		return k.uncheckedOutcome(err), true
	}
	r, ruling, err := k.spec.Model.Rewrite(k.h, calls, k.spec, k.key)
	if err != nil {
		return out, false
	}
	if r == nil {
		return k.outcomeOfRule(&ruling), true
	}
	register := *k
	register.h = r.History
	register.spec = &r.Spec
	register.original = k
	register.source = r.Source
	register.ops = make([]int32, len(calls))
	for i := range register.ops {
		register.ops[i] = int32(i)
	}
	out = register.decideKey()
	f := &out.failure
	seen := slices.DeleteFunc(xslices.LookUpAll(f.Witness, r.Seen), func(i int32) bool { return i == model.NoOp })
	if len(seen) > 0 && model.NeedsCAS(f.Kind) {
		f.Kind = model.ViolationOrder
	}
	f.Witness = slices.Compact(slices.Sorted(slices.Values(append(xslices.LookUpAll(f.Witness, r.Source), seen...))))
	f.Loose = slices.DeleteFunc(xslices.LookUpAll(f.Loose, r.Source), func(i int32) bool { return slices.Contains(seen, i) })
	f.AsWrite = xslices.LookUpAll(f.AsWrite, r.Source)
	if out.answer == Violated && f.Anchor != noAnchor {
		f.Anchor = r.Source[f.Anchor]
	}
	return out, true
}
