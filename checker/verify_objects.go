package checker

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// objectCertificates is what the verifier can be shown about one path of a history of objects.
type objectCertificates struct {
	// history is the one that the check has used. It lacks the anomalies that the user allows.
	history *histories.History
	objects verify.Objects
	found   *findings.Path
	// freshOrders returns an order of each key in which few reads are stale, or nil.
	freshOrders func() [][]int32
}

// verifyObjects has ordered lag and staleness verified for one path of a history of objects.
func verifyObjects(c *prepare.Input, path int16, found *findings.Path) pathCertificate {
	checked := pathCertificate{history: c.History}
	if (found.Levels[verdicts.Linearizable] == verdicts.Holds && found.Order == nil) || recorded.LacksRealTime(c.History) {
		return checked
	}
	offered := objectCertificates{history: c.History, objects: objectsToVerify(c, path), found: found}
	if found.IgnoringAllowed != nil {
		offered.history = found.IgnoringAllowed.History
	}
	offered.freshOrders = sync.OnceValue(func() [][]int32 { return freshOrdersOf(c, offered.history, found) })
	staleness := verify.UnknownStaleness
	if found.Levels[verdicts.OrderedLag] == verdicts.Holds {
		var lag claim
		lag, staleness = offered.verifyOrderedLag()
		checked.claims = append(checked.claims, lag)
	} else if keepsOrderedLagButForAllowed(found) {
		checked.claims = append(checked.claims, offered.verifyLagButForAllowed())
	}
	if found.Bounds.HasAtMost || found.MaxStaleness > 0 {
		checked.claims = append(checked.claims, offered.verifyStaleness(staleness))
	}
	if found.Order != nil || found.FindFreshOrders != nil {
		// The rules about lost writes take the writes in an order for those of a register.
		sharesOrders := found.Order != nil && !c.Model.IsUserDefined
		checked.replay = func() ([][]int32, *verify.Replay, error) {
			orders := offered.freshOrders()
			if orders == nil {
				return nil, nil, nil
			}
			// An allowed anomaly may be the only sign of a loss, so this needs the history with all results.
			replay, refusal := verify.ReplayKeys(c.History, offered.objects, orders)
			if !sharesOrders {
				orders = nil
			}
			return orders, replay, refusal
		}
	}
	return checked
}

// objectsToVerify tells the verifier what the keys of a history hold.
func objectsToVerify(c *prepare.Input, path int16) verify.Objects {
	objects := verify.Objects{
		AreSets: c.Spec.Model == model.Set, AreCounters: c.Model.Values == written.Counters, AreBanks: c.Spec.Model == model.Bank,
		AreCaches: c.Model.ValuesAreLeaders, Initial: c.Spec.Start, Path: path,
		IgnoresNilReads: c.Spec.NilReads == model.NilUnconstrained && c.Spec.Model != model.Bank, AllowsStuckNodes: c.Allows(verdicts.KindStuck),
	}
	if c.Model.IsUserDefined {
		definition := c.Spec.Model.Own
		reads, _ := definition.Functions()
		isRead := func(function string) bool { return slices.Contains(reads, function) }
		objects.UserModel = &verify.UserModel{IsRead: xslices.ConvertAll(c.History.Functions, isRead), Start: model.StartForVerifier(definition)}
	}
	return objects
}

// freshOrdersOf returns the value of objectCertificates.freshOrders for the history h.
func freshOrdersOf(c *prepare.Input, h *histories.History, found *findings.Path) [][]int32 {
	sequence := found.Order
	if found.FindFreshOrders != nil {
		orders := found.FindFreshOrders()
		if orders == nil || !c.Model.HasRegistersAsKeys() {
			return orders
		}
		sequence = slices.Concat(orders...)
	}
	if sequence == nil {
		return nil
	}
	return order.FreshestByKey(h, sequence, recorded.FinalReads(h))
}

// verifyOrderedLag also returns the greatest staleness in the order that shows ordered lag.
func (o *objectCertificates) verifyOrderedLag() (claim, time.Duration) {
	if o.found.Order == nil {
		return claim{about: verdicts.AboutLevel}, verify.UnknownStaleness
	}
	staleness, refusal := verify.OrderedLag(o.history, o.objects, o.found.Order)
	if refusal != nil {
		withdrawRefusedLevel(o.found, verdicts.OrderedLag, refusal)
		o.found.Order = nil
	}
	return claim{about: verdicts.AboutLevel, isCovered: true, refusal: refusal}, staleness
}

// keepsOrderedLagButForAllowed reports whether a promise of ordered lag counts as kept only because the user allows the
// anomalies that break it.
func keepsOrderedLagButForAllowed(found *findings.Path) bool {
	return found.IgnoringAllowed != nil && found.IgnoringAllowed.Promise == verdicts.Holds && found.Promise.Implies(verdicts.OrderedLag)
}

// verifyLagButForAllowed confirms what remains of ordered lag. The allowed anomalies that are still in the history are
// stale final reads, which leave an order of all keys, or forks across keys, which leave an order of each.
func (o *objectCertificates) verifyLagButForAllowed() claim {
	var refusal error
	switch {
	case o.found.Order != nil:
		_, refusal = verify.OrderedLag(o.history, o.objects, o.found.Order)
	case o.freshOrders() != nil:
		_, refusal = verify.ReplayKeys(o.history, o.objects, o.freshOrders())
	default:
		return claim{about: verdicts.AboutLevel}
	}
	return claim{about: verdicts.AboutLevel, isCovered: true, refusal: refusal}
}

// verifyStaleness confirms the upper bound on staleness. If there is none that keeps the user's limit, it offers the
// verifier better orders. inOrder is the result of verifyOrderedLag.
func (o *objectCertificates) verifyStaleness(inOrder time.Duration) claim {
	found := o.found
	bounds := &found.Bounds
	limit := found.MaxStaleness
	result := claim{about: verdicts.AboutStaleness, isCovered: bounds.HasAtMost && inOrder <= bounds.AtMost}
	if !result.isCovered && found.OrdersOfKeys != nil {
		result.isCovered = true
		result.refusal = verify.StalenessWithin(o.history, o.objects, found.OrdersOfKeys(), bounds.AtMost)
	}
	bounds.HasAtMost = bounds.HasAtMost && result.isCovered && result.refusal == nil
	if result.refusal != nil {
		found.Warn(verdicts.CodeInternalError, refusalText(result.refusal))
		return result
	}
	isLimitVerified := bounds.HasAtMost && bounds.AtMost <= limit
	if limit <= 0 || bounds.AtLeast > limit || isLimitVerified {
		return result
	}
	keepsLimit := func(orders [][]int32) bool {
		return orders != nil && verify.StalenessWithin(o.history, o.objects, orders, limit) == nil
	}
	result.isCovered = inOrder <= limit || keepsLimit(o.freshOrders()) || keepsLimit(found.FindOrdersWithinLimit())
	found.HasOrderWithinLimit = result.isCovered
	return result
}
