package reports

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestARestartIsNotShownAsPartOfItsFault(t *testing.T) {
	tested := &verdicts.Tested{Faults: []verdicts.TestedFault{
		{Fault: verdicts.Fault{Name: "fail-disk", FromMS: new(1000.0), ToMS: new(6800.0)}, HealingMS: 5400},
	}}
	rows := FaultTable(tested, 1).Rows()
	if want := []string{"from s", "to s", "healed s", Seconds(new(1000.0)), Seconds(new(1400.0)), Seconds(new(6800.0))}; !slices.Equal(slices.Concat(rows[0][1:4], rows[1][1:4]), want) {
		t.Errorf("got %q, want %q", rows, want)
	}
}

func TestABrokenPromiseStillFailsAndNamesTheCrash(t *testing.T) {
	v := judgedSteps(t, staleAtOldLeader)
	v.Tested.Crashes = []verdicts.Crash{{Node: "b", Exit: "exit status 2", Line: "panic: torn"}}
	text := briefText(t, v)
	if !strings.HasPrefix(text, "FAIL: ") || !strings.Contains(strings.Join(strings.Fields(text), " "), "b ended by itself (exit status 2). b: panic: torn") {
		t.Error(text)
	}
}
