package checker

import (
	"cmp"
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/histories"
)

// keyCheck decides one key: it selects the engine, and builds a witness for a violation.
type keyCheck struct {
	ctx    context.Context
	h      *histories.History
	ops    []int32
	spec   *spec
	key    int32
	engine Engine
	memory int64 // that searches may use
	share  int64 // by which the limits are divided
	zones  *zoneCheck
}

// allow returns a budget of the given steps, with this key's share of the memory.
func (k *keyCheck) allow(steps int64) *budget {
	return &budget{memory: k.memory / k.share, steps: steps}
}

// run decides the key. With engine auto it tries zones first, if they support the model,
// then the windowed search if written values repeat, and porcupine if too many calls are
// pending at once for that.
func (k *keyCheck) run() keyOutcome {
	if k.ctx.Err() != nil {
		return keyOutcome{keyResult: keyResult{answer: Undecided, reason: stopped(k.ctx.Err())}}
	}
	if rules := k.engine == EngineAuto || k.engine == EngineFast; rules && k.spec.is(UniqueIDs) {
		all := len(k.ops)
		if k.ops = k.repeatedID(); k.ops == nil {
			return keyOutcome{keyResult: keyResult{answer: Holds, engine: EngineFast}, operations: all}
		}
	} else if rules {
		if out, done := k.fast(); done {
			return out
		}
	}
	p, err := compile(k.h, k.ops, k.spec, k.key)
	if err != nil {
		return k.refused(err)
	}
	out := keyOutcome{operations: len(p.calls)}
	second := k.engine == EnginePorcupine
	if !second {
		b := k.allow(windowedSteps / k.share)
		b.steps += windowedCallSteps * int64(len(p.calls))
		search := newWindow(&p, b, allReductions, beamWidth)
		out.keyResult = search.run(k.ctx)
		out.engine, out.starved = EngineWindowed, b.exhausted()
		if out.answer == Holds {
			if err := confirm(EngineWindowed, k.h, k.ops, k.spec, k.key, search.certificate()); err != nil {
				return k.refused(err)
			}
		}
		second = k.engine == EngineAuto && out.crowded
	}
	if second {
		b := k.allow(porcupineSteps / k.share)
		if k.engine == EnginePorcupine && k.share == 1 {
			b.steps = 0 // limited by time only
		}
		out.keyResult = porcupineKey(k.ctx, &p, b)
		out.engine, out.starved = EnginePorcupine, b.exhausted()
		if out.answer == Violated && k.engine == EnginePorcupine {
			// porcupine does not report where it failed; the windowed search does, unless
			// too many calls were pending for it.
			found := windowedKey(k.ctx, &p, k.allow(windowedSteps/k.share))
			if found.answer == Holds {
				out.answer, out.reason = Undecided, enginesDisagree
				return out
			}
			out.failedAt = found.failedAt // 0, so no cut, if it is undecided
		}
	}
	if out.answer != Violated {
		return out
	}
	if k.spec.is(UniqueIDs) {
		out.kind = "an id was handed out twice"
	}
	out.fails = p.calls
	k.show(&out, &p)
	return out
}

// show builds the proof of a violation. The verdict does not depend on it: a bug there
// does not cost the answer.
func (k *keyCheck) show(out *keyOutcome, p *program) {
	out.failure.Key, out.failure.Kind, out.failure.Anchor = k.key, cmp.Or(out.kind, violationOrder), noAnchor
	_ = safely(func() { k.prove(out, p) })
}

// fast tries the zones, or the rule of the model; done is false if they do not apply and
// another engine may be tried.
func (k *keyCheck) fast() (out keyOutcome, done bool) {
	out.engine = EngineFast
	if !zoneApplies(k.spec.model) {
		return k.rule()
	}
	violation, err := k.zones.check(k.h, k.ops, k.spec, k.key)
	var notUnique *notUniqueError
	if errors.As(err, &notUnique) && k.engine == EngineAuto {
		return out, false
	}
	if err != nil {
		return k.refused(err), true
	}
	out.operations = k.zones.counted
	if violation == nil {
		out.answer = Holds
		return out, true
	}
	out.answer = Violated
	out.kind = violation.kind
	p := program{machine: registerMachine{uint64(k.spec.start(k.key))}}
	out.fails = k.evidence(violation, &p)
	k.show(&out, &p)
	return out, true
}

// evidence returns the operations of a violation that zones found, reduced to as few as
// still are a violation. Treating a compare-and-set as a write allows more orders, which
// can be too many; then it is kept as it is.
func (k *keyCheck) evidence(v *zoneViolation, p *program) []call {
	m := minimizer{ctx: context.WithoutCancel(k.ctx), p: p, budget: k.allow(witnessSteps)}
	for {
		calls := k.zones.calls(v)
		if len(v.asWrite) == 0 || m.illegal(calls) {
			return calls
		}
		v.asWrite = nil
	}
}

// refused returns the outcome for a key that could not be checked.
func (k *keyCheck) refused(err error) keyOutcome {
	return keyOutcome{keyResult: keyResult{answer: Undecided, reason: err.Error()}}
}
