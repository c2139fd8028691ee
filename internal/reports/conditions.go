package reports

import "github.com/stalemate-io/stalemate/internal/verdicts"

// isCondition reports whether the verdict on a run would mislead without a warning: a guard was switched off, a fault
// that was asked for was not played, a read path never answered, or a value was read with another type than it was
// written with. Such warnings belong in the headline.
func isCondition(n verdicts.Note) bool {
	return n.Code == verdicts.CodeGuardsOff || n.Code == verdicts.CodeFaultUnplayed || n.Code == verdicts.CodePathUntested || n.Code == verdicts.CodeChangedType
}

// conditionSentences returns the conditions, with a missed trouble unless that is the finding.
func (j *Judged) conditionSentences() (sentences []string) {
	v := j.Verdict
	for _, n := range v.Notes {
		if isCondition(n) {
			sentences = append(sentences, asSentence(n.Text))
		}
	}
	if missedTrouble(v) != nil && !j.isMissedTroubleTheFinding() {
		sentences = append(sentences, asSentence(missedTroubleClause(v))+" "+j.missedTroubleAdvice())
	}
	return sentences
}

func (j *Judged) conditionText() string { return clean(joinSentences(j.conditionSentences()...)) }
