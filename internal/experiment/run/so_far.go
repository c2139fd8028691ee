package run

import (
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkTimeout limits each check of a growing history.
const checkTimeout = 5 * time.Second

// judgeSoFar judges the part of the history that has been recorded, by all that is required of the run. For the workload
// leadership it uses the changes that clients saw, because what the system committed is only read at the end.
func (r *activeRun) judgeSoFar(ctx context.Context) judge.Result {
	h, err := folder.HistorySoFar(r.run)
	if err != nil {
		return judge.Result{Err: err}
	}
	return judge.Stored(ctx, judge.OfUnstoredRun(r.run.Info, h), judge.Options{Check: checker.Options{Timeout: checkTimeout}})
}

// hasSeenEnough reports whether a run is certain to fail, and more faults would not explain why. A stale read in the
// instant in which an old leader resigns fails the run, but leaves open whether a deposed leader served it. A run that
// repeats its faults goes on then, until one has tested the old leader.
func (r *activeRun) hasSeenEnough(soFar judge.Result) bool {
	if !isCertainToFail(soFar) {
		return false
	}
	isCauseOpen := len(soFar.Verdict.Facts.OpenReads) > 0 && hasMissedFailover(soFar.Verdict)
	return r.StopOnViolation || !isCauseOpen || !r.repeatsMissedFaults()
}

// hasMissedFailover reports whether the faults at the leader have yet to reach their aim.
func hasMissedFailover(v *verdicts.Verdict) bool {
	return v.Warns(verdicts.CodeLeaderUnchanged) || v.Warns(verdicts.CodeOldLeaderUnasked)
}

// isCertainToFail reports whether a run will fail whatever happens later. One that cannot be checked yet may still pass.
func isCertainToFail(soFar judge.Result) bool {
	return soFar.Err == nil && slices.ContainsFunc(soFar.Ruling.Findings, isCertainViolation)
}

// kindsThatMayHeal are the anomalies that later events can explain: what seems lost may still arrive.
var kindsThatMayHeal = []verdicts.Kind{verdicts.KindLost, verdicts.KindStuck, verdicts.KindLostWrite, verdicts.KindPartialWrite}

func isCertainViolation(f policy.Finding) bool {
	isLasting := func(kind verdicts.Kind) bool { return !slices.Contains(kindsThatMayHeal, kind) }
	isAboutPastRead := f.About == verdicts.AboutStaleLeader || f.About == verdicts.AboutStaleness
	return f.Counts() == verdicts.Violated && (isAboutPastRead || slices.ContainsFunc(f.Kinds, isLasting))
}
