package leaders_test

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// historyOf returns the history of a story whose operations last 10 ms.
func historyOf(t *testing.T, story string) *histories.History {
	t.Helper()
	return script.History(t, "default lasts=10ms", story)
}

// answerTo returns "yes", "no" or "open" for whether a condition is broken, and then the assumptions. The limit on
// overlaps is a second.
func answerTo(v *checker.Verdict, about verdicts.About) string {
	answer, _, assumes := v.JudgeLeaders(about, time.Second)
	text := map[checker.Answer]string{checker.Violated: "yes", checker.Holds: "no", checker.Undecided: "open"}[answer]
	for _, a := range v.Explain(assumes) {
		text += " " + a.Name
	}
	return text
}
