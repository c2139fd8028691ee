package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

func TestAPassIsNotTestedIfItsFaultsMissedTheirAim(t *testing.T) {
	const (
		hit      = "a leads; 1: a write x 1; 2: a read x 1; start-isolate a"
		replaced = hit + "; b leads; 1: b write x 2"
		asked    = replaced + "; 2: a invoke read x nil; 2: a fail read x nil"
	)
	for _, test := range []struct {
		steps    string
		traits   histories.Traits
		isAimed  bool
		isTested bool
	}{
		{hit, histories.Cuts, true, false},
		{hit, histories.Kills, true, false},
		{hit, histories.Cuts, false, true},
		{replaced, histories.Cuts, true, false},
		{replaced, histories.Kills, true, true}, // a dead leader cannot be asked
		{asked, histories.Cuts, true, true},
	} {
		v := judgedSteps(t, test.steps)
		v.Tested.Faults[0].Traits = test.traits
		v.Tested.Faults[0].AimedAtLeader = test.isAimed
		for name, text := range everyReport(t, v) {
			if v.Answer() != checker.Holds || strings.Contains(text, "PASS, but not tested") == test.isTested {
				t.Errorf("%+v, %s: %s", test, name, text)
			}
		}
	}
}
