package hunt

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestSummariesRepeatWhatTrialsDidNotTest(t *testing.T) {
	s := &State{Finished: true}
	trial := func(v *verdicts.Verdict) string {
		s.Covered.add(Coverage{Trials: counts{passed: 1}, Untested: gapsOf(v)})
		return strings.Join(strings.Fields(s.Summary(reports.TextOptions{})), " ")
	}
	spared := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{}}})
	spared.Warn(verdicts.CodePowerLossMild, "a file was spared")
	spared.Warn(verdicts.CodeRateMissed, "the rate was missed")
	trial(spared)
	got := trial(spared)
	for _, want := range []string{"but not all was tested", "In 2 of 2 trials: a file was spared.", "In 2 of 2 trials: Stale-leader reads were not tested"} {
		if !strings.Contains(got, want) || strings.Contains(got, "rate") {
			t.Errorf("want %q in %s", want, got)
		}
	}
	got = trial(verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{{Reads: 1}}}}))
	if !strings.Contains(got, "In 2 of 3 trials: a file was spared.") || strings.Contains(got, "Stale-leader") {
		t.Errorf("after a trial that tested all: %s", got)
	}
	if got := s.markdownReport(&Finding{}, ""); !strings.Contains(got, "In 2 of 3 trials: a file was spared") {
		t.Errorf("report: %s", got)
	}
}

func TestATrialThatPassedDoesNotOutweighMisreadAnswers(t *testing.T) {
	s := &State{Samples: map[string]string{passed: "a", misread: "b"}}
	if got := s.Decisive(); len(got) != 1 || got[0] != s.runDir("b") {
		t.Error(got)
	}
}
