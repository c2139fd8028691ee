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

// Opening is what every report for people begins with, in this order. All of it is about one finding: the worst that
// breaks a requirement, or in a pass the worst of all.
//
//	FAIL: b2 skipped the move of t-10 to b1.
//	Let each node apply updates from one ordered log, so that it notices a gap.
type Opening struct {
	// Label is the result: PASS, FAIL or UNDECIDED.
	Label string
	// Finding follows the label and a colon. It says what happened, and has no full stop.
	Finding string
	// NextStep says what to do about the finding, such as which flag would fail on it. It may be empty.
	NextStep string
	// Advice follows NextStep, except in a list of several results. It may be empty too.
	Advice string
	// Incident has the story of the finding, and may be nil. Why says why the system behaves so, if that is known.
	Incident *verdicts.Incident
	Why      string
	// Proof has the operations that prove the finding. It may be nil.
	Proof *verdicts.Anomaly
	// Assumed names the assumptions about leaders that the result rests on, and what would replace them.
	Assumed string
	// Scope gives the class, what was required, and what was tested under which faults.
	Scope string
	// Result is PASS, FAIL, CRASHED or UNDECIDED. Reports write UNDECIDED for CRASHED, as the exit code has it.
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

// findings returns what the result is about.
func (j *Judged) findings() finding.Result { return finding.Choose(j.Verdict, j.Ruling) }

func (j *Judged) openingOf(found finding.Result) Opening {
	v := j.Verdict
	f := &found.Finding
	advice := j.adviceOn(f)
	var others []string
	for i := range found.Others {
		others = append(others, j.otherFindingLine(&found.Others[i]))
	}
	o := Opening{
		Label:    j.result(),
		Finding:  j.withoutFaults() + strings.TrimSuffix(cmp.Or(j.headlineClause(f), "no reason was recorded"), ".") + advice.recognition,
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

// causeBesideStory returns the cause that a simulation has found, unless the story of a divergence has it as a step.
func causeBesideStory(v *verdicts.Verdict, f *finding.Finding) string {
	if f.Proof == nil || f.Incident == nil || f.Incident.Why != "" || (f.Story() != nil && f.Incident.Steps != nil) {
		return ""
	}
	return sentenceEnd(prefixed("Cause: ", naming.Anomaly(v, f.Proof).Cause))
}

// story returns the steps of the finding's story.
func (o Opening) story() []verdicts.Step {
	if e := o.Incident; e == nil || (e.IsOnlyStory() && !e.Divergence.IsTold()) { // it has only a picture to add
		return nil
	}
	return o.Incident.Story()
}

// reservations returns sentences on what the reader must know beside the finding f.
func (j *Judged) reservations(f *finding.Finding) []string {
	v := j.Verdict
	all := assumptionSentences(v)
	add := func(clauses ...string) {
		for _, clause := range withoutEmpty(clauses...) {
			all = append(all, asSentence(clause))
		}
	}
	if j.isUndecidedAfterCrash() {
		add("no broken promise was found")
	} else {
		for _, c := range Crashes(v) {
			all = append(all, sentenceEnd(c.String())) // it begins with a name
		}
	}
	if !isAbout(f, verdicts.AboutInvariant) {
		add(brokenInvariant(v))
	}
	if limit := j.Ruling.OutageLimit(); !isAbout(f, verdicts.AboutOutages) && (j.answer() != verdicts.Violated || (limit != nil && limit.Kept != verdicts.Holds)) {
		add(j.outageSentence())
	}
	add(j.conditionSentences()...)
	add(j.unfinishedSentence())
	add(j.metadataReservations(f)...)
	switch final := j.Final(); {
	case final.Answer == verdicts.Holds:
		add(j.reservationsOfPass(f)...)
	case final.Answer == verdicts.Violated && final.Class == verdicts.ClassUndecided && hasOwnClause(f):
		all = append(all, reasonSentence(final.Reason, v)) // it says why lag and divergence cannot be told apart
	}
	for _, n := range v.Notes {
		if IsInOpening(n) && n.Code != verdicts.CodeAssumed {
			add(n.Text)
		}
	}
	return all
}

// isAbout reports whether a finding concerns a requirement of some kind.
func isAbout(f *finding.Finding, about ...verdicts.About) bool {
	return f.Requirement != nil && slices.Contains(about, f.Requirement.About)
}

// IsInOpening reports whether the opening of every report has a warning.
func IsInOpening(n verdicts.Note) bool {
	return n.Code == verdicts.CodeMaybeLost || n.Code == verdicts.CodeDeposedController || n.Code == verdicts.CodeAssumed
}

// assumptionSentences returns a sentence for each thing that a pass assumes about its files.
func assumptionSentences(v *verdicts.Verdict) (sentences []string) {
	for _, n := range v.Notes {
		if n.Code == verdicts.CodeAssumed {
			sentences = append(sentences, asSentence(n.Text))
		}
	}
	return sentences
}

// writeOpening writes the result and all that explains it.
func (p *printer) writeOpening(j *Judged, o Opening) {
	p.firstLine(o.Label, o.Finding)
	if advice := joinSentences(o.NextStep, o.Advice); advice != "" {
		p.wrap("", 0, advice)
	}
	p.writeReservations(o.Reservations)
	p.fatalLines(j.Verdict)
	p.writeStory(o.story())
	p.printParagraphs(withoutEmpty(joinSentences(o.Why, o.Assumed)))
	p.metadataDifferences(j.Verdict)
	before := "\n"
	for _, other := range o.OtherFindings {
		p.WriteString(before)
		p.writeLabelled("also", other)
		before = ""
	}
}

// writeStory writes a line for each step, with the times in a column.
func (p *printer) writeStory(steps []verdicts.Step) {
	width := 0
	for _, step := range steps {
		width = max(width, len(step.When))
	}
	for n, step := range steps {
		if n == 0 {
			p.WriteByte('\n')
		}
		prefix := ""
		if width > 0 {
			prefix = "  " + clean(step.When) + strings.Repeat(" ", width-len(step.When)+2)
		}
		p.wrap(prefix, len(prefix), step.Text)
	}
}

// firstLine writes the result and the finding about a history, a run or logs. Colours are added after the lines were
// broken, since they take no space. A line break takes the place of one space, so the parts keep their lengths.
func (p *printer) firstLine(label, finding string) {
	text := Wrap(label+": "+sentenceEnd(finding), p.TextOptions)
	p.paint(labelColor(label), text[:len(label)])
	p.WriteString(text[len(label):])
}

func (p *printer) writeReservations(sentences []string) {
	p.wrap("  - ", 4, sentences...)
}

func (p *printer) printParagraphs(texts []string) {
	for _, text := range texts {
		p.WriteByte('\n')
		p.wrap("", 0, text)
	}
}
