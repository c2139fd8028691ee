package reports

import (
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// misleadingConditions returns the warnings without which the verdict on a run would mislead: a guard was
// switched off, a fault that was asked for was not played, a read path never answered, or a value was
// read with another type than it was written with. They belong in the headline.
func misleadingConditions(v *checker.Verdict) (texts []string) {
	for _, n := range v.Notes {
		if isCondition(n) {
			texts = append(texts, n.Text)
		}
	}
	return texts
}

func isCondition(n checker.Note) bool {
	return n.Code == checker.CodeGuardsOff || n.Code == checker.CodeFaultUnplayed || n.Code == checker.CodePathUntested || n.Code == checker.CodeChangedType
}

// conditionText returns the conditions as sentences, with a missed trouble unless that is the finding.
func (j *Judged) conditionText() string {
	var sentences []string
	for _, text := range misleadingConditions(j.Verdict) {
		sentences = append(sentences, asSentence(text))
	}
	if missedTrouble(j.Verdict) != nil && !j.isMissedTroubleTheFinding() {
		sentences = append(sentences, missedTroubleSentences(j.Verdict))
	}
	return clean(strings.Join(sentences, " "))
}
