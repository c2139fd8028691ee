package linear

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A witness is a proof of a violation that people can follow: a few operations that
// contradict each other.
//
// Leaving operations out of a history can make it illegal (a read whose write was left
// out), so a witness is found not by leaving out but by forgetting: the outcome of a
// forgotten operation becomes unknown. A forgotten read constrains nothing, a forgotten
// update may take effect at any time after its invocation or never. Forgetting can only
// make more orders legal: what is illegal after it was illegal before. So a witness
// proves that the whole history is illegal, and it is minimal in that forgetting any of
// its operations makes it linearizable. Its loose operations are updates that were
// forgotten but whose values are still needed to explain the rest.
//
// Two more weakenings keep the witnesses of long histories readable. A successful cas may
// count as a write of its new value (see ZoneViolation.AsWrite). And in a long history of
// a register the witness may begin with an anchor: a write that is not forgotten.
// Everything that completed before it is left out, since it was overwritten: see
// anchored. Among transactions on registers any one can be the anchor, if the rest is illegal
// whatever the keys held before it.

// Witness returns a confirmed witness that a program is not linearizable, or nil if a short search
// finds none.
func Witness(ctx context.Context, h *histories.History, p *model.Program) []int32 {
	k := keyCheck{ctx: ctx, h: h, memory: DefaultMemory, share: firstShare, proofSteps: witnessSteps}
	out := keyOutcome{keyResult: windowedKey(ctx, p, k.newBudget(witnessSteps))}
	if out.answer != Violated {
		return nil
	}
	out.fails = p.Calls
	k.buildProof(&out, p)
	if !out.confirmed {
		return nil
	}
	return out.failure.Witness
}

// buildConfirmedWitness builds the witness of a violation and has porcupine confirm it.
func (k *keyCheck) buildConfirmedWitness(out *keyOutcome, p *model.Program) {
	// The verdict is already certain. If time runs out, the witness stays as long as it is by then.
	m := proofMinimizer{ctx: k.ctx, p: p, budget: k.newBudget(k.proofSteps), anchor: noAnchor}
	calls := m.cutAfterFailure(out.fails, out.failedAt)
	out.failure.Anchor = noAnchor
	if open := p.FromAnywhere(); len(calls) > unanchored || (open != nil && len(calls) > model.MaxLoose) {
		late := m
		late.p = cmp.Or(open, p)
		if cut, anchor := late.fromLatestWrite(calls); anchor != noAnchor {
			m = late
			p = late.p
			calls = cut
			m.anchor = anchor
			out.failure.Anchor = anchor
		}
	}
	whole := calls
	calls, minimal := m.dropNeedlessCalls(whole)
	if m.countUncertainCalls(calls) > model.MaxLoose {
		m.limited = true
		calls, _ = m.dropNeedlessCalls(whole)
		minimal = false
	}
	out.failure.Key = k.key
	out.failure.Kind = out.kind
	out.failure.Minimal = minimal
	_, out.failure.Versions = p.Machine.(*model.VersionedMachine)
	if out.kind == "" || out.kind == model.ViolationOrder {
		out.failure.Kind = model.ViolationOrder
		if len(calls) <= model.MaxProofOpsShown { // among more, some read always follows another value
			out.failure.Kind = nameViolation(calls)
		}
	}
	out.fails = nil
	k.setWitness(out, &model.Program{Calls: m.markCertainCAS(calls), Machine: p.Machine, Pure: p.Pure}, calls)
}

// setWitness makes calls the witness, and has porcupine confirm their program if it has a machine.
func (k *keyCheck) setWitness(out *keyOutcome, p *model.Program, calls []model.Call) {
	for i := range calls {
		out.failure.Witness = append(out.failure.Witness, calls[i].Op)
		if !calls[i].Known {
			out.failure.Loose = append(out.failure.Loose, calls[i].Op)
		}
		if calls[i].Action == model.ActWrite && k.h.Operations[calls[i].Op].F == histories.CAS {
			out.failure.AsWrite = append(out.failure.AsWrite, calls[i].Op)
		}
	}
	if p.Machine == nil || (k.ctx.Err() != nil && len(calls) > model.MaxProofOpsShown) {
		return
	}
	switch porcupineKey(k.ctx, p, k.newBudget(k.proofSteps)).answer {
	case Violated:
		out.confirmed = true
	case Undecided: // the violation stands, unconfirmed
	case Holds:
		// One of the engines is wrong, and so may be everything that it reported for the
		// key.
		out.answer = Undecided
		out.reason = EnginesDisagree
	}
}

