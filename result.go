package stalemate

import (
	"io"
	"reflect"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/html"
)

// Answer says whether all that is required holds.
type Answer = checker.Answer

// The answers. The command prints them as PASS, FAIL and UNDECIDED.
const (
	Holds     = checker.Holds
	Violated  = checker.Violated
	Undecided = checker.Undecided
)

// Incident is a time in which a node served stale or contradictory reads. Its Text tells it in a few sentences.
type Incident = checker.Incident

// Result is the final answer about a history or a run.
type Result struct {
	Answer Answer
	// Reason explains the answer in one sentence.
	Reason string
	// ExitCode is the code with which the command stalemate would exit for this result.
	ExitCode int
	// Incidents are in the order of the reports, the worst first. A result that holds may have some, on read
	// paths that are allowed to lag.
	Incidents []Incident
	// Verdict has all that the checks found. It is verdict.json. Only Answer says whether the result is a pass.
	Verdict *checker.Verdict
	// Dir is the folder of the run, if there is one.
	Dir string

	judged judge.Result
}

func resultOf(r judge.Result, dir string) (*Result, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	final := r.Verdict.Final
	result := &Result{Answer: final.Answer, Reason: final.Reason, ExitCode: final.ExitCode, Verdict: r.Verdict, Dir: dir, judged: r}
	first := r.Verdict.Incident
	if first != nil {
		result.Incidents = []Incident{*first}
	}
	for _, e := range r.Verdict.RankedEpisodes(r.Ruling.IncidentRank) {
		if first == nil || !isToldBy(e, first) {
			result.Incidents = append(result.Incidents, Incident{Episode: e})
		}
	}
	return result, r.RunErr
}

// isToldBy reports whether an incident was made from an episode. An episode that is only a story counts no reads, and
// its incident has the counts of another episode, so the two are compared by their stories.
func isToldBy(e checker.Episode, incident *Incident) bool {
	if e.IsOnlyStory() {
		return e.Path == incident.Path && reflect.DeepEqual(e.Divergence, incident.Divergence)
	}
	return reflect.DeepEqual(e, incident.Episode)
}

// String returns the text that the command prints after a run: the answer, and what happened.
func (r *Result) String() string {
	var text strings.Builder
	judged := reports.Judged{Name: r.judged.Subject.Name, Verdict: r.Verdict, Ruling: r.judged.Ruling, InGo: true}
	if run := r.judged.Subject.Run; run != nil {
		judged.Name = run.Info.Name
		judged.System = run.Info.System
		judged.Run = &run.Info
	}
	_ = judged.Text(&text, reports.TextOptions{Width: 100, Brief: true}) // a Builder does not fail
	if r.judged.Notice != "" {
		text.WriteString("\nnote: " + r.judged.Notice + "\n")
	}
	return text.String()
}

// WriteReport writes the report as one page of HTML.
func (r *Result) WriteReport(w io.Writer) error {
	page, err := r.judged.Render(func(w io.Writer, in html.Input) error {
		in.InGo = true
		return html.Write(w, in)
	})
	if err != nil {
		return err
	}
	_, err = w.Write(page)
	return err
}
