package leaders_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func answerOnOverlap(t *testing.T, story ...string) string {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, story...), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return answerTo(v, verdicts.AboutOverlap)
}

func TestLaterFaultsDoNotHideTheHealThatEndedAnOverlap(t *testing.T) {
	const story = "0s members a b c role=instance; 0s a leads; 2s start-isolate a; 8s b leads; 8.6s a resigns; 19s b claims"
	for name, fault := range map[string]string{
		"early pauses":           "2.N1s start-pause a; 2.N5s stop-pause a",
		"pauses at the takeover": "7.N1s start-pause a; 7.N5s stop-pause a",
		"faults without ends":    "3.Ns start-slowN a",
		"faults that end later":  "3.Ns start-slowN a; 15.Ns stop-slowN a",
	} {
		for _, count := range []int{15, 16, 80} {
			var faults []string
			for n := range count {
				faults = append(faults, strings.ReplaceAll(fault, "N", fmt.Sprint(10+n)))
			}
			for heal, want := range map[string]string{"8.5s stop-isolate a": "open", "12s stop-isolate a": "no"} {
				if got := answerOnOverlap(t, story, heal, strings.Join(faults, "; ")); strings.Fields(got)[0] != want {
					t.Errorf("%d %s, %s: got %q, want %q", count, name, heal, got, want)
				}
			}
		}
	}
}

// b took over between 7 s and 8 s, so a heal at 7.5 s may be the only reason why a resigned.
func TestAHealBeforeAnOverlapWasSeenMayHaveEndedIt(t *testing.T) {
	const story = "0s members a b c role=instance; 0s a leads; 2s start-split; 5s start-pause a; 7.4s stop-pause a; " +
		"8s b leads earliest=7s; 8.2s a works; 8.3s a resigns; 19s b claims"
	for heal, want := range map[string]string{"4s": "no", "7.5s": "open", "12s": "no"} {
		if got := answerOnOverlap(t, story, heal+" stop-split"); strings.Fields(got)[0] != want {
			t.Errorf("with a heal at %s: got %q, want %q", heal, got, want)
		}
	}
}

func TestAPauseOfTheLeaderDoesNotHideTheHealOfTheStore(t *testing.T) {
	const story = "0s members a b c role=instance; 0s a leads; 2s start-partition store; 8s b leads; 8.6s a resigns; 19s b claims"
	for faults, want := range map[string]string{
		"8.5s stop-partition store":                                         "open",
		"8.5s stop-partition store; 7.1s start-pause a; 7.2s stop-pause a":  "open",
		"8.5s stop-partition store; 3s start-isolate a; 12s stop-isolate a": "no",
		"12s stop-partition store; 7.1s start-pause a; 7.2s stop-pause a":   "no",
		"7.5s stop-partition store; 3s start-pause a; 8.2s stop-pause a":    "no",
	} {
		if got := answerOnOverlap(t, story, faults); strings.Fields(got)[0] != want {
			t.Errorf("%s: got %q, want %q", faults, got, want)
		}
	}
}
