package experiment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
)

// notRestarted returns the nodes that did not come back after a fault. broken is the error of the
// nemesis, and died that of the cluster. It returns nil unless these nodes explain both.
func notRestarted(broken, died error) (found []runs.NotRestarted) {
	var restarts []*nemesis.RestartError
	for _, err := range joined(broken) {
		failed, ok := errors.AsType[*nemesis.RestartError](err)
		if !ok {
			return nil
		}
		restarts = append(restarts, failed)
	}
	// If two faults waited for one node, the later one started the process that ended.
	slices.SortStableFunc(restarts, func(a, b *nemesis.RestartError) int { return cmp.Compare(a.Waited, b.Waited) })
	var silent []runs.NotRestarted
	for _, failed := range restarts {
		for _, node := range failed.Nodes {
			silent = append(silent, runs.NotRestarted{Node: node, Fault: failed.Fault, Why: fmt.Sprintf("it did not serve within %v", failed.Waited.Round(time.Second))})
		}
	}
	if died == nil {
		return silent
	}
	for _, err := range joined(died) {
		dead, ok := errors.AsType[*places.DiedError](err)
		i := slices.IndexFunc(silent, func(n runs.NotRestarted) bool { return ok && n.Node == dead.Node })
		if i < 0 || errors.Is(err, places.ErrPortTaken) {
			return nil
		}
		silent[i].Why = fmt.Sprintf("it ended by itself (%s)", exitOf(dead))
		silent[i].Ended = true
		found = append(found, silent[i])
	}
	return found
}

func exitOf(dead *places.DiedError) string {
	return cmp.Or(dead.Exit, errors.New("exit status 0")).Error()
}

// crashes returns the nodes that an error says have ended by themselves, each once. A port that was
// taken is no doing of its node.
func crashes(err error, down []runs.NotRestarted) (all []runs.Crash) {
	for _, dead := range deaths(err) {
		if errors.Is(dead, places.ErrPortTaken) || slices.ContainsFunc(all, func(c runs.Crash) bool { return c.Node == dead.Node }) {
			continue
		}
		c := runs.Crash{Node: dead.Node, Exit: exitOf(dead), Line: dead.Line}
		if i := slices.IndexFunc(down, func(n runs.NotRestarted) bool { return n.Node == dead.Node }); i >= 0 {
			c.Fault = down[i].Fault
		}
		all = append(all, c)
	}
	return all
}

// deaths returns every DiedError that err wraps.
func deaths(err error) (all []*places.DiedError) {
	for _, part := range joined(err) {
		if dead, ok := part.(*places.DiedError); ok {
			all = append(all, dead)
		} else {
			all = append(all, deaths(errors.Unwrap(part))...)
		}
	}
	return all
}

// joined is the inverse of errors.Join.
func joined(err error) (all []error) {
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range several.Unwrap() {
			all = append(all, joined(e)...)
		}
	} else if err != nil {
		all = []error{err}
	}
	return all
}

// oneLog is an error that shows the log of a dead node once, however many parts of a run met it.
type oneLog struct{ error }

func (e oneLog) Unwrap() error { return e.error }

func (e oneLog) Error() string {
	text := e.error.Error()
	for _, err := range joined(e.error) {
		dead, ok := errors.AsType[*places.DiedError](err)
		if !ok {
			continue
		}
		if before, after, found := strings.Cut(text, dead.Error()); found {
			after = strings.ReplaceAll(after, "\n"+dead.Error(), "")
			text = before + dead.Error() + strings.ReplaceAll(after, dead.Error(), "node "+dead.Node+" ended by itself")
		}
	}
	return text
}

// afterCrashes puts a run's crashes before the error of a history that has nothing to check, since
// they are the likely reason.
func afterCrashes(info *runs.Info, err error) error {
	if !errors.Is(err, checker.ErrNothingChecked) {
		return err
	}
	for _, c := range slices.Backward(info.Crashes) {
		err = fmt.Errorf("%s: %s\n%w", reports.Crashed, strings.TrimSuffix(checker.Crash(c).String()+": "+c.Line, ": "), err)
	}
	return err
}

// addServers adds what a run knows about its servers to what it tested, and returns the findings
// that keep it from passing.
func addServers(t *checker.Tested, info *runs.Info) (why []checker.Note) {
	if len(info.Activity) > 0 {
		t.Activity = info.Activity
	}
	for _, c := range info.Crashes {
		t.Crashes = append(t.Crashes, checker.Crash(c))
	}
	for _, n := range info.NotRestarted {
		if n.Ended && info.Crashes == nil { // an earlier release made the run
			t.Crashes = append(t.Crashes, checker.Crash{Node: n.Node, Fault: n.Fault})
		}
		t.NotRestarted = append(t.NotRestarted, checker.NotRestarted(n))
		why = append(why, note(checker.CodeNotRestarted, checker.NotRestarted(n).String()))
	}
	return why
}
