package reports

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/junit"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// JUnit writes the XML that Jenkins, GitLab and other pipelines read as test results. Each history is a
// suite. It has a case for each requirement, the deciding one first, and for each level that a requirement
// implies. A broken requirement is a failure. An undecided one is an error, since nothing is known to be
// wrong, and an allowed one is skipped. What was not required is in the properties.
func JUnit(w io.Writer, all []Judged) error {
	var suites []junit.Suite
	for i := range all {
		suites = append(suites, junitOf(&all[i]))
	}
	return junit.Write(w, "stalemate", suites)
}

// answeredCase returns the case of a request: a failure with a type if it was violated,
// skipped if that is allowed.
func answeredCase(class, name string, answer verdicts.Answer, excuse, kind string, r junit.Result) junit.Case {
	c := junit.Case{Name: clean(name), Class: clean(class)}
	r.Message = clean(r.Message)
	switch {
	case excuse != "":
		c.Skipped = &junit.Result{Message: clean("broken but allowed: " + excuse)}
	case answer == verdicts.Violated:
		r.Type, c.Failure = kind, &r
	case answer == verdicts.Undecided:
		r.Type, c.Error = "undecided", &r
	}
	return c
}

func junitOf(j *Judged) junit.Suite {
	s := junit.Suite{Name: clean(j.title())}
	if j.Err != nil {
		s.Add(junit.Case{Name: "can be judged", Class: s.Name, Error: &junit.Result{
			Type: "failed", Message: clean(j.Err.Error()), Text: clean(j.Name + ": " + j.Err.Error()),
		}})
		return s
	}
	v := j.Verdict
	final := j.Final()
	var incident string
	if found := j.Incident(); found != nil {
		incident = found.Text
	}
	facts := []junit.Property{
		{Name: "episode", Value: incident}, {Name: "history", Value: j.Name}, {Name: "verdict", Value: string(final.Class)},
		{Name: "answer", Value: string(final.Answer)}, {Name: "system", Value: j.System}, {Name: "model", Value: v.Model},
		{Name: "engine", Value: string(v.Engine)}, {Name: "policy", Value: j.Ruling.Policy}, {Name: "operations", Value: fmt.Sprint(v.Operations)},
		{Name: "reads", Value: fmt.Sprint(v.Reads)}, {Name: "stale_reads", Value: fmt.Sprint(v.StaleReads)},
	}
	if trouble := troubleOf(v); trouble != nil {
		facts = append(facts, junit.Property{Name: "trouble", Value: trouble.Name})
	}
	if text := clean(crashText(v)); text != "" {
		s.Add(junit.Case{Name: "no server crashes", Class: s.Name, Error: &junit.Result{Type: "crashed", Message: Crashed + ": " + text, Text: text}})
	}
	for _, f := range j.decidingFirst() {
		s.Add(j.request(f))
		cases, others := j.levels(f)
		for _, c := range cases {
			s.Add(c)
		}
		facts = append(facts, others...)
	}
	s.Properties = junit.NewProperties(append(facts, unappliedProperties(j.Ruling)...))
	s.Out = inert.Lines(strings.Join(slices.Concat(j.introLines(), v.Input, j.Ruling.Notes, v.Warnings()), "\n"))
	return s
}

// decidingFirst returns the findings, and first the one that the headline is about.
func (j *Judged) decidingFirst() (all []*policy.Finding) {
	deciding := j.findings().Requirement
	for i := range j.Ruling.Findings {
		if f := &j.Ruling.Findings[i]; f == deciding {
			all = slices.Insert(all, 0, f)
		} else {
			all = append(all, f)
		}
	}
	return all
}

// unappliedProperties lists the requirements that do not count for a history.
func unappliedProperties(r *policy.Ruling) (all []junit.Property) {
	for _, required := range r.Unapplied {
		all = append(all, junit.Property{Name: required.Name(), Value: fmt.Sprintf("%s (%s): %s", statusWord(required), required.From, required.Why)})
	}
	return all
}

// request returns the case of a requirement itself. Pipelines show the message first, so that of a failure
// begins with the episode.
func (j *Judged) request(f *policy.Finding) junit.Case {
	r := junit.Result{Message: f.Why}
	if f.Counts() != verdicts.Holds {
		r.Text = findingText(j, f)
	}
	if found := finding.For(j.Verdict, j.Ruling, f); found.Incident != nil && f.Answer == verdicts.Violated {
		r.Message = found.Incident.Text
		if isTold := f.About == verdicts.AboutDivergence && found.Story() != nil; j.Verdict.Election == nil && !isTold { // these episodes say it all
			r.Message += " " + asSentence(f.Why)
		}
	}
	kind := policy.Names(f.Kinds, ",")
	if f.Outage != nil {
		kind = "outage"
	} else if f.Added() {
		kind = string(f.About)
	}
	return answeredCase(j.title(), f.Name(), f.Answer, f.Excused, kind, r)
}

// levels returns what became of the other levels that were checked beside a required one: a case for each
// that it implies, and a property for the rest.
func (j *Judged) levels(f *policy.Finding) (implied []junit.Case, others []junit.Property) {
	if f.Level == "" {
		return nil, nil
	}
	for _, l := range verdicts.Levels() {
		answer, checked := f.Reads.Levels[l]
		if l == f.Level || l == verdicts.None || !checked {
			continue
		}
		g := policy.Finding{Path: f.Path, Asked: string(l), Answer: answer}
		// The policy may allow what breaks an implied level.
		if !f.Level.Implies(l) || policy.Worse(answer, f.Counts()) {
			others = append(others, junit.Property{Name: g.Name(), Value: "not required; it " + answerVerb(answer)})
			continue
		}
		r := junit.Result{Message: f.Why, Text: "The proof is in " + clean(f.Name()) + "."}
		if answer == verdicts.Undecided {
			r.Text = clean(asSentence(f.Why) + " See " + f.Name() + ".")
		}
		implied = append(implied, answeredCase(j.title(), g.Name(), answer, "", policy.Names(policy.Breaking(l, f.Reads), ","), r))
	}
	return implied, others
}

func answerVerb(a verdicts.Answer) string {
	switch a {
	case verdicts.Holds:
		return "holds"
	case verdicts.Violated:
		return "is violated"
	}
	return "is undecided"
}
