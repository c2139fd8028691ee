package linear

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A user's model is decided by the depth-first search of package model. That search is cheapest, but it can get lost
// among many concurrent calls, where the beam of the windowed search does not. So the two take turns: in each round of
// Check, the first runs until it stalls, and the second then gets some steps.

const (
	// depthFirstPatience is for how many steps the depth-first search may get no further. Each round allows its share,
	// and stalledStepsPerCall besides, since a violation is certain only when the search has gone back to the first call.
	depthFirstPatience  = 16_000_000
	stalledStepsPerCall = 100
	// A step of the windowed search costs several times as much, so it gets one for this many of the other search.
	stalledStepsPerWindowedStep = 16
	// stepsBetweenChecks is how often the depth-first search looks at its limits.
	stepsBetweenChecks = 256
)

// decideUserModel decides a key of a user's model. It leaves the proof of a violation to proveAwaited.
func (k *keyCheck) decideUserModel() (out keyOutcome) {
	defer func() { out.awaitsProof = out.answer == Violated }()
	calls, err := model.CompileCalls(k.h, k.ops, k.spec)
	if err != nil {
		return k.uncheckedOutcome(err)
	}
	search := k.suspended
	if search == nil {
		if search, err = model.NewSearch(k.h, calls, k.spec, k.key); err != nil {
			return k.uncheckedOutcome(err)
		}
	}
	if k.patience > 0 {
		return k.searchDepthFirst(search, k.patience)
	}
	patience := depthFirstPatience/k.share + stalledStepsPerCall*int64(len(calls))
	if k.isLastRound() {
		patience = max(patience, porcupineSteps)
	}
	if out = k.searchDepthFirst(search, patience); !out.starved {
		return out
	}
	if k.maySuspend {
		out.suspended = search
	}
	steps := patience / stalledStepsPerWindowedStep
	if k.isLastRound() || slices.ContainsFunc(calls, isOpen) { // open calls are what the windowed search is best at
		steps = windowedSteps/k.share + windowedCallSteps*int64(len(calls))
	}
	if second := k.searchBreadthFirst(calls, steps); second.answer != Undecided {
		return second
	}
	return out
}

func (k *keyCheck) isLastRound() bool { return k.share == 1 }

func isOpen(c model.Call) bool { return !c.Known }

// searchBreadthFirst runs the windowed search on a copy of some calls.
//
// A porcupine history cannot say that an outcome is unknown. It lets such a call return after all others were invoked, with
// an output that fits every state. These calls would stay in their slots to the end, so the search first forgets their
// outcomes. That only allows more orders, so a violation stands. An order counts if it is valid with the unused calls at its end.
func (k *keyCheck) searchBreadthFirst(calls []model.Call, steps int64) (out keyOutcome) {
	if relaxed, forgotten := forgetTimeouts(calls); len(forgotten) > 0 {
		p, _ := model.NewProgram(k.h, relaxed, k.spec, k.key) // NewSearch would have had the same error
		search := newWindow(&p, k.newBudget(steps), allReductions, beamWidth)
		out.keyResult = search.walkHistory(k.ctx)
		out.engine = verdicts.EngineWindowed
		if out.answer == Holds && k.confirmOrder(&out, appendMissing(search.finalOrder(), forgotten)) == nil {
			return out
		}
		if out.answer == Violated || (out.answer == Undecided && !k.isLastRound()) {
			return out
		}
	}
	p, _ := model.NewProgram(k.h, slices.Clone(calls), k.spec, k.key)
	return k.searchWindowed(&p, steps)
}

// forgetTimeouts returns a copy of some calls in which those that seem to have timed out have no outcome, and their
// operations. They complete after the last invocation, and by then have taken longer than any call that was over.
func forgetTimeouts(calls []model.Call) (relaxed []model.Call, forgotten []int32) {
	lastInvoked := calls[len(calls)-1].Invoked
	longest := int32(0)
	for _, c := range calls {
		if c.Completed < lastInvoked {
			longest = max(longest, c.Completed-c.Invoked)
		}
	}
	for _, c := range calls {
		if c.Known && c.Completed > lastInvoked && lastInvoked-c.Invoked > longest {
			forgotten = append(forgotten, c.Op)
			c.Forget()
		}
		if c.Known || !c.IsRead() {
			relaxed = append(relaxed, c)
		}
	}
	return relaxed, forgotten
}

