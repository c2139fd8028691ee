package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// errStopped ends the load of a run that has shown a violation.
var errStopped = errors.New("a promise was broken")

const (
	// minCheckInterval is the shortest pause between two checks of a growing history, and checkShare the
	// fraction of the time that checks may take.
	minCheckInterval = time.Second
	checkShare       = 0.1
	// checkTimeout limits each check.
	checkTimeout = 5 * time.Second
)

// stopEarly checks the history from time to time while it is recorded, and calls stop once a
// promise is broken for certain.
func (r *activeRun) stopEarly(ctx context.Context, stop func()) {
	for pause := minCheckInterval; sleep.For(ctx, pause); {
		start := time.Now()
		if r.isPromiseBroken(ctx) {
			stop()
			return
		}
		pause = max(minCheckInterval, time.Duration(float64(time.Since(start))/checkShare))
	}
}

// isPromiseBroken reports whether the history so far breaks a promise. If it cannot be checked yet,
// nothing is broken.
func (r *activeRun) isPromiseBroken(ctx context.Context) bool {
	v, err := r.judgeSoFar(ctx)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(v.Parts(), isFinal)
}

// judgeSoFar checks the part of the history that has been recorded.
func (r *activeRun) judgeSoFar(ctx context.Context) (*verdicts.Verdict, error) {
	h, err := folder.HistorySoFar(r.run)
	if err != nil {
		return nil, err
	}
	return r.job.Judge(ctx, &r.run.Info, h, nil, checker.Options{Timeout: checkTimeout})
}

// isFinal reports whether a verdict has a violation that nothing can explain that happens later.
// What seems lost may still arrive.
func isFinal(v *verdicts.PathResult) bool {
	later := []verdicts.Kind{verdicts.KindLost, verdicts.KindStuck, verdicts.KindLostWrite, verdicts.KindPartialWrite}
	for kind := range v.AnomalyCounts {
		if v.Kept == verdicts.Violated && kind.Breaks(v.Promise) && !slices.Contains(later, kind) {
			return true
		}
	}
	return false
}

// describeEarlyStop says how long a run lasted that was stopped early.
func (r *activeRun) describeEarlyStop(after time.Duration) string {
	return fmt.Sprintf("the run was stopped after %s of %s, because %v", after.Round(time.Second/10), r.Load, errStopped)
}
