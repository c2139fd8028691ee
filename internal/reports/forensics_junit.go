package reports

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/junit"
)

// ForensicsJUnit writes what Kafka's logs show as test results: a case for each kind
// of finding, and one for each further requirement. A broken requirement is a failure, and
// an undecided one is an error. Skipped are: what is allowed, what is no fault, and checks
// that had nothing to compare, so that these do not count as passed.
func ForensicsJUnit(w io.Writer, j *JudgedLogs) error {
	lines := slices.Concat(j.introLines(), j.Report.Input, j.Ruling.Notes, j.Report.Warnings, j.blindSpots())
	for i := range lines {
		lines[i] = clean(lines[i])
	}
	if len(j.Report.Differences) > 0 {
		table := newPrinter(TextOptions{Width: 100})
		table.writeDifferences(j.Report.Differences, closingNotesOn(j.Report.Differences))
		lines = append(lines, strings.TrimRight(table.String(), "\n"))
	}
	s := junit.Suite{Name: logsTitle, Properties: j.properties(), Out: strings.Join(lines, "\n")}
	for _, k := range forensics.Kinds() {
		s.Add(j.junitCase(k))
	}
	for i := range j.Ruling.Findings {
		// A default, a flag, an entry of the policy, or the finding that nothing at all could be compared, belongs to no kind.
		if f := &j.Ruling.Findings[i]; f.Asked == policy.OneOrder || f.About != "" {
			s.Add(j.judgedCase(f, ""))
		}
	}
	return junit.Write(w, "stalemate", []junit.Suite{s})
}

func (j *JudgedLogs) properties() *junit.Properties {
	lines, facts := 0, 0
	for _, f := range j.Report.Files {
		lines += f.Lines
		facts += f.Facts
	}
	return junit.NewProperties(append([]junit.Property{
		{Name: "verdict", Value: j.Report.Verdict}, {Name: "answer", Value: string(j.Ruling.Answer)}, {Name: "policy", Value: j.Ruling.Policy},
		{Name: "files", Value: fmt.Sprint(len(j.Report.Files))}, {Name: "lines", Value: fmt.Sprint(lines)}, {Name: "facts", Value: fmt.Sprint(facts)},
	}, unappliedProperties(j.Ruling)...))
}

func (j *JudgedLogs) junitCase(k forensics.Kind) junit.Case {
	against := j.worstAgainstKind(k)
	switch f := j.judged(k); {
	case f != nil:
		return j.judgedCase(f, k)
	case against != nil:
		return j.skipped(string(k), "part of "+against.Asked+": "+j.found(k))
	case ofRoles(k):
		return j.skipped(string(k), "part of "+policy.OneOrder+": "+j.found(k))
	case askedOfLogs(k):
		return j.skipped(policy.AskedOfLogs(k), "not checked: nothing could be compared")
	}
	return j.skipped(string(k), "not required, because it is not a fault: "+j.found(k))
}

// found returns a sentence with the number of findings of a kind.
func (j *JudgedLogs) found(k forensics.Kind) string {
	all := j.findings(k)
	switch n := j.Report.Counts[k]; n {
	case 0:
		return "none found"
	case 1:
		return all[0].Text
	default:
		return fmt.Sprintf("%d found, the first: %s", n, all[0].Text)
	}
}

func (j *JudgedLogs) skipped(name, why string) junit.Case {
	return junit.Case{Name: name, Class: logsTitle, Skipped: &junit.Result{Message: clean(why)}}
}

func (j *JudgedLogs) judgedCase(f *policy.Finding, k forensics.Kind) junit.Case {
	r := junit.Result{Message: f.Why, Text: j.text(f, k)}
	if k != "" {
		r.Message = j.found(k)
	}
	return answeredCase(logsTitle, f.Asked, f.Answer, f.Excused, string(k), r)
}
