package inprocess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/bubble"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file tells what a hunt has found and covered.

func huntSummary(o Outcome, s *hunt.State, remarks []string) string {
	first := fmt.Sprintf("%s, %s and %s in %v, with seed %d.",
		english.Count(o.Failovers, "failover"), english.Count(o.Faults, "fault"), english.Count(o.Operations, "operation"),
		o.Time.Round(time.Second/10), s.Seed)
	return strings.Join(slices.Concat([]string{first}, s.Results(), s.Covered.NotTested(), remarks), "\n")
}

// describeFinding describes what a hunt has found. It writes the report to pageDir, or to the run's
// folder if pageDir is "".
func describeFinding(ctx context.Context, s *hunt.State, f *hunt.Finding, replay hunt.GoTest, schedule, pageDir string, caveats []string) Finding {
	_, dir := s.Replay(f)
	found := Finding{Symptom: f.Symptom.String(), After: f.After, Dir: dir, Schedule: schedule, Exact: f.Exact}
	pageDir = cmp.Or(pageDir, dir)
	page := filepath.Join(pageDir, testreports.PageFile)
	story, err := checkAndReport(ctx, dir, pageDir)
	if err != nil {
		page = "none: " + strings.Join(strings.Fields(err.Error()), " ")
		if _, err := os.Stat(filepath.Join(dir, runs.HistoryFile)); errors.Is(err, fs.ErrNotExist) {
			page = "none, since the load had not begun"
		}
		for _, line := range caveats { // a verdict would have them among its warnings
			story += line + "\n"
		}
	}
	if f.NoRecovery() {
		story += lastErrors(dir) + bubble.Waits(dir)
	}
	plain := ""
	if found.Faults = s.PlainSchedule(f); found.Faults != "" {
		plain = "faults    " + found.Faults + "\n"
	}
	found.Text = fmt.Sprintf("found: %s\n\n%s\n%s\n%s\nreport    %s\nrun       %s\nschedule  %s\n%splay      %s",
		found.Symptom, story, f.Standing(), f.ShortSchedule(), page, dir, found.Schedule, plain, replay.Command(found.Schedule))
	if !f.Minimal && f.Drawn > 1 {
		found.Text += "\nshrink    " + replay.Command(found.Schedule) + " -stalemate.shrink-for=10m -timeout=0"
	}
	if f.Exact {
		found.Text += "\ndebug     " + debugCommand(replay.Command(found.Schedule), pageDir)
	}
	return found
}

// lastErrors returns the last error that a client got from each node of a run. It often says why nothing succeeds.
// The end of the run cancels all open operations, so their errors do not count.
func lastErrors(dir string) (text string) {
	history, err := os.Open(filepath.Join(dir, runs.HistoryFile))
	if err != nil {
		return "" // checkAndReport tells what is wrong with the history
	}
	defer history.Close()
	var failures []histories.Event
	_, _ = histories.ReadEvents(history, histories.ReadOptions{}, func(e *histories.Event) error {
		if e.Node != "" && e.Error != "" {
			failures = append(failures, *e)
		}
		return nil
	})
	last := map[string]string{}
	for _, f := range failures {
		if f.Time < failures[len(failures)-1].Time-int64(time.Millisecond) {
			last[f.Node] = f.Error
		}
	}
	for _, node := range slices.Sorted(maps.Keys(last)) {
		text += fmt.Sprintf("last error at %s: %.200s\n", node, last[node])
	}
	return text
}

// checkAndReport checks a run, writes its verdict and its report, and says what happened.
func checkAndReport(ctx context.Context, dir, pageDir string) (story string, err error) {
	run, err := runs.Open(dir)
	if err != nil {
		return "", err
	}
	if run.Info.Error != "" {
		story = run.Info.Error + "\n"
	}
	result, err := stalemate.Run(ctx, finishedExperiment{run}, stalemate.Options{Timeout: checkTimeout})
	if err != nil && run.Info.Outcome == runs.Broken { // its history may still show what led there
		result, err = stalemate.CheckFile(ctx, dir, stalemate.Options{Timeout: checkTimeout})
	}
	if err != nil {
		return story, err
	}
	if run.Info.Error == run.Info.BrokenInvariant { // the result has it all
		story = ""
	}
	return result.String() + story, outfile.Owned(filepath.Join(pageDir, testreports.PageFile)).WriteWith(result.WriteReport)
}

// finishedExperiment is an experiment that has been done.
type finishedExperiment struct{ run *runs.Run }

func (r finishedExperiment) Record(context.Context, *stalemate.Requirements) (string, error) {
	if r.run.Info.Outcome == runs.Broken {
		return r.run.Dir, errors.New(r.run.Info.Error)
	}
	return r.run.Dir, nil
}
