package reports

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

const (
	remedyLabel  = "Usual remedy"
	remedyPrefix = remedyLabel + ": "
)

// differencesTable returns the table of differences between the copies of Kafka's metadata, and the sentences below it, which
// end with some remedies.
func differencesTable(differences []kafkameta.Difference, remedies []string) (table *Table, notes []string) {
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
	for _, remedy := range remedies {
		notes = append(notes, remedyPrefix+remedy)
	}
	return table, notes
}

// writeDifferences writes the table of differences for a terminal, after an empty line. It writes
// nothing if there are no differences.
func (p *printer) writeDifferences(differences []kafkameta.Difference, remedies []string) {
	if len(differences) == 0 {
		return
	}
	table, notes := differencesTable(differences, remedies)
	p.WriteByte('\n')
	p.table(table)
	p.WriteByte('\n')
	p.wrap("", 2, notes...)
}

// writeDifferences writes the table of differences in Markdown.
func (m *markdown) writeDifferences(differences []kafkameta.Difference, remedies []string) {
	table, notes := differencesTable(differences, remedies)
	m.table(table)
	m.paragraphs(notes...)
}
