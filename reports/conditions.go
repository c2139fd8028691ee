package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// misleadingConditions returns the warnings without which the verdict on a run would mislead: a guard was
// switched off, a fault or trouble that was asked for was not played, or a read path never answered. They belong
// in the headline.
func misleadingConditions(v *checker.Verdict) (texts []string) {
	for _, n := range v.Notes {
		if isCondition(v, n) {
			texts = append(texts, n.Text)
		}
	}
	return texts
}

func isCondition(v *checker.Verdict, n checker.Note) bool {
	if n.Code == checker.CodeMomentMissed {
		return !slices.Contains(v.Doubts, n) // a doubt is given as the reason
	}
	return n.Code == checker.CodeGuardsOff || n.Code == checker.CodeFaultUnplayed || n.Code == checker.CodePathUntested
}

// conditionText returns the conditions as sentences.
func conditionText(v *checker.Verdict) string {
	var sentences []string
	for _, text := range misleadingConditions(v) {
		sentences = append(sentences, asSentence(text))
	}
	return clean(strings.Join(sentences, " "))
}
