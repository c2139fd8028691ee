package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestEveryReportNamesTheTroubleAndSaysIfItWasMissed(t *testing.T) {
	const steps = "1: a write x 1; 2: a read x 1"
	const missed = "the run shows no moment at which an update is lost"
	for _, test := range []struct {
		name   string
		change func(*verdicts.Verdict)
		want   []string
	}{
		{"triggered", func(v *verdicts.Verdict) { v.Tested.Trouble.MomentCame = true }, nil},
		{"missed", func(v *verdicts.Verdict) { v.Doubt(verdicts.CodeMomentMissed, missed) },
			[]string{"UNDECIDED: the faults did not trigger the trouble lost-push", "shows no moment"}},
	} {
		v := judgedSteps(t, steps)
		v.Tested.Trouble = &verdicts.TestedTrouble{Name: "lost-push", Text: missed}
		test.change(v)
		for format, text := range everyReport(t, v) {
			for _, want := range append(test.want, "(trouble lost-push)") {
				if !strings.Contains(text, want) {
					t.Errorf("%s: %s lacks %q: %s", test.name, format, want, text)
				}
			}
		}
	}
}
