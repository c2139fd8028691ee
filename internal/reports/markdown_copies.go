package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/reports/internal/cells"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// writeCopies writes what the picture of a divergence shows, since a job's summary cannot show SVG.
func (m *markdown) writeCopies(e *verdicts.Episode) {
	c := cells.Proving(e)
	heads := xslices.ConvertAll(c.Moments, func(at divergence.Moment) string { return inline(at.Label + prefixed(": ", at.Event)) })
	table := markdownRow(append([]string{"copy"}, heads...)) + markdownRow(slices.Repeat([]string{"---"}, 1+len(heads)))
	for _, lane := range c.Lanes {
		name := "**" + inline(lane.Name) + "**" + prefixed(", ", inline(lane.Part)) + prefixed(": ", inline(lane.Key))
		table += markdownRow(append([]string{name}, xslices.ConvertAll(lane.Cells, markdownCell)...))
	}
	legend := []string{c.Explanation()}
	for _, mark := range []divergence.Mark{divergence.Wrong, divergence.Behind} {
		if cells.HasMark(c.Copies, mark) {
			legend = append(legend, markSigns[mark]+cells.Meanings[mark]+".")
		}
	}
	m.part(table + "\n" + strings.Join(legend, " ") + "\n\n")
}

var markSigns = map[divergence.Mark]string{divergence.Wrong: "❌ ", divergence.Behind: "⏳ "}

func markdownCell(c divergence.Cell) string {
	text := inline(strings.TrimSpace(c.Text))
	if c.Mark == divergence.Wrong && text != "" {
		text = "**" + text + "**"
	}
	remarks := withoutEmpty(slices.Concat(cells.Remarks(c), []string{string(c.State)})...)
	if len(remarks) == 0 {
		return markSigns[c.Mark] + text
	}
	return strings.TrimSpace(markSigns[c.Mark] + text + " *" + inline(strings.Join(remarks, ", ")) + "*")
}
