package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func judgedScript(t *testing.T, steps string, o checker.Options) *Judged {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, "default every=1s", steps), o)
	if err != nil {
		t.Fatal(err)
	}
	return ByPromises("h", v)
}

const (
	laggingReplica = "0: a write x 1; 0: a write x 2; 1: b read x 1; 1: b read x 2"
	deposedAnswers = "a leads; 0: a write x 1; b leads; 0: b write x 2; 1: a read x 1; a claims"
)

func TestAFailureGetsAdviceThatFitsItsKind(t *testing.T) {
	for steps, want := range map[string]string{
		"0: a write x 1; 1: a read x 1":                                  "",
		laggingReplica:                                                   "Serve reads from the newest state, not from a cache or a lagging replica. If stale reads are allowed, add --require ordered-lag.",
		"0: a write x 1; 0: a write x 2; 1: b read x 1":                  "Serve reads from the newest state, not from a cache or a lagging replica. If stale reads are allowed, add --require ordered-lag.",
		"0: push s 1; 0: push s 2; 1: pop s 1":                           "Find out in the system's logs or code how it handled pop s -> 1 (event 4).",
		"0: enqueue q 1; 1: dequeue q " + strings.Repeat("x", 40):        "Find out in the system's logs or code how it handled the operation (event 2).",
		deposedAnswers:                                                   "Let a leader answer only while it holds a lease, or after it asked a majority.",
		"0: enqueue q 1; 1: enqueue q 2; 1: dequeue q 2; 0: dequeue q 1": "Find out in the system's logs or code how it handled dequeue q -> 2 (event 4).",
	} {
		if got := judgedScript(t, steps, checker.Options{}).Opening().Advice; got != want {
			t.Errorf("%s:\ngot  %q\nwant %q", steps, got, want)
		}
	}
	if j := judgedScript(t, laggingReplica, checker.Options{Promise: verdicts.OrderedLag}); j.answer() != verdicts.Holds {
		t.Error("the history does not pass with the level that the advice names")
	}
}

func TestAKnownFixIsGivenOnce(t *testing.T) {
	j := judgedScript(t, "default path=sync; "+deposedAnswers, checker.Options{})
	j.System = "zookeeper"
	j.Verdict.Advice = []string{known.ZooKeeper.StaleLeaderFix}
	var brief, full, summary strings.Builder
	for _, err := range []error{j.Text(&brief, TextOptions{Brief: true, Width: 1000}), j.Text(&full, TextOptions{Width: 1000}), Markdown(&summary, []Judged{*j})} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, text := range []string{brief.String(), full.String(), summary.String()} {
		if n := strings.Count(text, "a version check"); n != 1 {
			t.Errorf("the fix is given %d times in\n%s", n, text)
		}
	}
}

func TestRoutineNotesOnTheInputTakeOneLineAfterTheStory(t *testing.T) {
	j := judgedScript(t, laggingReplica, checker.Options{})
	j.Verdict.Input = []string{"put is read as write", "lines that are skipped: 3", "times are ISO 8601"}
	j.Verdict.RoutineInput = []string{"put is read as write", "times are ISO 8601"}
	var brief, full strings.Builder
	for _, err := range []error{j.Text(&brief, TextOptions{Brief: true}), j.Text(&full, TextOptions{Verbose: true})} {
		if err != nil {
			t.Fatal(err)
		}
	}
	_, afterProof, _ := strings.Cut(brief.String(), "<- stale")
	if !strings.Contains(afterProof, "input   lines that are skipped: 3\ninput   --verbose shows 2 notes") || strings.Contains(brief.String(), "ISO") {
		t.Errorf("the brief text is\n%s", &brief)
	}
	if strings.Count(full.String(), "input: ") != 3 {
		t.Errorf("the full text is\n%s", &full)
	}
}
