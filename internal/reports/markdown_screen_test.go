package reports

import (
	"strings"
	"testing"
)

// withoutFolds removes the tags of the fold at the end of a summary.
func withoutFolds(summary string) string {
	return strings.NewReplacer(startOfFold("All details"), "", endOfFold, "").Replace(summary)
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
	if want := strings.Repeat("scope ", 60) + strings.Repeat("proof ", 100) + "table " + signature + endOfFold; details != want {
		t.Errorf("the fold has %q", details)
	}
}
