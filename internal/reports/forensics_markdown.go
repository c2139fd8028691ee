package reports

import (
	"fmt"
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// ForensicsMarkdown writes what Kafka's logs show as a job summary: the verdict, a
// table of the checks, the nodes that appear in the files, and the worst findings
// with their lines collapsed.
func ForensicsMarkdown(w io.Writer, j *JudgedLogs) error {
	m := &markdown{room: MaxMarkdown - roomForEnd}
	summary, reservations := j.headline()
	m.part(fmt.Sprintf("## %s: %s\n\n", Result(j.Ruling.Answer), inline(summary)))
	m.labelled("- ", reservations)
	m.part("Verdict on divergence: " + inline(logsVerdict(j.Report)) + ".\n\n")
	if len(j.Report.Differences) > 0 {
		m.writeDifferences(j.Report.Differences, closingNotesOn(j.Report.Differences))
	}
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
	m.labelled("> warning: ", j.Report.Warnings)
	m.labelled("> ", j.blindSpots())
	if j.Again != "" {
		m.part("To check them again: " + code(j.Again) + "\n\n")
	}
	return m.write(w, "parts", "The JSON report contains everything.")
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
