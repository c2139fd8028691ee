package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/measure"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/hunt"
)

// runner runs the program as a user would.
type runner struct {
	program, store     string
	runs               int
	huntFor, surveyFor time.Duration
	shrinkFor          time.Duration
}

type attempt = measure.Job[result]

// allAttempts lists all measurements, the short ones first.
func (r runner) allAttempts() []attempt {
	var schedules, hunts []attempt
	for _, b := range bugs {
		if b.schedule != "" || b.flags != "" {
			schedules = append(schedules, attempt{Name: b.scheduleName(), Do: func(ctx context.Context) (got result, err error) {
				flags, err := scheduleFlags(".", b)
				if err != nil {
					return got, err
				}
				return r.compare(ctx, b, flags, got)
			}})
		}
		if !b.afterUpgrade { // an unaided hunt upgrades nothing
			hunts = append(hunts, attempt{Name: b.huntName(), Do: func(ctx context.Context) (result, error) { return r.huntBug(ctx, b) }})
		}
	}
	for _, s := range surveys {
		hunts = append(hunts, attempt{Name: s.name(), Do: func(ctx context.Context) (result, error) {
			_, got, err := r.runNewHunt(ctx, s, r.surveyFor, func(*hunt.State) bool { return false })
			return got, err
		}})
	}
	return append(schedules, hunts...)
}

// scheduleFlags returns the flags of the command in the comments of a bug's schedule, so that what
// is measured is what readers are told to run.
func scheduleFlags(root string, b bug) ([]string, error) {
	if b.schedule == "" {
		return append(strings.Fields(b.flags), "--faults", "none"), nil
	}
	text, err := os.ReadFile(filepath.Join(root, b.scheduleFile()))
	if err != nil {
		return nil, err
	}
	start := "stalemate run " + b.system + " "
	version := b.versionFlag() + " " + b.affected + " "
	_, command, _ := strings.Cut(strings.ReplaceAll(string(text), "\\\n#", ""), start)
	command, _, _ = strings.Cut(command, "\n")
	if !strings.Contains(command, version) || !strings.HasSuffix(command, "--schedule "+b.scheduleFile()) {
		return nil, fmt.Errorf("%s: expected a comment with the command %q", b.scheduleFile(), start+version+"… --schedule "+b.scheduleFile())
	}
	return strings.Fields(command), nil
}

// compare plays a schedule on the version that has a bug and, if that shows it, on the fixed one.
// It returns got with the tallies of these runs.
func (r runner) compare(ctx context.Context, b bug, flags []string, got result) (_ result, err error) {
	if got.Affected, err = r.runVersion(ctx, b, b.affected, flags); err == nil && got.Affected.Shown > 0 {
		got.Fixed, err = r.runVersion(ctx, b, b.fixed, flags)
	}
	return got, err
}

// runVersion runs one version several times. A run without a verdict is tried again, a few times.
func (r runner) runVersion(ctx context.Context, b bug, version string, flags []string) (t tally, err error) {
	store := filepath.Join(r.store, b.id)
	for failures := 0; t.Runs < r.runs; {
		args := slices.Concat([]string{"run", b.system}, flags, []string{b.versionFlag(), version, "--policy", "none", "--store", store})
		dir := filepath.Join(store, "latest")
		_ = os.Remove(dir) // a link, which must not lead to the previous run if this one does not start
		c := exec.Command(r.program, args...)
		err := cmp.Or(measure.Run(ctx, c), ctx.Err())
		code := c.ProcessState.ExitCode()
		shown, onlyKnown, unclassified := b.classifyRun(dir)
		if err != nil && (!shown || ctx.Err() != nil) { // a run also fails if the bug makes a node exit
			if failures++; failures > r.runs || ctx.Err() != nil {
				return t, fmt.Errorf("%s: %w", c, err)
			}
			continue
		}
		if unclassified != nil {
			return t, unclassified
		}
		switch t.Runs++; {
		case shown:
			t.Shown++
		case code == 0 || (code == 1 && onlyKnown):
			t.Passed++
		}
		fmt.Printf("  %s: exit code %d, %+v\n", version, code, t)
		data, _ := filepath.Glob(filepath.Join(dir, "nodes", "*", "data")) // which is large
		for _, folder := range data {
			if err := os.RemoveAll(folder); err != nil {
				return t, err
			}
		}
	}
	return t, nil
}

