package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/verdicts"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// TestOldRunsAreRead tries every command that reads a run on the runs of
// testdata/store and testdata/stored, which older versions left there. They are never made
// again: a new form of run.json or verdict.json gets runs of its own beside them.
func TestOldRunsAreRead(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	if err := os.CopyFS(store, os.DirFS("testdata/store")); err != nil {
		t.Fatal(err)
	}
	for i, info := range slices.Concat(stored(t, "*/run.json"), stored(t, "hunt/runs/*/run.json"), stored(t, "election/run/run.json")) {
		run := filepath.Dir(info)
		if err := os.CopyFS(filepath.Join(store, filepath.Base(run), fmt.Sprint(filepath.Base(filepath.Dir(run)), "-", i)), os.DirFS(run)); err != nil {
			t.Fatal(err)
		}
	}
	folders, err := filepath.Glob(filepath.Join(store, "*", "*"))
	if err != nil || len(folders) < 2 {
		t.Fatalf("expected old runs, found %q, %v", folders, err)
	}
	home, get := serving(t, "--store", store)
	_, list := get(t, home)
	for _, run := range folders {
		id, err := filepath.Rel(store, run)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(id, func(t *testing.T) {
			old, before := readVerdict(t, run), copyOfRun(t, run)
			filesBefore := filesBelow(t, run)
			if !bytes.Contains(list, []byte(id)) {
				t.Errorf("serve does not list it: %s", list)
			}
			if _, page := get(t, home+"run/"+id+"/"); !bytes.Contains(page, []byte(old.Class)) {
				t.Errorf("its page does not say %s: %s", old.Class, page)
			}
			if _, page := get(t, home+"run/"+id+"/report.html"); !bytes.HasPrefix(page, []byte("<!doctype html>")) {
				t.Errorf("serve makes no report of it: %.300s", page)
			}
			if out, code := stalemate(t, "", "report", run, "-o", "-"); code != exitHolds || !strings.Contains(out, "<!doctype html>") {
				t.Errorf("report: exit code %d, %.300s", code, out)
			}
			for format := range cli.ReportFormats {
				if out, code := stalemate(t, "", "report", run, "--format", format, "-o", "-"); code != exitHolds || out == "" {
					t.Errorf("report as %s: exit code %d, %.300s", format, code, out)
				}
			}
			opensWhole(t, run)
			out, code := stalemate(t, "", "check", run)
			lacksCauses := strings.Contains(out, "the causes of anomalies") && !causesNeedNodes(t, run)
			if !slices.Contains(exitCodesOfStoredRun(old), code) || lacksCauses {
				t.Errorf("check: exit code %d, %s", code, out)
			}
			if !maps.Equal(filesBelow(t, run), filesBefore) {
				t.Error("looking at the run has changed its files")
			}
			saveTodaysVerdict(t, run)
			now := readVerdict(t, run)
			if hasErasedFacts(old) {
				if now.StaleReads != old.StaleReads || !slices.Equal(now.WeakestBroken, old.WeakestBroken) || !now.IsInDoubt() {
					t.Errorf("check finds %d stale reads, the broken levels %v and the doubts %v", now.StaleReads, now.WeakestBroken, now.Doubts)
				}
				return
			}
			if diff := cmp.Diff(essence(old), essence(now)); diff != "" {
				t.Errorf("check judges it otherwise (-then +now):\n%s", diff)
			}
			nothingIsLost(t, before, run)
			// A release may have passed a run whose faults missed their aim. Then diff rightly says that less is known.
			if now.IsInDoubt() || lossWasUnproven(old, now) {
				return
			}
			want, wantCode := "the same\n", exitHolds
			if code == exitUndecided || slices.Contains(slices.Collect(maps.Values(old.Levels)), verdicts.Undecided) { // which is not known to be the same, even as itself
				want, wantCode = stalemate(t, "", "diff", before, before)
			}
			if out, code := stalemate(t, "", "diff", filepath.Join(before, "verdict.json"), run); code != wantCode || out != want {
				t.Errorf("diff: exit code %d, %s", code, out)
			}
		})
	}
}

// hasErasedFacts reports whether a verdict is from a release in which a doubt made every level undecided that had held.
func hasErasedFacts(v *verdicts.Verdict) bool { return v.Levels[verdicts.None] == verdicts.Undecided }

// exitCodesOfStoredRun returns the exit codes that check may give a run with a stored verdict. Some releases passed runs
// that diverged, lost writes or missed their race. No failure may become anything else, and no other run may fail.
func exitCodesOfStoredRun(old *verdicts.Verdict) []int {
	answer := old.Answer()
	if old.Final != nil {
		answer = old.Final.Answer
	}
	if answer == verdicts.Violated {
		return []int{exitViolated}
	}
	codes := []int{answer.ExitCode(), exitUndecided}
	if old.Class == verdicts.ClassDivergent || old.Lost != nil {
		codes = append(codes, exitViolated)
	}
	return codes
}

// causesNeedNodes reports whether check needs the folder nodes to find the causes of a run's anomalies again. That is
// so for push on real processes. Stored runs lack that folder, so check keeps their stored causes and warns about it.
func causesNeedNodes(t *testing.T, dir string) bool {
	t.Helper()
	run, err := runs.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	return run.Info.System == "push" && run.Info.Deployment == "local"
}

// saveTodaysVerdict replaces the verdict of a run, which no command does.
func saveTodaysVerdict(t *testing.T, dir string) {
	t.Helper()
	run, err := runs.Open(dir)
	if err == nil {
		_, err = experiment.Judge(t.Context(), run, checker.Options{})
	}
	if err != nil {
		t.Fatal(err)
	}
}

func readVerdict(t *testing.T, run string) *verdicts.Verdict {
	t.Helper()
	name := filepath.Join(run, "verdict.json")
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	v, err := migrate.ParseVerdict(text, name)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// essence is what no later version may see in another way. Words may change, more kinds of anomalies may be
// found, and other requirements may give another answer.
func essence(v *verdicts.Verdict) any {
	type path struct {
		Class        verdicts.Class
		Levels       map[verdicts.Level]verdicts.Answer
		Reads, Stale int
		Staleness    verdicts.Spread
	}
	all := map[string]path{}
	add := func(name string, v *verdicts.PathResult) {
		all[name] = path{v.Class, v.Levels, v.Reads, v.StaleReads, v.StalenessMS}
	}
	add("", &v.PathResult)
	for name, p := range v.Paths {
		add(name, p)
	}
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		add("with its log", &v.WithLog.Judgement.PathResult)
	}
	return all
}
