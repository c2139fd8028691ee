package checker

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// verifyTransactions has ordered lag and staleness verified for one check of a history of transactions.
func verifyTransactions(c *prepare.Input, found *findings.Path) pathCertificate {
	checked := pathCertificate{history: c.History}
	// A history has these orders too if it is linearizable only apart from allowed anomalies.
	isLinearizable := found.Levels[verdicts.Linearizable] == verdicts.Holds && found.WritersOfKeys == nil
	if isLinearizable || recorded.LacksRealTime(c.History) {
		return checked
	}
	model := verify.Transactions{AreLists: c.Model.CollectsElements, Initial: c.Spec.InitialOfSteps, AllowsStuckNodes: c.Allows(verdicts.KindStuck)}
	staleness := verify.UnknownStaleness
	if found.Levels[verdicts.OrderedLag] == verdicts.Holds {
		var lag claim
		lag, staleness = verifyLagOfTransactions(c, model, found)
		checked.claims = append(checked.claims, lag)
	}
	if found.Bounds.HasAtMost || found.MaxStaleness > 0 {
		checked.claims = append(checked.claims, verifyStalenessOfTransactions(c, model, found, staleness))
	}
	if h, writers := c.History, found.WritersForLosses; writers != nil {
		checked.replay = func() ([][]int32, *verify.Replay, error) {
			replay, refusal := model.ReplayKeys(h, writers)
			return nil, replay, refusal
		}
	}
	return checked
}

// verifyLagOfTransactions also returns the greatest staleness in the order that shows ordered lag.
func verifyLagOfTransactions(c *prepare.Input, model verify.Transactions, found *findings.Path) (claim, time.Duration) {
	if found.Snapshots == nil && found.HitSearchLimit {
		return claim{about: verdicts.AboutLevel}, verify.UnknownStaleness
	}
	staleness, refusal := model.OrderedLag(c.History, found.Commits, found.Snapshots)
	if refusal == nil {
		return claim{about: verdicts.AboutLevel, isCovered: true}, staleness
	}
	// If the level holds only apart from allowed anomalies, such as fractured reads, what remains is an order of each key.
	if slices.ContainsFunc(c.Options.Allowed, isAllowanceBeyondLag) {
		hasOrders := model.StalenessWithin(c.History, found.WritersOfKeys, verify.UnknownStaleness) == nil
		return claim{about: verdicts.AboutLevel, isCovered: hasOrders}, staleness
	}
	withdrawRefusedLevel(found, verdicts.OrderedLag, refusal)
	return claim{about: verdicts.AboutLevel, isCovered: true, refusal: refusal}, staleness
}

// isAllowanceBeyondLag reports whether a history with an allowed kind of anomaly may have no certificate of ordered lag. The
// check drops a dependency for each allowed cycle, and the same dependency may be on a cycle that breaks that level.
func isAllowanceBeyondLag(kind verdicts.Kind) bool {
	return kind != verdicts.KindStuck && kind != verdicts.KindTooStale
}

// verifyStalenessOfTransactions confirms the upper bound on staleness, or takes it back. inOrder is the result of
// verifyLagOfTransactions.
func verifyStalenessOfTransactions(c *prepare.Input, model verify.Transactions, found *findings.Path, inOrder time.Duration) claim {
	bounds := &found.Bounds
	if !bounds.HasAtMost || inOrder <= bounds.AtMost {
		return claim{about: verdicts.AboutStaleness, isCovered: bounds.HasAtMost}
	}
	refusal := model.StalenessWithin(c.History, found.WritersOfKeys, bounds.AtMost)
	bounds.HasAtMost = refusal == nil
	// Without ordered lag, a refusal need not be a bug. For example, no order explains a read of an aborted write.
	hasOrderedLag := found.Levels[verdicts.OrderedLag] == verdicts.Holds && !slices.ContainsFunc(c.Options.Allowed, isAllowanceBeyondLag)
	if refusal == nil || !hasOrderedLag {
		return claim{about: verdicts.AboutStaleness, isCovered: refusal == nil}
	}
	found.Warn(verdicts.CodeInternalError, refusalText(refusal))
	return claim{about: verdicts.AboutStaleness, isCovered: true, refusal: refusal}
}
