package reports

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file shows the comparison of all metadata with which a run of Kafka ends.

// MetadataSection is that comparison in the parts that every format has. It is zero for a verdict without one.
type MetadataSection struct {
	// Compared says in one line what was compared, and what was not.
	Compared string
	// Table has the differences, between its Caption and its Notes. It is nil if there are none.
	Caption string
	Table   *Table
	Notes   []string
	// Hazards are paragraphs on what stayed wrong with the controllers, and on the nodes that hang.
	Hazards []string
}

// Metadata returns the section about Kafka's metadata.
func Metadata(v *verdicts.Verdict) (section MetadataSection) {
	m := v.Metadata
	if m == nil {
		return section
	}
	section.Compared = comparedText(m)
	for _, cause := range kafkameta.Causes(m.Hazards, nil) {
		text := "After all faults were healed, " + sentenceEnd(strings.Join(append([]string{cause.Text}, cause.Effects...), "; "))
		section.Hazards = append(section.Hazards, text+" "+strings.Join(closingNotes(cause.Explanation), " "))
	}
	if len(m.Differences) == 0 {
		return section
	}
	section.Caption = "After all faults were healed, the copies of the metadata still differed"
	lasted := m.Lasted().Round(time.Second)
	if lasted > time.Second { // a proof of divergence is not waited for
		section.Caption += fmt.Sprintf(", for at least %v", lasted)
	}
	section.Caption += ":"
	section.Table, section.Notes = differencesTable(m.Differences, closingNotesOn(m.Differences, m.Hazards...))
	return section
}

func comparedText(m *kafkameta.Settled) string {
	partitions := english.Count(m.Partitions, "partition")
	var text string
	switch {
	case len(m.Copies) == 0:
		text = "no copy of the metadata could be read"
	case len(m.Copies) == 1:
		text = "only one copy of the metadata was read"
	case m.Differs() || m.HasGaps():
		text = fmt.Sprintf("compared %s (%s)", m.CopyNames(), partitions)
	default:
		text = fmt.Sprintf("%s agree on the final metadata (%s)", m.CopyNames(), partitions)
	}
	return text + prefixed("; ", m.Controller) + prefixed("; ", m.Upgrade) + prefixed("; not compared: ", strings.Join(m.NotCompared, "; "))
}

// metadataReservations returns what the comparison has found or missed, unless the headline on f says it.
func (j *Judged) metadataReservations(f *finding.Finding) (clauses []string) {
	m := j.Verdict.Metadata
	r := f.Requirement
	if m.Differs() && r != nil && !r.IsBrokenByMetadata() {
		clauses = append(clauses, "the metadata has diverged too: "+m.Finding())
	}
	if m.HasGaps() && (r == nil || r.Answer != verdicts.Undecided || r.Why != strings.Join(m.Gaps, "; ")) {
		clauses = append(clauses, m.Gaps...)
	}
	return clauses
}

// metadataDifferences writes the hazards and the table of differences for a terminal, if there are any.
func (p *printer) metadataDifferences(v *verdicts.Verdict) {
	section := Metadata(v)
	p.printParagraphs(section.Hazards)
	if section.Table != nil {
		p.printParagraphs([]string{section.Caption})
		p.writeDifferences(v.Metadata.Differences, closingNotesOn(v.Metadata.Differences, v.Metadata.Hazards...))
	}
}

// metadataText returns the section as plain text, for formats without tables.
func metadataText(v *verdicts.Verdict) string {
	if v.Metadata == nil {
		return ""
	}
	p := newPrinter(TextOptions{Width: 100})
	p.metadataDifferences(v)
	p.printParagraphs([]string{asSentence(Metadata(v).Compared)})
	return strings.TrimSpace(p.String())
}

// metadataDifferences writes the same in Markdown.
func (m *markdown) metadataDifferences(v *verdicts.Verdict) {
	section := Metadata(v)
	m.paragraphs(section.Hazards...)
	if section.Table != nil {
		m.part(inline(section.Caption) + "\n\n")
		m.writeDifferences(v.Metadata.Differences, closingNotesOn(v.Metadata.Differences, v.Metadata.Hazards...))
	}
}

// addMetadataComparison adds the comparison as a result if it found a difference, and otherwise as a notification.
func (s *sarifMaker) addMetadataComparison(j *Judged) {
	m := j.Verdict.Metadata
	if m == nil {
		return
	}
	s.notify("note", j.Name+": "+asSentence(Metadata(j.Verdict).Compared))
	for _, gap := range m.Gaps {
		s.notify("warning", j.Name+": "+asSentence(gap))
	}
	if !m.Differs() {
		return
	}
	text := sentenceEnd(m.Finding())
	if len(m.Differences) > 0 {
		text += " " + english.Capitalized(m.Differences[0].Sentence()) + "."
	}
	r := sarifResult{Level: "warning", Message: sarifText{inert.SARIF(text)}}
	if slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.IsBrokenByMetadata() && f.Excused == "" }) {
		r.Level = "error"
	}
	if at := j.location(-1); at != nil {
		r.Locations = []sarifLocation{*at}
	}
	// Reports on other systems do not list this rule.
	rules := &s.run.Tool.Driver.Rules
	if !slices.ContainsFunc(*rules, func(rule sarifRule) bool { return rule.ID == ruleMetadata }) {
		*rules = append(*rules, newSARIFRule(ruleMetadata, "The copies of Kafka's metadata still differed after all faults were healed.",
			"The message has the first difference. The run's report.html has the table of all.", "metadata.md#at-the-end-of-a-run"))
	}
	s.result(ruleMetadata, r, j.System, "", m.FindingKind())
}
