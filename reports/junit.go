package reports

import (
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/inert"
	"github.com/stalemate-io/stalemate/policy"
)

// JUnit writes the XML that Jenkins, GitLab and other pipelines read as test results:
// a suite for each history and in it a case for each request (the level of a read
// path, a budget for staleness) and for each level that was checked. A request that
// was not met is a failure, an undecided one an error, since nothing is known to be
// wrong; what was not required, or is allowed, is skipped, with the reason.
func JUnit(w io.Writer, all []Judged) error {
	var suites []junitSuite
	for i := range all {
		suites = append(suites, junitOf(&all[i]))
	}
	return writeJUnit(w, "stalemate", suites)
}

func writeJUnit(w io.Writer, name string, suites []junitSuite) error {
	out := junitSuites{Name: name, Suites: suites}
	for i := range suites {
		out.Tests += suites[i].Tests
		out.Failures += suites[i].Failures
		out.Errors += suites[i].Errors
	}
	text, err := xml.MarshalIndent(out, "", "  ")
	if err == nil {
		_, err = io.WriteString(w, xml.Header+string(text)+"\n")
	}
	return err
}

// The elements of the format that we write. Their names and the order of children are
// those that the schema of Jenkins' xUnit plugin allows.
type (
	junitSuites struct {
		XMLName  xml.Name     `xml:"testsuites"`
		Name     string       `xml:"name,attr"`
		Tests    int          `xml:"tests,attr"`
		Failures int          `xml:"failures,attr"`
		Errors   int          `xml:"errors,attr"`
		Suites   []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name       string           `xml:"name,attr"`
		Tests      int              `xml:"tests,attr"`
		Failures   int              `xml:"failures,attr"`
		Errors     int              `xml:"errors,attr"`
		Skipped    int              `xml:"skipped,attr"`
		Properties *junitProperties `xml:"properties"`
		Cases      []junitCase      `xml:"testcase"`
		Out        string           `xml:"system-out,omitempty"`
	}
	junitProperties struct {
		All []junitProperty `xml:"property"`
	}
	junitProperty struct {
		Name  string `xml:"name,attr"`
		Value string `xml:"value,attr"`
	}
	junitCase struct {
		Name    string       `xml:"name,attr"`
		Class   string       `xml:"classname,attr"`
		Skipped *junitResult `xml:"skipped"`
		Error   *junitResult `xml:"error"`
		Failure *junitResult `xml:"failure"`
	}
	junitResult struct {
		Type    string `xml:"type,attr,omitempty"`
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// answeredCase returns the case of a request: a failure with a type if it was violated,
// skipped if that is allowed.
func answeredCase(class, name string, answer checker.Answer, excuse, kind string, r junitResult) junitCase {
	c := junitCase{Name: clean(name), Class: clean(class)}
	r.Message = clean(r.Message)
	switch {
	case excuse != "":
		c.Skipped = &junitResult{Message: clean("broken but allowed: " + excuse)}
	case answer == checker.Violated:
		r.Type, c.Failure = kind, &r
	case answer == checker.Undecided:
		r.Type, c.Error = "undecided", &r
	}
	return c
}

func (s *junitSuite) add(c junitCase) {
	s.Tests++
	switch {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

// properties returns those that have a value.
func properties(all []junitProperty) *junitProperties {
	out := &junitProperties{}
	for _, p := range all {
		if p.Value != "" {
			out.All = append(out.All, junitProperty{p.Name, clean(p.Value)})
		}
	}
	return out
}

func junitOf(j *Judged) junitSuite {
	s := junitSuite{Name: clean(j.title())}
	if j.Err != nil {
		s.add(junitCase{Name: "can be judged", Class: s.Name, Error: &junitResult{
			Type: "failed", Message: clean(j.Err.Error()), Text: clean(j.Name + ": " + j.Err.Error()),
		}})
		return s
	}
	v := j.Verdict
	final := j.Final()
	s.Properties = properties([]junitProperty{
		{"episode", j.worstEpisode("")}, {"history", j.Name}, {"verdict", string(final.Class)}, {"answer", string(final.Answer)}, {"system", j.System}, {"model", v.Model}, {"engine", string(v.Engine)},
		{"policy", j.Ruling.Policy}, {"operations", fmt.Sprint(v.Operations)}, {"reads", fmt.Sprint(v.Reads)}, {"stale_reads", fmt.Sprint(v.StaleReads)},
	})
	if text := clean(crashText(v)); text != "" {
		s.add(junitCase{Name: "no server crashes", Class: s.Name, Error: &junitResult{Type: "crashed", Message: Crashed + ": " + text, Text: text}})
	}
	for i := range j.Ruling.Findings {
		f := &j.Ruling.Findings[i]
		s.add(j.request(f))
		if f.Level != "" {
			for _, c := range j.levels(f) {
				s.add(c)
			}
		}
	}
	s.Out = inert.Lines(strings.Join(slices.Concat(j.lead(), v.Input, j.Ruling.Notes, v.Warnings), "\n"))
	return s
}

// request returns the case of a request itself.
func (j *Judged) request(f *policy.Finding) junitCase {
	r := junitResult{Message: f.Why}
	if f.Excused == "" && f.Answer != checker.Holds {
		r.Text = findingText(j, f)
	}
	kind := policy.Names(f.Kinds, ",")
	if f.Outage != nil {
		kind = "outage"
	}
	return answeredCase(j.title(), f.Name(), f.Answer, f.Excused, kind, r)
}

// levels returns the cases of the checks for levels other than the required one.
// Those that it implies must hold too; for the others, the result is only reported.
func (j *Judged) levels(f *policy.Finding) []junitCase {
	var out []junitCase
	for _, l := range checker.Levels() {
		answer, checked := f.Verdict.Levels[l]
		if l == f.Level || l == checker.None || !checked {
			continue
		}
		g := policy.Finding{Path: f.Path, Asked: string(l), Level: l, From: f.From, Answer: answer, Why: f.Why, Verdict: f.Verdict}
		if answer == checker.Violated {
			g.Excused, g.Kinds = f.Excused, policy.Breaking(l, f.Verdict)
		}
		c := j.request(&g)
		// The request shows the proof of every kind that breaks it, and so also the proof of
		// this level.
		if c.Failure != nil {
			c.Failure.Text = "The proof is in " + clean(f.Name()) + "."
		}
		if !f.Level.Implies(l) || policy.Worse(g.Counts(), f.Counts()) { // the policy may allow what breaks it
			c.Failure, c.Error = nil, nil
			c.Skipped = &junitResult{Message: clean("not required; it " + answerVerb(answer))}
		}
		out = append(out, c)
	}
	return out
}

func answerVerb(a checker.Answer) string {
	switch a {
	case checker.Holds:
		return "holds"
	case checker.Violated:
		return "is violated"
	}
	return "is undecided"
}
