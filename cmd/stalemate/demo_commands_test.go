package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/toys"
)

func TestEachCommandOfTheDivergenceDemoRepeatsItsCell(t *testing.T) {
	scale.Long(t)
	t.Parallel()
	store := runtest.Store(t)
	out, code := stalemate(t, "", "demo", divergenceScene, "--store", store, "--report", "html="+filepath.Join(store, "page.html"))
	if code != exitHolds || !strings.HasSuffix(out, "page.html\n") || strings.Contains(out, "not triggered") {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	// The sentences of each trouble must name the cause that the traces show.
	causes := map[string]string{
		troubles.WriteThenCrash: toys.CauseNeverSent, troubles.LostPush: toys.CauseLost, troubles.ReorderedPush: toys.CauseOutOfOrder,
		troubles.FailoverSkew: toys.CauseSnapshot, troubles.ZombieController: toys.CauseSuperseded,
	}
	page := fileIn(t, store, "page.html")
	for _, name := range troubles.Names() {
		for _, run := range simulatedRuns(name, divergenceSeeds[name]) {
			args := strings.Fields(run.command("stalemate"))[1:]
			if line := strings.Join(args, " "); !strings.Contains(out, line+"\n") || !strings.Contains(page, line+"<") {
				t.Errorf("%s is not shown", line)
			}
			kept := filepath.Join(store, "demo-"+run.title(), "latest")
			again := filepath.Join(t.TempDir(), "latest")
			stalemate(t, "", append(args, "--store", filepath.Dir(again))...)
			if fileIn(t, again, runs.HistoryFile) != fileIn(t, kept, runs.HistoryFile) {
				t.Errorf("%s: another history than in the demo", args)
			}
			if !strings.Contains(fileIn(t, kept, reportFormats["html"].File), run.title()) {
				t.Errorf("%s: the report does not name its run", run.title())
			}
			v := readVerdict(t, again)
			if v.Warns(checker.CodeGuardsOff) != (len(run.guardsOff) > 0) {
				t.Errorf("%s: warnings %q", args, v.Warnings)
			}
			caused := func(a checker.Anomaly) bool { return a.Kind.Divergent() && toys.CauseOf(&a) == causes[name] }
			if run.shouldDiverge() && !slices.ContainsFunc(v.Paths[brokerPath].Anomalies, caused) {
				t.Errorf("%s: no divergence has the cause %q", args, causes[name])
			}
		}
	}
	if !regexp.MustCompile(`(?m)^write-then-crash +ordered lag +divergent +ordered lag$`).MatchString(out) {
		t.Errorf("the table is missing:\n%s", out)
	}
}
