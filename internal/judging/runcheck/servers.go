package runcheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
)

// prependCrashes puts a run's crashes before the error of a history that has nothing to check, since
// they are the likely reason.
func prependCrashes(info *runs.Info, err error) error {
	if !errors.Is(err, checker.ErrNothingChecked) {
		return err
	}
	for _, c := range slices.Backward(info.Crashes) {
		err = fmt.Errorf("%s: %s\n%w", reports.Crashed, strings.TrimSuffix(checker.Crash(c).String()+": "+c.Line, ": "), err)
	}
	return err
}

// addServerDetails adds what a run knows about its servers to what it tested, and returns the findings
// that keep it from passing.
func addServerDetails(t *checker.Tested, info *runs.Info) (doubts []checker.Note) {
	if len(info.Activity) > 0 {
		t.Activity = info.Activity
	}
	t.Topic = info.Topic
	t.SessionTimeoutMS = float64(info.SessionTimeout.Milliseconds())
	t.BrokenInvariant = info.BrokenInvariant
	for _, c := range info.Crashes {
		t.Crashes = append(t.Crashes, checker.Crash(c))
	}
	for _, n := range info.NotRestarted {
		if n.Ended && info.Crashes == nil { // an earlier release made the run
			t.Crashes = append(t.Crashes, checker.Crash{Node: n.Node, Fault: n.Fault})
		}
		t.NotRestarted = append(t.NotRestarted, checker.NotRestarted(n))
		doubts = append(doubts, newNote(checker.CodeNotRestarted, checker.NotRestarted(n).String()))
	}
	return doubts
}
