package reports

import "github.com/stalemate-io/stalemate/checker"

// This file keeps the parts of an Opening that released programs may use, and that no report prints.

func (j *Judged) withFormerFields(o Opening) Opening {
	o.Judgement = classWithVerb(j.ClassWord(), j.Final().Class)
	switch answer := j.Ruling.WithoutAdded().Answer; {
	case answer == checker.Violated:
		o.Judgement += " and breaks its promise"
	case answer == checker.Holds && !j.NothingPromised():
		o.Judgement += " and keeps its promise"
	}
	o.Sentence = "It " + o.Judgement + ": " + sentenceEnd(o.Finding)
	o.Judgement += "."
	o.More = fatalText(j.Verdict)
	for _, other := range o.OtherFindings() {
		o.Besides = joinSentences(o.Besides, reasonSentence(other, j.Verdict))
	}
	if j.answer() == checker.Holds {
		o.Allowed = o.NextStep
	}
	o.Untested = asSentence(j.untestedBesideFinding())
	o.Afterword = o.Untested
	return o
}

// classWithVerb returns "is divergent" or "has ordered lag".
func classWithVerb(word string, class checker.Class) string {
	if class == checker.ClassOrderedLag {
		return "has " + word
	}
	return "is " + word
}

// BriefOpening is the same as Opening.
func (j *Judged) BriefOpening() Opening { return j.Opening() }

// Closing returns Allowed and Untested as one paragraph.
func (o Opening) Closing() string { return joinSentences(o.Allowed, o.Untested) }

// Headline returns the one sentence that follows the result of a verdict, with "It" as its subject,
// and the sentences that explain it.
func Headline(v *checker.Verdict) (sentence, more string) {
	o := ByPromises("", v).Opening()
	return o.Sentence, joinSentences(append(o.Reservations(), o.More, o.Closing())...)
}
