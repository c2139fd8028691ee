package reports

import (
	"fmt"
	"io"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ForensicsSARIF writes what Kafka's logs show as SARIF 2.1.0: each finding is a
// result at the last of the lines that show it, with all of them as related
// locations. A finding that breaks a requirement is an error, or is set aside if it is
// allowed. One that leaves a requirement undecided is an open result, and any other is a note.
func ForensicsSARIF(w io.Writer, j *JudgedLogs, version string) error {
	s := newSARIF(forensicsRules(), version)
	for _, text := range j.introLines() {
		s.notify("note", text)
	}
	for _, f := range j.Report.Findings {
		s.forensic(j, f)
	}
	for _, f := range j.Ruling.Findings {
		if f.Excused != "" || f.From == policy.Default { // the results of its findings say so
			continue
		}
		if f.Asked == policy.OneOrder {
			s.result(ruleUndecided, sarifResult{Kind: "open", Level: "none", Message: sarifText{inert.SARIF(f.Why + ".")}}, f.Asked)
		}
		if f.About != "" && f.Asked != policy.OneOrder && f.Answer == verdicts.Undecided {
			s.result(ruleUndecided, sarifResult{Kind: "open", Level: "none", Message: sarifText{inert.SARIF(f.Name() + ": " + f.Why + ".")}}, f.Name())
		}
		if f.Added() && f.Answer == verdicts.Violated {
			s.notify("error", f.Name()+", required by "+f.From+", is broken: "+f.Why+".")
		}
	}
	for _, k := range forensics.Kinds() {
		if left := j.Report.Counts[k] - forensics.MaxFindings; left > 0 {
			s.notify("note", fmt.Sprintf("%s of the kind %s more found; up to %d of each kind are shown.", counted(left, "finding"), k, forensics.MaxFindings))
		}
	}
	for _, text := range j.blindSpots() {
		s.notify("note", asSentence(text))
	}
	return s.write(w)
}

func forensicsRules() []sarifRule {
	const page = "production.md#what-the-logs-show"
	var out []sarifRule
	for _, k := range forensics.Kinds() {
		out = append(out, newSARIFRule(string(k), logKindWords[k], "The related locations are the lines of the logs that show it.", page))
	}
	return append(out, newSARIFRule(ruleUndecided, "The logs do not show whether nodes disagreed.", "Check the logs of all nodes together.", page))
}

func (s *sarifMaker) forensic(j *JudgedLogs, f forensics.Finding) {
	r := sarifResult{Level: "note", Message: sarifText{inert.SARIF(f.Text + ".")}}
	if judged := j.worstAgainst(f); judged != nil {
		switch {
		case judged.Excused != "":
			r.Suppressions = []sarifSuppression{{"external", inert.SARIF(judged.Excused)}}
		case judged.Answer == verdicts.Undecided:
			r.Kind, r.Level = "open", "none"
		default:
			r.Level = "error"
		}
	}
	for i, q := range f.Lines {
		if q.File == StandardInput {
			continue
		}
		r.Related = append(r.Related, sarifLocation{
			ID:       i + 1,
			Physical: sarifPhysical{Artifact: sarifArtifact{fileURI(q.File)}, Region: &sarifRegion{q.Line}},
			Message:  &sarifText{inert.SARIF(q.Text)},
		})
	}
	if n := len(r.Related); n > 0 {
		at := sarifLocation{Physical: r.Related[n-1].Physical}
		if f.Partition != "" {
			at.Logical = []sarifLogical{{clean(f.Partition), "partition"}}
		}
		r.Locations = []sarifLocation{at}
	}
	s.result(string(f.Kind), r, policy.Logs, f.Partition, string(f.Kind), f.Text)
}
