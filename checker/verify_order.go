package checker

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file asks the verifier about the claims that rest on an order of the writes. Ordered lag and staleness are
// verified for each path as soon as it is checked. Lost writes and divergence are verified for the whole history, in
// the order that the check of all its reads has found.

// checkedReads is what the checks of the levels pass on to the later steps.
type checkedReads struct {
	stale []loss.StaleReads
	// claims has the verifier's answers so far.
	claims []claim
	// order is findings.Path.Order for the reads of all paths, or nil. It is about history, which has the same
	// operations as the recorded one, but no versions that the check ignored.
	order   []int32
	history *histories.History
	objects verify.Objects
}

// claim is something that one check would pass on. isCovered is false if the verifier could not be asked.
type claim struct {
	about     verdicts.About
	isCovered bool
	refusal   error
}

// verifyPath has the claims of one check verified, and takes back those that are refused.
func verifyPath(c *prepare.Input, path int16, found *findings.Path) checkedReads {
	checked := checkedReads{stale: []loss.StaleReads{{History: c.History, Reads: found.Stale}}}
	if (found.Levels[verdicts.Linearizable] == verdicts.Holds && found.Order == nil) || recorded.LacksRealTime(c.History) {
		return checked
	}
	objects := verify.Objects{
		AreSets: c.Spec.Model == model.Set, AreCaches: c.Model.ValuesAreLeaders,
		Initial: c.Spec.Start, Path: path, IgnoresNilReads: c.Spec.NilReads == model.NilUnconstrained,
	}
	staleness := verify.UnknownStaleness
	if found.Levels[verdicts.OrderedLag] == verdicts.Holds {
		var lag claim
		lag, staleness = verifyOrderedLag(c, objects, found)
		checked.claims = append(checked.claims, lag)
	}
	if found.Bounds.HasAtMost || found.MaxStaleness > 0 {
		checked.claims = append(checked.claims, verifyStaleness(c, objects, found, staleness))
	}
	if path == order.EveryPath {
		checked.order = found.Order
		checked.history = c.History
		checked.objects = objects
	}
	return checked
}

// mayBeRefused reports whether a certificate is about the history of a check. To see past the anomalies that the user
// allows, the check may have changed a copy.
func mayBeRefused(c *prepare.Input) bool { return len(c.Options.Allowed) == 0 }

// verifyOrderedLag also returns the greatest staleness in the order that shows ordered lag.
func verifyOrderedLag(c *prepare.Input, objects verify.Objects, found *findings.Path) (claim, time.Duration) {
	if found.Order == nil {
		return claim{about: verdicts.AboutLevel}, verify.UnknownStaleness
	}
	staleness, refusal := verify.OrderedLag(c.History, objects, found.Order)
	if refusal == nil || !mayBeRefused(c) {
		return claim{about: verdicts.AboutLevel, isCovered: refusal == nil}, staleness
	}
	for l := range found.Levels {
		if l.Implies(verdicts.OrderedLag) && found.Levels[l] == verdicts.Holds {
			found.Levels[l] = verdicts.Undecided
		}
	}
	found.Order = nil
	found.WhyUndecided = refusalText(refusal)
	found.Warn(verdicts.CodeInternalError, found.WhyUndecided)
	return claim{about: verdicts.AboutLevel, isCovered: true, refusal: refusal}, staleness
}

// verifyStaleness confirms the upper bound on staleness. If that bound does not keep the user's limit, it offers the
// verifier a better order. inOrder is the result of verifyOrderedLag.
func verifyStaleness(c *prepare.Input, objects verify.Objects, found *findings.Path, inOrder time.Duration) claim {
	bounds := &found.Bounds
	limit := found.MaxStaleness
	result := claim{about: verdicts.AboutStaleness, isCovered: bounds.HasAtMost && inOrder <= bounds.AtMost}
	if !result.isCovered && found.OrdersOfKeys != nil && mayBeRefused(c) {
		result.isCovered = true
		result.refusal = verify.StalenessWithin(c.History, objects, found.OrdersOfKeys(), bounds.AtMost)
	}
	if result.refusal != nil {
		bounds.HasAtMost = false
		found.Warn(verdicts.CodeInternalError, refusalText(result.refusal))
		return result
	}
	if limit <= 0 || bounds.AtLeast > limit || (bounds.HasAtMost && bounds.AtMost <= limit) {
		return result
	}
	// If this fails too, a search may still find an order, which the verifier of linearizability then replays.
	result.isCovered = found.Order != nil &&
		verify.StalenessWithin(c.History, objects, order.FreshestByKey(c.History, found.Order, recorded.FinalReads(c.History)), limit) == nil
	if result.isCovered {
		found.FindsOrderWithinLimit = func() bool { return true }
	}
	return result
}

