package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// errStopped ends the load of a run that has shown a violation.
var errStopped = errors.New("a promise was broken")

// minCheckInterval is the shortest pause between two checks of a growing history, and checkShare the
// fraction of the time that checks may take.
const (
	minCheckInterval = time.Second
	checkShare       = 0.1
)

// stopEarly checks the history from time to time while it is recorded, and calls stop once the run is certain to fail.
func (r *activeRun) stopEarly(ctx context.Context, stop func()) {
	for pause := minCheckInterval; sleep.For(ctx, pause); {
		start := time.Now()
		if r.hasSeenEnough(r.judgeSoFar(ctx)) {
			stop()
			return
		}
		pause = max(minCheckInterval, time.Duration(float64(time.Since(start))/checkShare))
	}
}

// noteOfEarlyStop says how long a run lasted that was stopped at a violation. missed is what it has not done as requested.
//
// The run may be checked again with that violation allowed. It can pass then only if it has skipped nothing that the user
// asked for, neither a length nor a fault.
func (r *activeRun) noteOfEarlyStop(after time.Duration, missed []verdicts.Note) []verdicts.Note {
	after = after.Round(time.Second / 10)
	isDoubt := func(n verdicts.Note) bool { return verdicts.IsRunDoubt(n.Code) }
	if r.StopOnViolation || slices.ContainsFunc(missed, isDoubt) {
		return folder.Notes(verdicts.CodeStoppedEarly, fmt.Sprintf("the run was stopped after %s of %s, because %v", after, r.Load, errStopped))
	}
	return folder.Notes(verdicts.CodeEndedAtFailure, fmt.Sprintf("the run ended after %s, because %v", after, errStopped))
}
