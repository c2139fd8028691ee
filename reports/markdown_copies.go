package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/reports/internal/cells"
)

// writeCopies writes what the picture of a divergence shows, since a job's summary cannot show SVG.
func (m *markdown) writeCopies(e *checker.Episode) {
	c := cells.Proving(e)
	var b strings.Builder
	row := func(head string, cell func(moment int) string) {
		b.WriteString("| " + head + " ")
		for n := range c.Moments {
			b.WriteString("| " + cell(n) + " ")
		}
		b.WriteString("|\n")
	}
	row("copy", func(n int) string { return inline(c.Moments[n].Label + prefixed(": ", c.Moments[n].Event)) })
	row("---", func(int) string { return "---" })
	for _, lane := range c.Lanes {
		row("**"+inline(lane.Name)+"**"+prefixed(", ", inline(lane.Part))+prefixed(": ", inline(lane.Key)), func(n int) string { return markdownCell(lane.Cells[n]) })
	}
	legend := []string{c.Explanation()}
	for _, mark := range []divergence.Mark{divergence.Wrong, divergence.Behind} {
		if cells.HasMark(c.Copies, mark) {
			legend = append(legend, markSigns[mark]+cells.Meanings[mark]+".")
		}
	}
	m.part(b.String() + "\n" + strings.Join(legend, " ") + "\n\n")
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