// takeCheckedReads removes what the checks have passed on from v and its paths, and returns it.
func (v *draft) takeCheckedReads() checkedReads {
	all := v.checked
	v.checked = checkedReads{}
	for _, name := range slices.Sorted(maps.Keys(v.paths)) {
		part := v.paths[name].takeCheckedReads()
		all.stale = append(all.stale, part.stale...)
		all.claims = append(all.claims, part.claims...)
	}
	return all
}

// replayKeys returns an order of each key in which few reads are stale, and the verifier's replay of these orders.
// Both are nil unless the checks have found an order of all operations of h.
func (c *checkedReads) replayKeys(h *histories.History, finder loss.Finder) (orders [][]int32, _ *verify.Replay, refusal error) {
	if c.order == nil || len(c.history.Operations) != len(h.Operations) || !finder.UsesOrders() {
		return nil, nil, nil
	}
	orders = order.FreshestByKey(c.history, c.order, recorded.FinalReads(h))
	replay, refusal := verify.ReplayKeys(c.history, c.objects, orders)
	if refusal != nil {
		return nil, nil, refusal
	}
	return orders, replay, nil
}

// staleOnlyInOrder returns the positions of the reads that are stale in the order of a replay, although the check of
// their own path has not proved that. replay may be nil.
func (c *checkedReads) staleOnlyInOrder(replay *verify.Replay) map[int32]bool {
	if replay == nil {
		return nil
	}
	isProven := make([]bool, recorded.EndOfInvocations(c.history))
	for _, list := range c.stale[min(1, len(c.stale)-1):] { // if there are several paths, the first list is of all together
		for i := range list.Reads {
			isProven[list.History.Operations[list.Reads[i].Op].Invoked] = true
		}
	}
	positions := map[int32]bool{}
	for stale := range replay.StaleReads {
		if position := c.history.Operations[stale.Read].Invoked; !isProven[position] {
			positions[position] = true
		}
	}
	return positions
}

// addClaimsOfPaths records the verifier's answers about ordered lag and staleness. An answer counts for the whole
// verdict only if it was given for every path.
func (v *draft) addClaimsOfPaths(claims []claim) {
	for _, about := range []verdicts.About{verdicts.AboutLevel, verdicts.AboutStaleness} {
		all := claim{isCovered: slices.ContainsFunc(claims, func(c claim) bool { return c.about == about })}
		for _, c := range claims {
			if c.about == about {
				all.isCovered = all.isCovered && c.isCovered
				all.refusal = cmp.Or(all.refusal, c.refusal)
			}
		}
		if all.isCovered {
			v.addVerification(about, all.refusal)
		}
	}
}

// lossCertificate is what the verifier needs to confirm that no write was lost.
type lossCertificate struct {
	// replay is nil if no order was found, or if the verifier has refused it for the reason refusal.
	replay  *verify.Replay
	refusal error
	log     *histories.Log
	found   loss.Found
}

// verifyLosses has the claims verified that no write was lost, and that no node has diverged.
func (v *draft) verifyLosses(h *histories.History, c lossCertificate, o *Options) {
	status := v.JudgeLoss().Status
	hasCertificate := v.Levels[Linearizable] == Holds && c.replay == nil // its linearization has been replayed
	admitsLoss := status == verdicts.LossProven || status == verdicts.LossSuspected || v.Facts.UnexplainedMisses > 0
	if hasCertificate || admitsLoss {
		return
	}
	_, isLagCovered := v.Verification(verdicts.AboutLevel)
	showsOrderedLag := isLagCovered && v.Levels[OrderedLag] == Holds
	refusal := c.refusal
	switch {
	case c.found.Evidence.RestsOnLog:
		refusal = verify.LogHasAllWrites(h, c.log)
	case c.replay != nil:
		refusal = c.replay.NoLostWrites(h, c.log, c.found.Misses.Excuses)
	case refusal == nil || !showsOrderedLag || len(o.Allowed) > 0: // no order was claimed
		return
	}
	if status == verdicts.LossNone {
		v.addVerification(verdicts.AboutLostWrites, refusal)
	}
	if !showsOrderedLag || len(v.LookStuck) > 0 || (refusal == nil && c.replay == nil) {
		return
	}
	if refusal == nil && !slices.Contains(o.Allowed, verdicts.KindStuck) {
		refusal = c.replay.NoStuckNode(c.found.Misses.IsLeaderOnly)
	}
	v.addVerification(verdicts.AboutDivergence, refusal)
}
