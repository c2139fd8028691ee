package runcheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file brings what run.json records about the servers themselves, such as their crashes, into
// the result of a check. The history does not have that information.

// prependCrashes handles the error that a history has nothing to check. It puts the run's crashes
// in front of that error, since they are the likely reason. Other errors are returned unchanged.
func prependCrashes(info *runs.Info, err error) error {
	if !errors.Is(err, checker.ErrNothingChecked) {
		return err
	}
	for _, c := range slices.Backward(info.Crashes) {
		err = fmt.Errorf("%s: %s\n%w", reports.Crashed, strings.TrimSuffix(verdicts.Crash(c).String()+": "+c.Line, ": "), err)
	}
	return err
}

// addServerDetails copies the run's information about its servers into t, the verdict's summary of
// what was tested. It returns a doubt, which keeps the run from passing, for each node that could
// not be restarted after a fault.
func addServerDetails(t *verdicts.Tested, info *runs.Info) (doubts []verdicts.Note) {
	if len(info.Activity) > 0 {
		t.Activity = info.Activity
	}
	t.Topic = info.Topic
	t.SessionTimeoutMS = float64(info.SessionTimeout.Milliseconds())
	t.BrokenInvariant = info.BrokenInvariant
	for _, c := range info.Crashes {
		t.Crashes = append(t.Crashes, verdicts.Crash(c))
	}
	for _, n := range info.NotRestarted {
		t.NotRestarted = append(t.NotRestarted, verdicts.NotRestarted(n))
		doubts = append(doubts, newNote(verdicts.CodeNotRestarted, verdicts.NotRestarted(n).String()))
	}
	return doubts
}
