package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file puts together the Opening of a report. Package finding chooses what it is about. Other files word its parts:
// headline_finding.go the first line, headline_advice.go what to do, and headline_reservations.go what else the reader
// must know. headline_write.go writes it as plain text.

// Opening is what every report for people begins with, in this order. It centres on one finding, that is,
// one thing that went wrong: the worst that breaks a requirement, or in a pass the worst of all. The first two lines
// show Label, Finding and Advice:
//
//	FAIL: b2 skipped the move of t-10 to b1.
//	Let each node apply updates from one ordered log, so that it notices a gap.
type Opening struct {
	// Label is the word that the report begins with: PASS, FAIL or UNDECIDED, or ERROR if Judged.Err is set.
	Label string
	// Finding follows the label and a colon. It says what happened, and has no full stop.
	Finding string
	// NextStep says what to do about the finding, such as which flag would fail on it. It may be empty.
	NextStep string
	// Advice follows NextStep, except in a list of several results. It may be empty too.
	Advice string
	// Incident has the story of the finding: the steps that led to it, with their times. It may be nil.
	Incident *verdicts.Incident
	// Why explains why the system behaved as in the incident. It is empty if that is not known.
	Why string
	// Proof has the operations that prove the finding. It may be nil.
	Proof *verdicts.Anomaly
	// Assumed names the assumptions about leaders that the result rests on, and says how to replace them by facts.
	Assumed string
	// Scope gives the class of the result (such as ordered lag), what was required, and what was tested under which faults.
	Scope string
	// Result is like Label, but is CRASHED if the answer is undecided and a server crashed. Label is then UNDECIDED,
	// to match the exit code.
	Result string

	// Reservations has sentences about what else the reader must know. Each gets a line of its own.
	Reservations []string
	// OtherFindings has a clause for each further thing that went wrong, the worst first.
	OtherFindings []string
	// MoreAdvice has the system's advice on further failures.
	MoreAdvice []string
}

// FirstLine returns the label and the finding as a sentence.
func (o Opening) FirstLine() string { return o.Label + ": " + sentenceEnd(o.Finding) }

// asSingleLines returns the sentences that are not empty, each without line breaks.
func asSingleLines(sentences []string) []string {
	return xslices.ConvertAll(withoutEmpty(sentences...), func(sentence string) string { return strings.ReplaceAll(sentence, "\n", " ") })
}

// Opening returns what the reports begin with. There has to be a verdict.
func (j *Judged) Opening() Opening { return j.openingOf(j.findings()) }

// findings returns the main finding of the result, and the others that a report should mention.
func (j *Judged) findings() finding.Result { return finding.Choose(j.Verdict, j.Ruling) }

// openingOf puts the findings into words. found is the result of j.findings.
func (j *Judged) openingOf(found finding.Result) Opening {
	v := j.Verdict
	f := &found.Finding
	advice := j.adviceOn(f)
	var others []string
	for i := range found.Others {
		others = append(others, j.otherFindingLine(&found.Others[i]))
	}
	clause := cmp.Or(j.headlineClause(f), "no reason was recorded")
	o := Opening{
		Label:    j.result(),
		Finding:  j.withoutFaults() + strings.TrimSuffix(clause, ".") + advice.recognition,
		NextStep: advice.nextStep,
		Advice:   advice.fix,
		Incident: f.Incident,
		Proof:    f.Proof,
		Assumed:  assumedText(j.Final()),
		Scope:    j.scope(),
		Result:   ResultOf(j.answer(), v),

		Reservations:  asSingleLines(j.reservations(f)),
		OtherFindings: asSingleLines(others),
		MoreAdvice:    asSingleLines(advice.more),
	}
	if f.Incident != nil {
		o.Why = cmp.Or(f.Incident.Why, causeBesideStory(j.Verdict, f))
	}
	return o
}

// causeBesideStory returns a sentence with the cause that a simulation has found for the proof of f. It returns "" if
// there is no such cause, or if the incident already gives one, in its Why or among its steps.
func causeBesideStory(v *verdicts.Verdict, f *finding.Finding) string {
	if f.Proof == nil || f.Incident == nil {
		return ""
	}
	hasCauseAsStep := f.Story() != nil && f.Incident.Steps != nil // as the story of a divergence does
	if f.Incident.Why != "" || hasCauseAsStep {
		return ""
	}
	return sentenceEnd(prefixed("Cause: ", naming.Anomaly(v, f.Proof).Cause))
}

// story returns the steps of the finding's story, or nil if there is none to tell.
func (o Opening) story() []verdicts.Step {
	if o.Incident == nil {
		return nil
	}
	// An incident that exists only to carry a divergence, and cannot explain it, adds nothing but a picture.
	if o.Incident.IsOnlyStory() && !o.Incident.Divergence.IsTold() {
		return nil
	}
	return o.Incident.Story()
}

// isAbout reports whether a finding concerns a requirement of one of the given kinds.
func isAbout(f *finding.Finding, about ...verdicts.About) bool {
	return f.Requirement != nil && slices.Contains(about, f.Requirement.About)
}
