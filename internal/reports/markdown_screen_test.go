package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
)

// withoutFolds removes the tags of the fold at the end of a summary.
func withoutFolds(summary string) string {
	return strings.NewReplacer(startOfFold("All details"), "", endOfFold, "").Replace(summary)
}

func TestKafkasSummaryFitsOneScreen(t *testing.T) {
	info := runs.Info{System: "kafka", Model: "register", Topic: "t", Promises: map[string]string{"fetch": "ordered-lag"}}
	_, summary := reportsOfRun(t, info, uncleanElection...)
	screen, details, _ := strings.Cut(summary, "<details>")
	if words := len(strings.Fields(screen)); words > 300 {
		t.Errorf("%d words before the fold:\n%s", words, screen)
	}
	for _, want := range []string{"## FAIL", "k2 was cut off", "send 245 to partition 1"} {
		if !strings.Contains(screen, want) {
			t.Errorf("no %q before the fold:\n%s", want, screen)
		}
	}
	if strings.Contains(screen, "|---") || !strings.Contains(details, "|---") || strings.Contains(summary, "version") {
		t.Errorf("the tables are not folded, or an offset is called a version:\n%s", summary)
	}
}

func TestWhatDoesNotFitTheScreenIsFoldedAndNotLost(t *testing.T) {
	words := func(word string, count int) func(*markdown) {
		return func(m *markdown) { m.part(strings.Repeat(word+" ", count)) }
	}
	m := &markdown{room: MaxMarkdown}
	m.oneScreen(
		section{useful, words("scope", 60)}, section{essential, words("story", 250)}, section{essential, words("proof", 100)},
		section{important, words("doubt", 20)}, section{folded, words("table", 1)}, section{always, words("command", 10)},
	)
	screen, details, _ := strings.Cut(strings.Join(m.parts, ""), startOfFold("All details"))
	if want := strings.Repeat("story ", 250) + strings.Repeat("doubt ", 20) + strings.Repeat("command ", 10); screen != want {
		t.Errorf("the screen has %q", screen)
	}
	if want := strings.Repeat("scope ", 60) + strings.Repeat("proof ", 100) + "table " + endOfFold; details != want {
		t.Errorf("the fold has %q", details)
	}
}
