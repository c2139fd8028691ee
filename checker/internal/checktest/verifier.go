package checktest

import (
	"context"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/transactions"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// LeaderVerifier asks the verifier about the leaders of a history, whatever the checker answers. Its forged claims come
// with the order that has the fewest stale reads, name every assumption about followers, and cite every pair of operations.
type LeaderVerifier struct {
	*verify.Leaders
	h *histories.History
	// isStale marks the stale reads of that order. It is nil if the verifier has confirmed no order.
	isStale []bool
}

// NewLeaderVerifier returns nil if a history has no leaders, or if an operation lacks its time or node.
func NewLeaderVerifier(t *testing.T, h *histories.History) *LeaderVerifier {
	t.Helper()
	inferred := checker.WithInferredTerms(h, checker.Options{})
	c, err := prepare.NewInput(inferred, &prepare.Options{}, prepare.NewState(inferred))
	lacksTimeOrNode := func(op histories.Operation) bool { return op.Node == 0 || op.Call == histories.UnknownTime }
	if err != nil || len(inferred.Terms()) == 0 || slices.ContainsFunc(h.Operations, lacksTimeOrNode) {
		return nil
	}
	l := &LeaderVerifier{Leaders: verify.LeadersOf(h, verify.Functions{ValuesAreLeaders: c.Model.ValuesAreLeaders}), h: h}
	if replay, refusal := replayFreshOrders(t.Context(), c); replay != nil && refusal == nil {
		l.isStale = make([]bool, len(h.Operations))
		for stale := range replay.StaleReads {
			l.isStale[stale.Read] = true
		}
	}
	return l
}

// replayFreshOrders offers the verifier an order of each key in which few reads are stale. It returns nil if it finds none.
func replayFreshOrders(ctx context.Context, c *prepare.Input) (*verify.Replay, error) {
	switch c.Model.Subject {
	case verdicts.OfObjects:
		view := order.NewView(c.History, order.EveryPath)
		wanted := order.Freshness{Final: recorded.FinalReads(c.History), IsAtLeader: func(*histories.Operation) bool { return true }}
		limits := c.SearchOptions()
		orders := order.FindFreshOrders(&view, &c.Spec, nil, wanted, func(memory int64) bool { return limits.Exceeded(ctx, memory) != "" })
		if orders == nil {
			return nil, nil
		}
		objects := verify.Objects{
			AreSets: c.Spec.Model == model.Set, AreCounters: c.Model.Values == written.Counters, Initial: c.Spec.Start, Path: order.EveryPath,
		}
		return verify.ReplayKeys(c.History, objects, orders)
	case verdicts.OfTransactions:
		found, err := transactions.Judge(ctx, c, verdicts.None)
		if err != nil || found.WritersForLosses == nil {
			return nil, err
		}
		return verify.Transactions{AreLists: c.Model.CollectsElements, Initial: c.Spec.InitialOfSteps}.ReplayKeys(c.History, found.WritersForLosses)
	default:
		return nil, nil
	}
}

// HasOrder reports whether the verifier has confirmed an order, and so knows which reads are stale.
func (l *LeaderVerifier) HasOrder() bool { return l.isStale != nil }

func (l *LeaderVerifier) forge() *verify.OldLeaders {
	return l.Judge(verify.Reads{IsStale: l.isStale, UpToDate: l.allPairs()})
}

// CanForgeNoStaleLeader reports whether the verifier accepts a forged pass of stale-leader.
func (l *LeaderVerifier) CanForgeNoStaleLeader() bool {
	_, err := l.forge().NoStaleLeader()
	return err == nil
}

// CanForgeOverlap reports whether the verifier accepts a forged pass of a limit on overlaps.
func (l *LeaderVerifier) CanForgeOverlap(limit time.Duration) bool {
	named := map[string]time.Duration{"returns-following": math.MaxInt64, "up-to-date-follows": math.MaxInt64, "rightful-writes": math.MaxInt64}
	longest, err := l.forge().LongestOverlap(named)
	return err == nil && longest.Length <= limit
}

// CanForgeTest reports whether the verifier accepts any acknowledged write and any read for the condition untested.
func (l *LeaderVerifier) CanForgeTest() bool {
	return slices.ContainsFunc(l.allPairs(), func(pair verify.UpToDateAnswer) bool {
		return l.WasTested(verify.Test{Write: pair.Write, Shown: pair.Write, Read: pair.Read}) == nil
	})
}

func (l *LeaderVerifier) allPairs() (pairs []verify.UpToDateAnswer) {
	for read := range int32(len(l.h.Operations)) {
		for write := range int32(len(l.h.Operations)) {
			pairs = append(pairs, verify.UpToDateAnswer{Read: read, Write: write})
		}
	}
	return pairs
}

// Refusals returns what the verifier said about the claims of a verdict that it did not confirm.
func Refusals(v *verdicts.Verdict) (refusals []string) {
	for _, verification := range v.Facts.Verifications {
		if verification.Refusal != "" {
			refusals = append(refusals, string(verification.About)+": "+verification.Refusal)
		}
	}
	return refusals
}