// appendMissing appends each operation of ops that is not yet in order. ops must be sorted.
func appendMissing(order, ops []int32) []int32 {
	isInOrder := make([]bool, len(ops))
	for _, op := range order {
		if n, isListed := slices.BinarySearch(ops, op); isListed {
			isInOrder[n] = true
		}
	}
	for n, op := range ops {
		if !isInOrder[n] {
			order = append(order, op)
		}
	}
	return order
}

// searchDepthFirst continues a search until it has an answer, or has got no further for a number of steps.
func (k *keyCheck) searchDepthFirst(search model.Search, patience int64) keyOutcome {
	out := keyOutcome{keyResult: keyResult{engine: verdicts.EngineFast}}
	b := k.newBudget(patience)
	for {
		search.Continue(stepsBetweenChecks, b.memory)
		progress := search.Progress()
		switch {
		case progress.HasOrder:
			out.answer = Holds
			if err := k.confirmOrder(&out, search.Order()); err != nil {
				return k.uncheckedOutcome(err)
			}
			return out
		case progress.IsExhausted:
			out.answer = Violated
			out.failedAt = progress.FailedAt
			return out
		}
		b.taken = progress.StalledSteps
		if why := b.reasonToStop(k.ctx, progress.Bytes); why != "" {
			out.answer = Undecided
			out.reason = why
			out.starved = b.wasExceeded()
			return out
		}
	}
}

// proveAllAwaited builds the witnesses of the keys that decideUserModel has found violated. They wait until all keys are
// decided, because they share one budget. Reports show only the first few, so these get all of it.
func (k keyCheck) proveAllAwaited(byKey [][]int32, outcomes []keyOutcome, o Options) {
	const maxReduced = 3
	var violated []int32
	for key := range int32(len(outcomes)) {
		if outcomes[key].awaitsProof {
			violated = append(violated, key)
		}
	}
	for n, key := range violated {
		k.key = key
		k.ops = byKey[key]
		k.proofSteps = o.proofSteps(min(len(violated), maxReduced))
		if n >= maxReduced && k.proofSteps < witnessSteps {
			k.proofSteps = 1
		}
		k.proveAwaited(&outcomes[key])
	}
}

func (k *keyCheck) proveAwaited(out *keyOutcome) {
	out.awaitsProof = false
	calls, _ := model.CompileCalls(k.h, k.ops, k.spec) // these two have no error that the search did not have
	p := model.Program{}
	isReduced := k.mayReduce(calls, out.failedAt)
	isConfirmed := int64(len(calls))*minStepsPerCall < k.proofSteps
	if isReduced || isConfirmed {
		p, _ = model.NewProgram(k.h, calls, k.spec, k.key)
	}
	if isReduced {
		out.fails = calls
		k.buildProof(out, &p)
		return
	}
	out.failure = Failure{Key: k.key, Kind: model.ViolationOrder, Anchor: noAnchor, failedAt: out.failedAt}
	k.setWitness(out, &p, calls)
}

// minStepsPerCall is what a search takes at least that tries all orders of some concurrent calls.
const minStepsPerCall = 16

// mayReduce reports whether reducing a witness is worth the steps. For a user's model, a witness keeps all updates before
// the failure, since nothing shows which are overwritten. If there are too many to show, the report has a brief instead.
func (k *keyCheck) mayReduce(calls []model.Call, failedAt int32) bool {
	if k.proofSteps == witnessSteps {
		return true
	}
	updates := xslices.Count(calls, func(c model.Call) bool { return !c.IsRead() && c.Invoked < failedAt })
	return updates <= model.MaxProofOpsShown && int64(len(calls)) < k.proofSteps
}
