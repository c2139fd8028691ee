package objects

import (
	"cmp"
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file implements Options.Allowed, the kinds of anomalies that the user accepts, for models of
// single objects. isolation.Apart does the same for transactions.
//
// It is not enough to ignore the allowed anomalies in the result. Suppose that the user accepts a
// lost element of a set, and the history also has an anomaly that the user does not accept. A check
// stops looking once a level is violated, so it may report only the lost element. Therefore this file
// takes three steps:
//
//   - It removes the allowed anomalies from a copy of the history. For a register, it makes the
//     outcome of one operation of each anomaly unknown. For a set, it deletes the lost elements from
//     all operations. Both changes only allow more orders, so they cannot create a violation.
//   - It checks the copy.
//   - It decides whether the system kept its promise, which is the level that it must keep. If
//     allowed anomalies remain that could hide others, the answer is undecided.
//
// An anomaly of registers is an order.Flaw: a few operations that fit no order of the writes.

// allowsFlaw reports whether the user accepts a flaw. Allowing dual-leader allows every conflict
// among leaders, including epochs that decrease.
func allowsFlaw(c *prepare.Input, f *order.Flaw) bool {
	kind := kindOf(c, f)
	if c.Allows(kind) {
		return true
	}
	return kind == verdicts.KindConflict && c.Allows(verdicts.KindDualLeader) && namesLeaders(c, f.Ops)
}

// mayHideOtherKinds reports whether the anomalies found on a read path may hide anomalies of other
// kinds. That needs a violation of linearizability, and there are two exceptions:
//
//   - Ordered lag holds. One order of the writes then explains every read, so nothing worse than lag
//     is left to find.
//   - The model has neither reads nor an invariant, like a queue or a lock. It then has only one kind
//     of anomaly.
func (j *judgement) mayHideOtherKinds() bool {
	mayBeWorseThanLag := j.answers[verdicts.Linearizable] == verdicts.Violated && j.answers[verdicts.OrderedLag] != verdicts.Holds
	return mayBeWorseThanLag && (j.HasReads() || j.invariant() != nil)
}

// maxRemovalRounds limits how often allowed anomalies are removed to uncover further anomalies. Each
// round searches the whole history again. A lower limit would leave more answers undecided.
const maxRemovalRounds = 200

// checkPathWithoutAllowedAnomalies removes the allowed anomalies from a copy of the history, and
// returns the findings on one read path of that copy.
func checkPathWithoutAllowedAnomalies(ctx context.Context, c *prepare.Input, path int16, promise verdicts.Level) (*findings.Path, error) {
	rest := *c
	rest.History = recorded.CopyOperations(c.History)
	if c.Spec.Model.Register {
		// Removing one flaw may uncover the next, so repeat until nothing more is removed.
		view := order.NewView(rest.History, path)
		for n := 0; n < maxRemovalRounds && ctx.Err() == nil; n++ {
			flaws := order.FindContext(ctx, &view, &c.Spec, histories.Open).Flaws
			if !forgetResultsOfAllowedFlaws(&rest, flaws) {
				break
			}
		}
	} else if c.Model.Object == model.Set {
		forgetLostElements(&rest, path)
	}
	j, err := runChecks(ctx, &rest, path)
	if err != nil {
		return nil, err
	}
	f := j.findings(ctx, promise)
	f.IgnoringAllowed = &findings.IgnoringAllowed{History: rest.History}
	f.IgnoringAllowed.Promise, f.IgnoringAllowed.Reason = j.judgePromiseIgnoringAllowed(f)
	return f, nil
}

// judgePromiseIgnoringAllowed decides the promise for a history from which the allowed anomalies have
// been removed as far as possible. evidence has the anomalies that remain.
//
// The promise is violated if a remaining anomaly breaks it, and is not allowed. That is the first case
// below. The other cases ask whether the checks have looked at everything. A check that stopped at an
// allowed anomaly may have missed a forbidden one, so it cannot give a pass.
//
// reason is "" if the verdict's ordinary reason explains the answer.
func (j *judgement) judgePromiseIgnoringAllowed(evidence *findings.Path) (_ verdicts.Answer, reason string) {
	promise := evidence.Promise
	isForbiddenViolation := func(k verdicts.Kind) bool { return evidence.AnomalyCounts[k] > 0 && k.Breaks(promise) && !j.Allows(k) }
	switch {
	case slices.ContainsFunc(verdicts.Kinds(), isForbiddenViolation):
		return verdicts.Violated, ""
	case evidence.HasInternalError:
		// After an internal error, some anomalies may not have been counted.
		return verdicts.Undecided, ""
	case promise.IsAboutSessions() && j.answers[promise] == verdicts.Violated && !j.Allows(verdicts.Kind(promise)):
		// The promise is a sequential or causal level, and it is violated. The first case did not apply,
		// so the cause is an allowed anomaly. We cannot tell whether the level would hold without that
		// anomaly. This does not matter if the user accepts any violation of the level, by allowing the
		// kind of anomaly that has the level's name.
		return verdicts.Undecided, "the allowed anomaly may hide others"
	case !promise.Implies(verdicts.OrderedLag) || !j.mayHideOtherKinds():
		// The remaining anomalies can at most hide a violation of ordered lag. Here that is harmless:
		// either the promise does not require ordered lag, or nothing can be hidden. So the promise
		// holds, unless its own check gave up.
		if j.answers[promise] == verdicts.Undecided {
			return verdicts.Undecided, ""
		}
	case j.order == nil:
		// From here on, the promise requires ordered lag, and ordered lag is violated or undecided. Only
		// registers have j.order, the result of the search for an order of the writes. For other objects
		// we know no more, so the answer for ordered lag stands.
		return j.answers[verdicts.OrderedLag], ""
	case j.order.Answer != linear.Holds && (j.order.Reason != "" || j.order.Flaws[0].Key != order.NoKey):
		// The search for an order of the writes examines each key alone, and then the keys together. It
		// stopped early if it gave up (Reason is set), or found a flaw within one key. A flaw across
		// keys, whose Key is NoKey, comes from the last step. Nothing is then left unexamined, so the
		// promise holds.
		return verdicts.Undecided, cmp.Or(j.order.Reason, "the allowed anomalies leave no order of the writes")
	}
	return verdicts.Holds, ""
}

// forgetResultsOfAllowedFlaws removes flaws from the history, by making the outcome of one operation
// of each flaw unknown. It reports whether it changed the history, in which case another round may
// find more.
//
// It changes nothing if there is no need to look further. That is so if a flaw is forbidden, which
// already decides the answer. It is also so if a flaw spans several keys, since the search looks for
// such flaws last.
func forgetResultsOfAllowedFlaws(c *prepare.Input, flaws []order.Flaw) (isChanged bool) {
	if slices.ContainsFunc(flaws, func(f order.Flaw) bool { return !allowsFlaw(c, &f) || f.Key == order.NoKey }) {
		return false
	}
	for _, f := range flaws {
		// Choose the operation to forget: the last read of the flaw, or else its last successful
		// operation. With an unknown outcome, a read constrains nothing, and a write may take effect at
		// any later time or never.
		var chosen *histories.Operation
		for _, i := range f.Ops {
			if i == model.NoOp {
				continue
			}
			op := &c.History.Operations[i]
			hasChosenRead := chosen != nil && chosen.F == histories.Read
			if op.F == histories.Read || (op.Outcome == histories.Happened && !hasChosenRead) {
				chosen = op
			}
		}
		if chosen != nil && chosen.Outcome == histories.Happened {
			chosen.Outcome = histories.Unknown
			chosen.Completed = histories.Open
			chosen.Return = histories.OpenTime
			chosen.Version = histories.UnknownVersion
			isChanged = true
		}
	}
	return isChanged
}

// forgetLostElements removes the lost elements from all operations on sets, as if they had never
// been added. It does nothing unless the user accepts lost elements.
func forgetLostElements(c *prepare.Input, path int16) {
	if !c.Allows(verdicts.KindLost) {
		return
	}
	h := c.History
	view := order.NewView(h, path)
	isLost := map[recorded.KeyedDatum]bool{}
	for _, e := range accountSet(&view, &c.Spec).lost {
		if e.add != model.NoOp {
			isLost[recorded.KeyedDatum{Key: h.Operations[e.add].Key, Value: h.Operations[e.add].Argument}] = true
		}
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Add && isLost[recorded.KeyedDatum{Key: op.Key, Value: op.Argument}] {
			op.Outcome = histories.Failed
		}
		if elements, ok := h.Data.Unpack(op.Result).Elements(); ok {
			op.Result = h.Data.Pack(histories.List(slices.DeleteFunc(elements, func(e histories.Value) bool { return isLost[recorded.KeyedDatum{Key: op.Key, Value: h.Data.Pack(e)}] })...))
		}
	}
}