// proofMinimizer reduces a violation to few operations.
type proofMinimizer struct {
	ctx    context.Context
	p      *model.Program
	budget *searchBudget
	anchor int32 // operation that must not be forgotten, or noAnchor
	// limited restricts the loose operations to MaxLoose.
	limited bool
	// doubtful is set if the search could not decide whether calls fit an order.
	doubtful bool
}

// outOfBudget reports whether the steps or the time have run out.
func (m *proofMinimizer) outOfBudget() bool { return m.budget.noStepsLeft() || m.ctx.Err() != nil }

// fitsNoOrder reports whether calls certainly fit no legal order.
func (m *proofMinimizer) fitsNoOrder(calls []model.Call) bool {
	q := model.Program{Calls: calls, Machine: m.p.Machine, Pure: m.p.Pure}
	width := beamWidth
	if _, register := m.p.Machine.(model.RegisterMachine); !register {
		width = everything // nothing else proves a violation
	}
	answer := newWindow(&q, m.budget, allReductions, width).walkHistory(m.ctx).answer
	m.doubtful = m.doubtful || answer == Undecided
	return answer == Violated
}

// cutAfterFailure leaves out what was invoked after the search failed at a completion, and
// forgets what completed after it. The search knew what pending operations
// would later return, so the cut may have to come after these operations as well.
func (m *proofMinimizer) cutAfterFailure(calls []model.Call, end int32) []model.Call {
	if end <= 0 {
		return calls
	}
	for range 4 {
		var trial []model.Call
		later := end
		for _, c := range calls {
			if c.Invoked > end {
				break
			}
			if c.Completed > end && c.Known {
				later = max(later, c.Completed)
				if c.IsRead() {
					continue
				}
				c.Forget()
			}
			trial = append(trial, c)
		}
		if m.fitsNoOrder(trial) {
			return trial
		}
		end = later
	}
	return calls
}

// noAnchor is the anchor of a witness that has none.
const noAnchor int32 = -1

// unanchored is how many operations a violation may have before an anchor is
// looked for.
const unanchored = 48

// anchors is how many operations are tried as the anchor, latest first.
const anchors = 128

// fromLatestWrite looks for the latest write after which the rest is illegal by itself, in
// registers and keys. What took effect before a write does not matter after it. So operations that
// completed before the write began are left out, and operations that overlap it are forgotten,
// as they may have taken effect before or after it: reads among them could return values
// that are left out. It returns noAnchor if there is no such write among the last few.
func (m *proofMinimizer) fromLatestWrite(calls []model.Call) ([]model.Call, int32) {
	if _, register := m.p.Machine.(model.RegisterMachine); !register && m.p.Resets == nil {
		return nil, noAnchor
	}
	order := model.ByCompletion(calls)
	for n := len(order) - 1; n >= 0 && n >= len(order)-anchors && !m.outOfBudget(); n-- {
		a := &calls[order[n]]
		if a.Action == model.ActRead || (m.p.Resets != nil && !m.p.Resets(a)) {
			continue
		}
		if cut := remainderAfter(calls, a); m.fitsNoOrder(cut) {
			return cut, a.Op
		}
	}
	return nil, noAnchor
}

// remainderAfter returns what remains of a history once it is known that a took effect.
func remainderAfter(calls []model.Call, a *model.Call) []model.Call {
	var out []model.Call
	for _, c := range calls {
		switch {
		case c.Op == a.Op:
			if c.Action == model.ActCAS {
				c.Action = model.ActWrite
				c.Arg = c.Res
			}
		case c.Completed < a.Invoked:
			continue
		case c.Invoked < a.Completed:
			if c.IsRead() {
				continue
			}
			c.Forget()
		}
		out = append(out, c)
	}
	return out
}

