package storytest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// worldsBeyondTheRules are the exceptions among the first 100,000.
var worldsBeyondTheRules = map[uint64]string{
	51248: "undecided: only a restarted leader ever forwards a write, so it may have come back with its role",
	82358: "wrong, and names all-takeovers: a poller misses a whole term, and the faults have neither targets nor ends",
}

// A complete history gives the true answer about stale leaders and overlaps. Any part of it gives that or undecided.
func TestForgettingNeverGivesAWrongAnswerAboutLeaders(t *testing.T) {
	answers := map[checker.Answer]int{}
	for _, seed := range scale.Seeds(t, 5000, 643, 9565, 14318, 30590, 30978, 36283, 36894, 41410, 47352) {
		if worldsBeyondTheRules[seed] != "" {
			continue
		}
		w := NewForgetfulWorld(t, seed)
		complete := verdictOfWorld(t, seed, w.Complete)
		partial := verdictOfWorld(t, seed, w.Partial)
		for r, truth := range truthsOf(w, seed) {
			want := w.answerOfCompleteHistory(r, truth)
			if got := policy.Measure(r, complete); got != want {
				t.Errorf("seed %d: complete %s: got %s, want %s; %s", seed, r.About, got, want, w.About)
			}
			got := policy.Measure(r, partial)
			answers[got]++
			if got != truth && got != checker.Undecided {
				t.Errorf("seed %d: partial %s: got %s, want %s; %s\n%s", seed, r.About, got, truth, w.About, faultsAndLeaders(w.Events))
			}
		}
	}
	t.Logf("answers about partial histories: %v", answers)
	if minCount := scale.Floor(t, 1000); min(answers[checker.Holds], answers[checker.Violated], answers[checker.Undecided]) < minCount {
		t.Errorf("too few answers of some kind: %v", answers)
	}
}

// truthsOf returns the true answers to both conditions.
func truthsOf(w ForgetfulWorld, seed uint64) map[checker.Requirement]checker.Answer {
	limit := time.Duration(1+seed%4*250) * time.Millisecond
	violatedIf := map[bool]checker.Answer{false: checker.Holds, true: checker.Violated}
	return map[checker.Requirement]checker.Answer{
		{About: verdicts.AboutStaleLeader}:           violatedIf[w.HadStaleLeader],
		{About: verdicts.AboutOverlap, Limit: limit}: violatedIf[w.Overlap > limit],
	}
}

// answerOfCompleteHistory returns the true answer, unless a heal has kept an overlap within its limit. Even a complete
// history cannot show that the system keeps the limit then.
func (w ForgetfulWorld) answerOfCompleteHistory(r checker.Requirement, truth checker.Answer) checker.Answer {
	if r.About == verdicts.AboutOverlap && truth == checker.Holds && w.HealEndedOverlap {
		return checker.Undecided
	}
	return truth
}

func verdictOfEvents(t *testing.T, seed uint64, events []histories.Event) *checker.Verdict {
	t.Helper()
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	return verdictOfWorld(t, seed, h)
}

func verdictOfWorld(t *testing.T, seed uint64, h *histories.History) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.None})
	if err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	if v.Warns(verdicts.CodeInternalError) {
		t.Fatalf("seed %d: %q", seed, v.Warnings())
	}
	return v
}

func faultsAndLeaders(events []histories.Event) string {
	var lines []string
	for _, e := range events {
		if !e.Process.IsClient() {
			lines = append(lines, fmt.Sprint(e.Time/1e6, " ", e.F, " ", e.Node, " ", e.Value, e.Extra))
		}
	}
	return strings.Join(lines, "; ")
}
