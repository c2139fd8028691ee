package policy

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks the limits on staleness of one readSet: the reads over one or more read paths. checkLimits handles the
// limits from the policy and from a flag. checkOwnLimit handles a limit that was given only to the checker, when it made
// the verdict.

// checkLimits checks the limits on staleness, whether they come from the policy or from a flag.
func (j *judge) checkLimits(set *readSet, basis Basis) (out []Finding) {
	for _, req := range set.required.limits {
		f := req.check(set.name, basis)
		if f.Answer == verdicts.Undecided {
			f = j.recheckLimit(f, req, set)
		}
		// The checker knew the limit of the flag, and so has counted the reads that exceed it.
		tooStale := basis.Reads.AnomalyCounts[verdicts.KindTooStale]
		breaksFlag := f.Answer == verdicts.Violated && req == j.Flags.stalenessLimit()
		if breaksFlag && tooStale > 0 {
			f.Why = tooStaleText(tooStale, basis.Reads)
		}
		j.applyAllowances(&f, set.allowancePaths...)
		out = append(out, f)
	}
	return out
}

// recheckLimit tries to decide an undecided finding by running the checker again, with the limit. The checker then
// measures more, and searches for an order that keeps the limit. It leaves out the allowed anomalies, since they may be why
// no order was found.
func (j *judge) recheckLimit(f Finding, req requirement, set *readSet) Finding {
	allowed := slices.DeleteFunc(j.allowedKinds(set.allowancePaths), func(k verdicts.Kind) bool { return k == verdicts.KindTooStale })
	checkerTriedLimit := f.Reads.BoundUndecided && req.limit == j.Flags.MaxStaleness
	wouldRepeatCheck := checkerTriedLimit && len(allowed) == 0
	if wouldRepeatCheck || j.RecheckStaleness == nil {
		return f
	}
	v, err := j.RecheckStaleness(set.paths, req.limit, allowed)
	if err != nil {
		return f // the finding stays undecided, with its original reason
	}
	rechecked := WholeOf(v)
	if set.usesLog(f.Basis) && hasLogVerdict(v) {
		rechecked = Basis{Reads: &v.WithLog.Judgement.PathResult}
	}
	again := req.check(set.name, rechecked)
	if again.Answer != verdicts.Violated {
		again.Basis = f.Basis // only a violation needs the new verdict, for its proof
	}
	return again
}

// checkOwnLimit reports the checker's answer to a limit on staleness that no flag gave it. For example, the canary (the
// workload of "stalemate watch") has its history checked against the limit with which it watched. The limit's value is not
// known here, so there is a finding only if the limit is broken or undecided.
func (j *judge) checkOwnLimit(set *readSet, basis Basis) []Finding {
	if j.Flags.MaxStaleness > 0 { // checkLimits has reported the checker's limit
		return nil
	}
	f := Finding{Path: set.name, Asked: "the bound on staleness", About: verdicts.AboutStaleness, From: Promise, Basis: basis}
	switch tooStale := basis.Reads.AnomalyCounts[verdicts.KindTooStale]; {
	case tooStale > 0:
		f.setAnswer(verdicts.Violated, tooStaleText(tooStale, basis.Reads))
		f.Kinds = []verdicts.Kind{verdicts.KindTooStale}
	case isOwnLimitUndecided(basis):
		f.setAnswer(verdicts.Undecided, "staleness could not be measured of every read")
	default:
		return nil
	}
	j.applyAllowances(&f, set.allowancePaths...)
	return []Finding{f}
}

// isOwnLimitUndecided reports whether the checker could not decide its limit on staleness.
func isOwnLimitUndecided(basis Basis) bool {
	reads := basis.Reads
	if reads.BoundUndecided {
		return true
	}
	// A result may be undecided although its level holds. It must not become a pass, so the limit is taken to be the cause,
	// unless an untested path or a doubt explains it, as in a result of checker.Check. These have findings of their own.
	isUndecidedBeyondLevel := reads.Kept == verdicts.Undecided && reads.Levels[reads.Promise] == verdicts.Holds
	v := basis.Verdict
	isExplained := v != nil && (len(v.Facts.UntestedPromises) > 0 || v.IsInDoubt())
	return isUndecidedBeyondLevel && !isExplained
}

// tooStaleText returns the reason for a limit on staleness that count reads have exceeded.
func tooStaleText(count int, v *verdicts.PathResult) string {
	longest := v.StalenessMS.Max
	if b := v.StalenessBounds; b != nil {
		longest = float64(b.AtLeast.Microseconds()) / 1000
	}
	return fmt.Sprintf("%s staler than allowed, by as much as %s", reads(count), ms(longest))
}