// huntBug hunts until a finding has the bug's symptom, shrinks it, and plays its schedule on both
// versions. The hunt is told only the version.
func (r runner) huntBug(ctx context.Context, b bug) (result, error) {
	matching := func(s *hunt.State) int {
		return slices.IndexFunc(s.Findings, func(f *hunt.Finding) bool {
			_, run := s.Replay(f)
			shown, _, _ := b.classifyRun(run) // a run that failed has no verdict
			return shown && !f.Known && (b.crashAt == "" || (f.CrashAt != nil && f.CrashAt.Op.Name == b.crashAt))
		})
	}
	affected := server{b.system, b.affected}
	state, got, err := r.runNewHunt(ctx, affected, r.huntFor, func(s *hunt.State) bool { return matching(s) >= 0 })
	if err != nil {
		return result{}, err
	}
	i := matching(state)
	if i < 0 {
		return got, nil
	}
	got.Seen = true
	got.Searched = state.Findings[i].After
	if state, err = r.shrinkFinding(ctx, affected, state, i); err != nil {
		return got, err
	}
	if i = matching(state); i < 0 { // the hunt replays a finding before it shrinks it
		return got, nil
	}
	replay, _ := state.Replay(state.Findings[i])
	var flags []string
	for _, f := range replay {
		flags = append(flags, "--"+f.Name+"="+f.Value) // play gives the version last
	}
	return r.compare(ctx, b, append(flags, strings.Fields(b.apart)...), got)
}

func (r runner) huntDir(s server) string { return filepath.Join(r.store, "hunt-"+s.system+s.version) }

// runNewHunt runs a new hunt without shrinking, until the time is up or enough reports true. The result sums it up.
func (r runner) runNewHunt(ctx context.Context, s server, limit time.Duration, enough func(*hunt.State) bool) (*hunt.State, result, error) {
	if err := os.RemoveAll(r.huntDir(s)); err != nil {
		return nil, result{}, err
	}
	state, err := r.runHuntCommand(ctx, s, limit, 0, enough)
	if err != nil {
		return nil, result{}, err
	}
	got := result{Searched: state.Covered.Time, Points: len(state.Covered.CrashPoints)}
	got.CrashedPoints = state.Covered.CoveredPoints()
	got.Trials, got.Faults = state.Covered.Totals()
	got.Findings = xslices.ConvertAll(state.Findings, func(f *hunt.Finding) string { return f.Symptom.String() })
	return state, got, nil
}

// shrinkFinding resumes a hunt to shrink its ith finding. It drops the other findings, which would take as long each.
func (r runner) shrinkFinding(ctx context.Context, s server, state *hunt.State, i int) (*hunt.State, error) {
	state.Findings = state.Findings[i : i+1]
	state.Finished = false
	if err := jsonl.WriteOne(filepath.Join(r.huntDir(s), "hunt.json"), state); err != nil {
		return nil, err
	}
	return r.runHuntCommand(ctx, s, state.Spent, r.shrinkFor, func(*hunt.State) bool { return false })
}

// runHuntCommand begins or resumes a hunt, and interrupts it once enough reports true.
func (r runner) runHuntCommand(ctx context.Context, s server, limit, shrinkFor time.Duration, enough func(*hunt.State) bool) (*hunt.State, error) {
	c := exec.Command(r.program, "hunt", s.system, "--server-version", s.version,
		"--time", limit.String(), "--shrink-for", shrinkFor.String(), "--repeat", "0", "--policy", "none")
	c.Stderr = os.Stderr
	return measure.Hunt(ctx, c, r.huntDir(s), enough)
}
