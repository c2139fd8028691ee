package checker

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file passes the findings of each read path to the verifier, and collects its answers for the whole history.

// checkedReads is what the checks of the levels pass on to the later steps.
type checkedReads struct {
	stale []loss.StaleReads
	// isKeyLinearizable is as in findings.Path.
	isKeyLinearizable []bool
	pathCertificate
}

// pathCertificate is what the verifier has confirmed about one check, and what it can still be asked.
type pathCertificate struct {
	claims []claim
	// history is the one that was checked. It has the operations of the recorded one, but no versions that the check ignored.
	history *histories.History
	// replay returns the verifier's replay of an order of each key, in which few reads are stale. It is nil if the check
	// found no such orders. orders is nil unless each operation has one key.
	replay func() (orders [][]int32, _ *verify.Replay, refusal error)
}

// claim is something that one check would pass on. isCovered is false if the verifier could not be asked.
type claim struct {
	about     verdicts.About
	isCovered bool
	refusal   error
}

// verifyPath has the claims of one check verified, and takes back those that are not confirmed.
func verifyPath(c *prepare.Input, path int16, found *findings.Path) checkedReads {
	checked := checkedReads{stale: []loss.StaleReads{{History: c.History, Reads: found.Stale}}, isKeyLinearizable: found.IsKeyLinearizable}
	switch c.Model.Subject {
	case verdicts.OfObjects:
		checked.pathCertificate = verifyObjects(c, path, found)
	case verdicts.OfTransactions:
		checked.pathCertificate = verifyTransactions(c, found)
	default:
		checked.pathCertificate = verifyMessagesOrCoordination(c, found)
	}
	if path != order.EveryPath { // only an order of all reads says what happened to a write
		checked.replay = nil
	}
	checked.withdrawUnconfirmed(c, found)
	return checked
}

// withdrawUnconfirmed takes back ordered lag and the upper bound on staleness, unless the verifier has confirmed them.
// So a check that offers no certificate cannot give a pass.
func (p *pathCertificate) withdrawUnconfirmed(c *prepare.Input, found *findings.Path) {
	// A linearization needs no further certificate. Without real time, neither claim is part of the verdict.
	if found.Levels[verdicts.Linearizable] == verdicts.Holds || recorded.LacksRealTime(c.History) {
		return
	}
	if !p.confirms(verdicts.AboutStaleness) {
		found.Bounds.HasAtMost = false
	}
	claimsOrderedLag := found.Levels[verdicts.OrderedLag] == verdicts.Holds || keepsOrderedLagButForAllowed(found)
	if claimsOrderedLag && !p.confirms(verdicts.AboutLevel) && !waivesOrderedLag(c) {
		found.Withdraw(verdicts.OrderedLag, "no order of the operations was found that the verifier confirms")
	}
}

// confirms reports whether the verifier was asked about a claim, and has accepted it.
func (p *pathCertificate) confirms(about verdicts.About) bool {
	return slices.ContainsFunc(p.claims, func(c claim) bool { return c.about == about && c.isCovered && c.refusal == nil })
}

// waivesOrderedLag reports whether the user allows an anomaly that no certificate of ordered lag can contain. That
// never applies to objects, whose certificate is about a copy of the history without the allowed anomalies.
func waivesOrderedLag(c *prepare.Input) bool {
	breaksOrderedLag := func(kind verdicts.Kind) bool { return kind.Breaks(verdicts.OrderedLag) }
	return c.Model.Subject != verdicts.OfObjects && slices.ContainsFunc(c.Options.Allowed, breaksOrderedLag)
}

// withdrawRefusedLevel withdraws a level whose certificate the verifier has refused, which is a bug of ours.
func withdrawRefusedLevel(found *findings.Path, level verdicts.Level, refusal error) {
	found.Withdraw(level, refusalText(refusal))
	found.Warn(verdicts.CodeInternalError, found.WhyUndecided)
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
	if c.replay == nil || len(c.history.Operations) != len(h.Operations) || !finder.UsesOrders() {
		return nil, nil, nil
	}
	orders, replay, refusal := c.replay()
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

// addClaimsOfPaths records the verifier's answers about the paths. An answer counts for the whole
// verdict only if it was given for every path.
func (v *draft) addClaimsOfPaths(claims []claim) {
	for _, about := range []verdicts.About{verdicts.AboutLevel, verdicts.AboutStaleness, verdicts.AboutLostWrites, verdicts.AboutDivergence} {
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
