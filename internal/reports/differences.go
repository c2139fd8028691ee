package reports

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// The labels of the sentences that follow a finding.
const (
	explanationLabel = "Note"
	remedyLabel      = "Remedy"
)

// closingNotesOn returns the closingNotes for some differences, or nothing if there are none.
func closingNotesOn(differences []kafkameta.Difference, hazards ...kafkameta.Hazard) []string {
	if len(differences) == 0 {
		return nil
	}
	return closingNotes(kafkameta.Explanations(differences, hazards...)...)
}

// closingNotes returns the last sentences about findings for which no live cluster can show that a remedy is safe.
func closingNotes(explanations ...string) (notes []string) {
	for _, explanation := range explanations {
		if explanation != "" {
			notes = append(notes, explanation)
		}
	}
	return append(notes, kafkameta.NoSafeRemedy)
}

// differencesTable returns the table of differences between the copies of Kafka's metadata, and the sentences below it, which
// end with some closing ones.
func differencesTable(differences []kafkameta.Difference, closing []string) (table *Table, notes []string) {
	rows := kafkameta.NewTable(differences)
	table = NewTable(rows.Heads...)
	for _, row := range rows.Rows {
		table.Row(row...)
	}
	if rows.Omitted > 0 {
		notes = append(notes, fmt.Sprintf("The table leaves out %s of the same kinds.", english.Count(rows.Omitted, "more difference")))
	}
	for _, reason := range kafkameta.Reasons(differences) {
		notes = append(notes, english.Capitalized(reason)+".")
	}
	return table, append(notes, closing...)
}

// writeDifferences writes the table of differences for a terminal, after an empty line. It writes
// nothing if there are no differences.
func (p *printer) writeDifferences(differences []kafkameta.Difference, closing []string) {
	if len(differences) == 0 {
		return
	}
	table, notes := differencesTable(differences, closing)
	p.WriteByte('\n')
	p.table(table)
	p.WriteByte('\n')
	p.wrap("", 2, notes...)
}

// writeDifferences writes the table of differences in Markdown.
func (m *markdown) writeDifferences(differences []kafkameta.Difference, closing []string) {
	table, notes := differencesTable(differences, closing)
	m.table(table)
	m.paragraphs(notes...)
}
