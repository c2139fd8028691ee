package reports

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file writes an Opening as plain text.

// writeOpening writes the first line of a report, followed by the advice, the reservations, the story and the other findings.
func (p *printer) writeOpening(j *Judged, o Opening) {
	p.firstLine(o.Label, o.Finding)
	if advice := joinSentences(o.NextStep, o.Advice); advice != "" {
		p.wrap("", 0, advice)
	}
	p.writeReservations(o.Reservations)
	p.fatalLines(j.Verdict)
	p.writeStory(o.story())
	p.printParagraphs(withoutEmpty(joinSentences(o.Why, o.Assumed)))
	p.metadataDifferences(j.Verdict)
	for n, other := range o.OtherFindings {
		if n == 0 {
			p.WriteByte('\n')
		}
		p.writeLabelled("also", other)
	}
}

// writeStory writes a line for each step, with the times in a column.
func (p *printer) writeStory(steps []verdicts.Step) {
	width := 0
	for _, step := range steps {
		width = max(width, len(step.When))
	}
	for n, step := range steps {
		if n == 0 {
			p.WriteByte('\n')
		}
		prefix := ""
		if width > 0 {
			prefix = "  " + clean(step.When) + strings.Repeat(" ", width-len(step.When)+2)
		}
		p.wrap(prefix, len(prefix), step.Text)
	}
}

// firstLine writes the first line of a report, such as "FAIL: b2 skipped the move of t-10 to b1.", with a coloured label.
//
// It wraps the text before it adds the colour, because escape codes must not count towards the width of a line.
// Wrapping only replaces spaces with line breaks, so the label is still the first len(label) bytes.
func (p *printer) firstLine(label, finding string) {
	text := Wrap(label+": "+sentenceEnd(finding), p.TextOptions)
	p.paint(labelColor(label), text[:len(label)])
	p.WriteString(text[len(label):])
}

// writeReservations writes each sentence as an item of a list.
func (p *printer) writeReservations(sentences []string) {
	p.wrap("  - ", 4, sentences...)
}

// printParagraphs writes each text after an empty line.
func (p *printer) printParagraphs(texts []string) {
	for _, text := range texts {
		p.WriteByte('\n')
		p.wrap("", 0, text)
	}
}
