package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// conditions returns the warnings without which the verdict on a run would mislead: a guard was
// switched off, or a fault that was asked for was not played. They belong in the headline.
func conditions(v *checker.Verdict) (texts []string) {
	for _, n := range v.Notes {
		if slices.Contains([]checker.Code{checker.CodeGuardsOff, checker.CodeFaultUnplayed}, n.Code) {
			texts = append(texts, n.Text)
		}
	}
	return texts
}

// conditionText returns the conditions as sentences.
func conditionText(v *checker.Verdict) string {
	var sentences []string
	for _, text := range conditions(v) {
		sentences = append(sentences, asSentence(text))
	}
	return clean(strings.Join(sentences, " "))
}
