package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/comparecmd"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestEachCommandOfTheDivergenceDemoRepeatsItsCell(t *testing.T) {
	needs.Declare(t, needs.Long)
	t.Parallel()
	store := runtest.Store(t)
	out, code := stalemate(t, "", "demo", "divergence", "--store", store, "--report", "html="+filepath.Join(store, "page.html"))
	if code != exitHolds || !strings.Contains(out, "page.html\n") || strings.Contains(out, "not triggered") {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	// The sentences of each trouble must name the cause that the traces show.
	causes := map[string]string{
		troubles.WriteThenCrash: toys.CauseNeverSent, troubles.LostPush: toys.CauseLost, troubles.ReorderedPush: toys.CauseOutOfOrder,
		troubles.FailoverSkew: toys.CauseSnapshot, troubles.ZombieController: toys.CauseSuperseded,
	}
	page := fileIn(t, store, "page.html")
	kept, _ := filepath.Glob(filepath.Join(store, "demo-*", "latest"))
	commands := regexp.MustCompile(`(?m)^  \S+ (run .*--trouble (\S+).*)$`).FindAllStringSubmatch(out, -1)
	if len(commands) != len(kept) || len(kept) < 2*len(troubles.NamesOfMetadata()) {
		t.Fatalf("%d commands are shown for %d runs:\n%s", len(commands), len(kept), out)
	}
	for _, match := range commands {
		line := match[1]
		trouble, _ := troubles.Named(match[2])
		if !strings.Contains(page, line+"<") {
			t.Errorf("%s is not on the page", line)
		}
		again := filepath.Join(t.TempDir(), "latest")
		stalemate(t, "", append(strings.Fields(line), "--store", filepath.Dir(again))...)
		history := fileIn(t, again, runs.HistoryFile)
		same := slices.IndexFunc(kept, func(dir string) bool { return fileIn(t, dir, runs.HistoryFile) == history })
		if same < 0 {
			t.Fatalf("%s: another history than in the demo", line)
		}
		run, err := runs.Open(kept[same])
		if err != nil {
			t.Fatal(err)
		}
		kept = slices.Delete(kept, same, same+1)
		if !strings.Contains(fileIn(t, run.Dir, "report.html"), run.Info.Name) {
			t.Errorf("%s: the report does not name its run", run.Info.Name)
		}
		if mark := fileIn(t, run.Dir, runfolder.DemoMark); mark != "" {
			t.Errorf("%s: the mark for serve contains %q", run.Info.Name, mark)
		}
		v := readVerdict(t, again)
		if v.Warns(verdicts.CodeGuardsOff) != (len(run.Info.GuardsOff) > 0) {
			t.Errorf("%s: warnings %q", line, v.Warnings())
		}
		caused := func(a verdicts.Anomaly) bool { return a.Kind.Divergent() && toys.CauseOf(&a) == causes[trouble.Name] }
		// No guard prevents the race of reordered-push.
		shouldDiverge := len(run.Info.GuardsOff) > 0 || (run.Info.System == "push" && trouble.Name == troubles.ReorderedPush)
		if shouldDiverge && !slices.ContainsFunc(v.Paths[comparecmd.BrokerPath].Anomalies, caused) {
			t.Errorf("%s: no divergence has the cause %q", line, causes[trouble.Name])
		}
	}
	if !regexp.MustCompile(`(?m)^write-then-crash +ordered lag +divergent +ordered lag$`).MatchString(out) {
		t.Errorf("the table is missing:\n%s", out)
	}
}
