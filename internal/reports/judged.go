package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Judged is one history with the result of judging it. All reports are made from it.
type Judged struct {
	// Name of the history, as given by the user: a file or the folder of a run.
	Name string
	// Title is a name that stays the same when the same thing is judged again, so that
	// test results can be tracked over time: a run's name and not its folder.
	Title string
	// System that was tested; empty if unknown.
	System string
	// Run describes the run that recorded the history, and may be nil. Its versions let reports name a known bug.
	Run *runs.Info
	// InGo makes advice name the Options of package stalemate, and not flags.
	InGo bool
	// Source is the path of the file that holds the history; empty if there is none.
	// Lines means that its line n+1 holds event n.
	Source string
	Lines  bool
	// Again is the command that judges the history again.
	Again string
	// Verdict, and Ruling on it; nil if there is none, for the reason in Err.
	Verdict *verdicts.Verdict
	Ruling  *policy.Ruling
	Err     error
}

// title returns the title, or else the name.
func (j *Judged) title() string { return cmp.Or(j.Title, j.Name) }

// answer returns the answer that counts; empty if there is none.
func (j *Judged) answer() verdicts.Answer {
	if j.Err != nil {
		return ""
	}
	return j.Ruling.Answer
}

// result returns the result in a word.
func (j *Judged) result() string {
	if j.Err != nil {
		return "ERROR"
	}
	return Result(j.Ruling.Answer)
}

// findingText returns everything about a request that was not met, for readers who
// see nothing else: what was required, why it was not met, the proof, and what to do
// next.
func findingText(j *Judged, f *policy.Finding) string {
	p := newPrinter(TextOptions{Width: 100, named: j.Verdict})
	found := finding.For(j.Verdict, j.Ruling, f)
	if found.Incident != nil {
		p.wrap("", 0, found.Incident.Text)
		p.WriteByte('\n')
	}
	p.wrap("", 0, fmt.Sprintf("%s: %s, required by %s, is %s: %s.", j.Name, f.Name(), from(f.From), answerWord(f.Answer), f.Why))
	proofs := slices.DeleteFunc(j.findings().Proofs, func(proof finding.Finding) bool { return !proof.Shows(f, j.Ruling) })
	if found.Proof != nil {
		proofs = slices.Insert(proofs, 0, found)
	}
	for _, proof := range j.examples(proofs) {
		p.anomaly(&proof)
	}
	if f.IsBrokenByMetadata() {
		p.metadataDifferences(f.Verdict)
	}
	if f.Outage != nil {
		p.printParagraphs(outagesBeyond(f.Verdict, f.Outage))
	}
	p.again(j.Again)
	return strings.TrimRight(p.String(), "\n")
}

// again writes how to reproduce the result.
func (p *printer) again(command string) {
	if command != "" {
		p.WriteString("\nTo check it again: " + clean(command) + "\n")
	}
}

// from returns who made the request.
func from(source string) string {
	if source == policy.Promise {
		return "the promise"
	}
	return source
}

// ShellWord quotes a word, if necessary, so that a shell reads it as one word.
func ShellWord(s string) string {
	return shell.Word(s)
}
