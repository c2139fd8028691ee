package checker

import (
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// verifyObjects has ordered lag and staleness verified for one path of a history of objects.
func verifyObjects(c *prepare.Input, path int16, found *findings.Path) pathCertificate {
	checked := pathCertificate{history: c.History}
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
	if h, sequence := c.History, found.Order; sequence != nil {
		checked.replay = func() ([][]int32, *verify.Replay, error) {
			orders := order.FreshestByKey(h, sequence, recorded.FinalReads(h))
			replay, refusal := verify.ReplayKeys(h, objects, orders)
			return orders, replay, refusal
		}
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
	withdrawOrderedLag(found, refusal)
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
