package reports

import (
	"fmt"
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// ForensicsMarkdown writes what Kafka's logs show as a job summary: the verdict and the differences. A table of the
// checks, the nodes that appear in the files, and the worst findings with their lines are folded away.
func ForensicsMarkdown(w io.Writer, j *JudgedLogs) error {
	m := &markdown{room: MaxMarkdown - roomForEnd}
	summary, reservations := j.headline()
	m.oneScreen(
		section{always, func(m *markdown) { m.part(fmt.Sprintf("## %s: %s\n\n", Result(j.Ruling.Answer), inline(summary))) }},
		section{essential, func(m *markdown) { m.labelled("- ", reservations) }},
		section{essential, func(m *markdown) { m.paragraphs("Verdict on divergence: " + logsVerdict(j.Report) + ".") }},
		section{essential, func(m *markdown) { m.logDifferences(j) }},
		section{folded, func(m *markdown) { m.logDetails(j) }},
		section{important, func(m *markdown) { m.labelled("> warning: ", j.Report.Warnings) }},
		section{important, func(m *markdown) { m.labelled("> ", j.blindSpots()) }},
		section{always, func(m *markdown) { m.command("To check them again: ", j.Again) }},
	)
	return m.write(w, "parts", "The JSON report contains everything.")
}

func (m *markdown) logDifferences(j *JudgedLogs) {
	if len(j.Report.Differences) > 0 {
		m.writeDifferences(j.Report.Differences, closingNotesOn(j.Report.Differences))
	}
}

func (m *markdown) logDetails(j *JudgedLogs) {
	m.labelled("> input: ", j.Report.Input)
	checks := NewTable("finding", "", "found", "comparisons", "what it is")
	for _, k := range forensics.Kinds() {
		checks.Row(string(k), j.word(k), fmt.Sprint(j.Report.Counts[k]), comparisons(j.Report, k), logKindWords[k])
	}
	m.table(checks)
	m.requirements(j.Ruling)
	m.table(heard(j.Report))
	left := 0
	for _, k := range forensics.Kinds() {
		left += j.left(k)
		for _, f := range j.findings(k) {
			m.fold(findingHead(j.Report, f), f.Text+".", quotes(f))
		}
	}
	if left > 0 {
		m.part(fmt.Sprintf("%s; the JSON report contains up to %d of each kind.\n\n", counted(left, "more finding"), forensics.MaxFindings))
	}
	read := newPrinter(TextOptions{Verbose: true, Width: 100})
	read.files(j.Report.Files)
	m.fold("what was read", "Lines of each file, and what was skipped.", read.String())
}

// comparisons returns how much a check could compare; empty for kinds that the lines
// of a single node show.
func comparisons(r *forensics.Report, k forensics.Kind) string {
	if k == forensics.Fenced || k == forensics.Refused || k == forensics.Deposed || k == forensics.UncleanElection || k == forensics.LostRecords || k == forensics.DroppedRecords || ofRoles(k) {
		return ""
	}
	return fmt.Sprint(r.Compared[k])
}

// quotes returns the lines that show a finding.
func quotes(f forensics.Finding) string {
	var b strings.Builder
	for _, q := range f.Lines {
		fmt.Fprintf(&b, "%s\n", inert.Line(fmt.Sprintf("%s:%d: %s", q.File, q.Line, q.Text)))
	}
	return b.String()
}