// dropNeedlessCalls forgets operations until forgetting any one more makes the rest linearizable:
// first in halves, quarters and so on, then one by one. It reports whether it finished
// within its steps, with no doubt about the last round.
func (m *proofMinimizer) dropNeedlessCalls(calls []model.Call) ([]model.Call, bool) {
	m.doubtful = false
	calls = model.Sweep(m.p.Machine, calls)
	// Once more parts are needed than can be shown, a brief will replace the witness. But its reads
	// are shown by themselves in some proofs, and so should be few.
	maxNeeded := model.MaxProofOpsShown
	if slices.ContainsFunc(calls, func(c model.Call) bool { return c.IsRead() }) {
		maxNeeded = len(calls)
	}
	for size := len(calls) / 2; size >= 1; size = (size + 1) / 2 {
		changed := false
		needed := 0
		m.doubtful = false
		for from := 0; from < len(calls); {
			if m.outOfBudget() || needed > maxNeeded {
				return calls, false
			}
			trial, forgot := model.ForgetRange(calls, from, min(from+size, len(calls)), m.anchor)
			if m.limited {
				trial = model.Sweep(m.p.Machine, trial)
			}
			isWorthTrying := forgot && (!m.limited || m.countUncertainCalls(trial) <= model.MaxLoose)
			if isWorthTrying && m.fitsNoOrder(trial) {
				// A forgotten read is removed, so the next range begins earlier by as
				// many.
				from += size - (len(calls) - len(trial))
				calls = trial
				changed = true
			} else {
				from += size
				if forgot {
					needed++
				}
			}
		}
		if size == 1 && !changed {
			break
		}
		if size == 1 {
			size = 2 // again one by one, until nothing changes
		}
	}
	return model.Sweep(m.p.Machine, calls), !m.doubtful && !m.budget.noStepsLeft()
}

// markCertainCAS marks the loose cas of a register that must have happened. A cas must have happened if
// its value was returned or expected by a call that happened, and nothing else could have left that value.
// They may still take effect at any time, so this changes no answer, but it saves the search the orders
// in which they do not.
func (m *proofMinimizer) markCertainCAS(calls []model.Call) []model.Call {
	machine, register := m.p.Machine.(model.RegisterMachine)
	if !register {
		return calls
	}
	writers := map[uint64]int{machine.Initial: 1}
	for i := range calls {
		if calls[i].Action != model.ActRead {
			writers[calls[i].Left()]++
		}
	}
	calls = slices.Clone(calls)
	seen := map[uint64]bool{}
	see := func(c *model.Call) {
		switch {
		case c.Known && c.Action == model.ActRead:
			seen[c.Res] = true
		case c.Known && c.Action == model.ActCAS:
			seen[c.Arg] = true
		}
	}
	for i := range calls {
		see(&calls[i])
	}
	for changed := true; changed; {
		changed = false
		for i := len(calls) - 1; i >= 0; i-- { // a cas mostly comes before the next of its chain
			c := &calls[i]
			isLooseChange := !c.Known && c.Action == model.ActCAS && c.Arg != c.Res
			if isLooseChange && seen[c.Res] && writers[c.Res] == 1 {
				c.Known = true
				changed = true
				see(c)
			}
		}
	}
	return calls
}

// countUncertainCalls counts the calls that may or may not have happened.
func (m *proofMinimizer) countUncertainCalls(calls []model.Call) int {
	return xslices.Count(m.markCertainCAS(calls), func(c model.Call) bool { return !c.Known })
}

// nameViolation describes in a few words what a witness shows.
func nameViolation(calls []model.Call) string {
	for i := len(calls) - 1; i >= 0; i-- {
		read := &calls[i]
		if !read.Known || read.Action != model.ActRead {
			continue
		}
		for j := range calls {
			// An operation that completed before the read began left another value.
			c := &calls[j]
			if c.Known && c.Completed < read.Invoked && c.Left() != read.Res {
				return model.ViolationStale
			}
		}
	}
	return model.ViolationOrder
}
