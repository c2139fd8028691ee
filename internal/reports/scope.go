package reports

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file says what a result covers: what was required, and what was tested.

// maxNamedRequirements is how many requirements a line names. The tables have all.
const maxNamedRequirements = 3

// verdictText gives the class of a history, and the requirements that have its answer:
//
//	ordered lag; required and broken: linearizable on path sync
func (j *Judged) verdictText() string {
	names := j.requirementsWithAnswer()
	if len(names) > maxNamedRequirements+1 {
		names = append(names[:maxNamedRequirements], fmt.Sprint("and ", len(names)-maxNamedRequirements, " more"))
	}
	parts := []string{j.classInWords() + j.divergentPaths() + j.apartFromAllowed(), prefixed("required and "+strings.ToLower(answerWord(j.answer()))+": ", strings.Join(names, "; "))}
	switch {
	case j.Excused():
		parts = append(parts, "it passes only because these anomalies are allowed")
	case j.NothingPromised() && j.Verdict.Election == nil && j.answer() == verdicts.Holds:
		parts = append(parts, "no consistency level was required")
	}
	return strings.Join(withoutEmpty(parts...), "; ")
}

// requirementsWithAnswer names each requirement that has the answer of the whole history once, with all its paths.
func (j *Judged) requirementsWithAnswer() (names []string) {
	type requirement struct{ asked, source string }
	var inOrder []requirement
	paths := map[requirement][]string{}
	for i := range j.Ruling.Findings {
		if f := &j.Ruling.Findings[i]; f.Counts() == j.answer() && f.Level != verdicts.None && f.Excused == "" {
			r := requirement{j.askedText(f), j.sourceOf(f)}
			if paths[r] == nil {
				inOrder = append(inOrder, r)
			}
			paths[r] = append(paths[r], f.Path)
		}
	}
	return xslices.ConvertAll(inOrder, func(r requirement) string { return r.asked + j.onPaths(paths[r]) + inBrackets(r.source) })
}

// apartFromAllowed follows the class if that leaves out a divergence which is allowed by name.
func (j *Judged) apartFromAllowed() string {
	if j.Verdict.Class == verdicts.ClassDivergent && j.Final().Class == verdicts.ClassOrderedLag {
		return ", apart from what is allowed"
	}
	return ""
}

// divergentPaths says where a history that passes is divergent, since the requirements of other paths forbid that.
func (j *Judged) divergentPaths() string {
	var names []string
	for _, p := range j.Paths() {
		if j.PassesDivergent() && p.Class == verdicts.ClassDivergent {
			names = append(names, p.Name)
		}
	}
	return j.onPaths(names)
}

func (j *Judged) onPaths(names []string) string {
	switch names = withoutEmpty(names...); {
	case len(names) > 1:
		return " on paths " + english.List(names)
	case len(names) == 1 && len(j.Verdict.Paths) > 0:
		return " on path " + names[0]
	}
	return ""
}

// sourceOf says who made a requirement, unless that is the system or the caller in Go.
func (j *Judged) sourceOf(f *policy.Finding) string {
	switch {
	case f.Level != "" && f.Level == f.Reads.OnlyExpected:
		return "which users expect, but the system does not promise"
	case f.From == policy.Promise, f.From == policy.Default, j.InGo && j.Ruling.Policy == "":
		return ""
	}
	return f.From
}

func (j *Judged) classInWords() string {
	if j.Final().Class == verdicts.ClassOrderedLag && subjectOf(j.Verdict) == verdicts.OfMessages {
		return "" // every healthy log has that class, since consumers come later than producers
	}
	if j.Final().Class == verdicts.ClassOrderedLag && breaksStrongerLevel(j.Verdict) {
		return "not serializable" // write skew, for example, has one order of commits
	}
	return j.ClassWord()
}

// scope is for formats that begin with paragraphs. A terminal has a labelled line for each part.
func (j *Judged) scope() string {
	v := j.Verdict
	tested := Checked(v)
	faults := ""
	if v.Tested != nil {
		tested = describeOperationCounts(v)
		faults = effectiveFaults(v.Tested)
	}
	if v.Election != nil {
		tested = ElectionTested(v.Election)
	}
	outage := ""
	if j.answer() == verdicts.Violated && j.Ruling.OutageLimit() == nil { // otherwise the opening has it
		outage = j.outageSentence()
	}
	return joinSentences(sentenceEnd("Verdict: "+j.verdictText()), asSentence(j.noMessageLost()), sentenceEnd("Tested: "+tested),
		sentenceEnd(prefixed("Faults: ", faults)), asSentence(j.untestedBesideFinding()), outage)
}
