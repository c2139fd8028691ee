package comparecmd

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// publishedRows returns the rows of a trouble in the table of results, by the heads of their columns. The second row is
// nil unless the trouble has a guard.
func publishedRows(t *testing.T, trouble string) (guarded, withoutGuard map[string]string) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/results/systems.md")
	if err != nil {
		t.Fatal(err)
	}
	var heads []string
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(strings.Trim(line, "| \r\n"), " | ")
		switch {
		case cells[0] == "trouble":
			heads = cells
		case cells[0] == "`"+trouble+"`":
			guarded = byHeads(heads, cells)
		case guarded != nil && cells[0] == "… without its guard":
			return guarded, byHeads(heads, cells)
		case guarded != nil:
			return guarded, nil
		}
	}
	t.Fatalf("the results have no row for %s", trouble)
	return nil, nil
}

func byHeads(heads, cells []string) map[string]string {
	row := map[string]string{}
	for n, head := range heads {
		row[head] = cells[n]
	}
	return row
}

// The demo runs reordered-push on real nodes, and fails unless shouldDiverge is right about them.
func TestTheTableOfTheDemoAgreesWithRealProcesses(t *testing.T) {
	t.Parallel()
	cellOf := map[verdicts.Class]string{verdicts.ClassOrderedLag: "lag", verdicts.ClassDivergent: "**divergent**"}
	for _, trouble := range troubles.NamesOfMetadata() {
		guarded, withoutGuard := publishedRows(t, trouble)
		all := simulatedRuns(trouble, divergenceSeeds[trouble])
		if slices.ContainsFunc(all, func(run troubleRun) bool { return len(run.guardsOff) > 0 }) == (withoutGuard == nil) {
			t.Errorf("%s: the tables differ on whether there is a guard", trouble)
		}
		for _, run := range all {
			column := run.system() + ", processes"
			want := guarded[column]
			if len(run.guardsOff) > 0 {
				want = withoutGuard[column]
			}
			r, err := experiment.Simulate(t.Context(), run.Experiment)
			if err != nil {
				t.Fatal(err)
			}
			class := brokerVerdict(run.Place, r.Verdict)
			isPublished := cellOf[class] != "" && strings.HasPrefix(want, cellOf[class])
			if !isPublished || run.shouldDiverge() != (class == verdicts.ClassDivergent) || !raceOccurred(testedTroubleOf(r.Verdict)) {
				t.Errorf("%s is %s, and the results say %q; race: %+v", run.title(), class, want, testedTroubleOf(r.Verdict))
			}
		}
	}
}
