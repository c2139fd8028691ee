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

// readmeRow returns the cells of a trouble in the README's table, by the heads of their columns.
func readmeRow(t *testing.T, trouble string) map[string]string {
	t.Helper()
	text, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	var heads []string
	for line := range strings.Lines(string(text)) {
		switch cells := strings.Split(strings.Trim(line, "| \r\n"), " | "); cells[0] {
		case "trouble":
			heads = cells
		case "`" + trouble + "`":
			row := map[string]string{}
			for n, head := range heads {
				row[head] = cells[n]
			}
			return row
		}
	}
	t.Fatalf("the README has no row for %s", trouble)
	return nil
}

// The demo runs reordered-push on real nodes, and fails unless shouldDiverge is right about them.
func TestTheTableOfTheDemoAgreesWithTheREADME(t *testing.T) {
	t.Parallel()
	const withoutGuard = "push without its guard"
	cellOf := map[verdicts.Class]string{verdicts.ClassOrderedLag: "lag", verdicts.ClassDivergent: "**divergent**"}
	for _, trouble := range troubles.NamesOfMetadata() {
		row := readmeRow(t, trouble)
		all := simulatedRuns(trouble, divergenceSeeds[trouble])
		if slices.ContainsFunc(all, func(run troubleRun) bool { return len(run.guardsOff) > 0 }) == (row[withoutGuard] == "-") {
			t.Errorf("%s: the tables differ on whether there is a guard", trouble)
		}
		for _, run := range all {
			want := row[run.system()]
			if len(run.guardsOff) > 0 {
				want = row[withoutGuard]
			}
			r, err := experiment.Simulate(t.Context(), run.Experiment)
			if err != nil {
				t.Fatal(err)
			}
			class := brokerVerdict(run.Place, r.Verdict)
			if cellOf[class] != want || run.shouldDiverge() != (class == verdicts.ClassDivergent) || !raceOccurred(testedTroubleOf(r.Verdict)) {
				t.Errorf("%s is %s, and the README says %q; race: %+v", run.title(), class, want, testedTroubleOf(r.Verdict))
			}
		}
	}
}
