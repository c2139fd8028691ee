package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/toys"
)

func TestEachCommandOfTheDivergenceDemoRepeatsItsCell(t *testing.T) {
	scale.Long(t)
	t.Parallel()
	store := runtest.Store(t)
	out, code := stalemate(t, "", "demo", divergenceScene, "--store", store)
	if code != exitHolds {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	var commands [][]string
	for line := range strings.Lines(out) {
		if flags, ok := strings.CutPrefix(line, "  "+reports.ShellWord(os.Args[0])+" "); ok {
			commands = append(commands, strings.Fields(flags))
		}
	}
	if len(commands) != len(mishaps())*len(divergenceColumns) {
		t.Fatalf("%d commands:\n%s", len(commands), out)
	}
	// The text of each row must name the cause that the traces show.
	causes := []string{toys.CauseNeverSent, toys.CauseLost, toys.CauseOutOfOrder, toys.CauseSnapshot, toys.CauseSuperseded}
	for row, m := range mishaps() {
		line := regexp.MustCompile(`(?m)^` + m.trouble + `  .*`).FindString(out)
		printed := regexp.MustCompile(`  +`).Split(line, -1)[1:]
		for column, c := range m.cells() {
			if _, err := os.Stat(filepath.Join(store, c.Name, "latest", "report.html")); err != nil {
				t.Error(err)
			}
			args := commands[row*len(divergenceColumns)+column]
			again := filepath.Join(t.TempDir(), "latest")
			said, _ := stalemate(t, "", append(args, "--store", filepath.Dir(again))...)
			v := readVerdict(t, again)
			if class, _, _ := strings.Cut(printed[column], ":"); class != reports.ClassWord(v.Verdict) {
				t.Errorf("%s: the table says %s, and the command:\n%s", args, printed[column], said)
			}
			if fileIn(t, again, runs.HistoryFile) != fileIn(t, filepath.Join(store, c.Name, "latest"), runs.HistoryFile) {
				t.Errorf("%s: another history than in the demo", args)
			}
			if !strings.Contains(fileIn(t, filepath.Join(store, c.Name, "latest"), reportFormats["html"].file), c.Name) {
				t.Errorf("%s: the report does not name its run", c.Name)
			}
			if off := slices.Contains(args, "--guards-off"); v.Warns(checker.CodeGuardsOff) != off {
				t.Errorf("%s: warnings %q", args, v.Warnings)
			}
			caused := func(a checker.Anomaly) bool { return a.Kind.Divergent() && toys.CauseOf(&a) == causes[row] }
			if c.diverges && !slices.ContainsFunc(v.Paths["broker"].Anomalies, caused) {
				t.Errorf("%s: no divergence has the cause %q", args, causes[row])
			}
		}
	}
	page := fileIn(t, "../../docs/results", "demo.md")
	if table := regexp.MustCompile(`(?m)^trouble  .*\n(.+\n)+`).FindString(out); table == "" || !strings.Contains(page, table) {
		t.Errorf("docs/results/demo.md lacks this table:\n%s", table)
	}
}

func TestAnUndecidedRunShowsNothingAboutDivergence(t *testing.T) {
	t.Parallel()
	for _, c := range mishaps()[0].cells() {
		if c.shows(&checker.Verdict{Verdict: checker.ClassUndecided}) {
			t.Errorf("%s accepts it", c.Name)
		}
	}
}
