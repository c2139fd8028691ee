package reports

import (
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// CompareCell is what the brokers of one system answered under one trouble, over all runs.
// For its fields, see [grid.Cell]:
//
//	go doc github.com/stalemate-io/stalemate/internal/reports/internal/grid.Cell
type CompareCell = grid.Cell

// CompareRun is one of the runs that a CompareCell sums up.
// For its fields, see [grid.Run]:
//
//	go doc github.com/stalemate-io/stalemate/internal/reports/internal/grid.Run
type CompareRun = grid.Run

// CompareTroubles writes the table of troubles by systems, if a comparison has one.
func CompareTroubles(w io.Writer, c *Comparison, o TextOptions) error {
	if len(c.Troubles) == 0 {
		return nil
	}
	g := grid.Of(c.Troubles)
	colors := map[string]string{}
	dashes := ""
	t := NewTable(append([]string{"trouble"}, g.Columns...)...)
	t.Color = func(cell string) string { return colors[cell] }
	for _, r := range g.Rows {
		verdicts := []string{r.Trouble}
		figures := []string{""}
		if r.Place != systems.Simulator {
			figures[0] = "  " + r.Where()
		}
		for _, e := range r.Entries {
			verdicts = append(verdicts, e.Verdict())
			figures = append(figures, e.Figures())
			if e.Cell == nil {
				dashes = " A dash means that nothing was run, as when a trouble has no guard to switch off."
			}
			colors[e.Verdict()] = wordColor(ClassWord(e.Class()))
		}
		t.Row(verdicts...)
		if strings.Join(figures, "") != "" {
			t.Row(figures...)
		}
	}
	p := newPrinter(o)
	p.WriteByte('\n')
	p.table(t)
	p.WriteByte('\n')
	p.wrap("", 0, g.Legend()+dashes)
	p.wrap("", 0, grid.Moral)
	return p.flush(w)
}

func (m *markdown) troubleTable(g grid.Grid) {
	if len(g.Rows) == 0 {
		return
	}
	rows := [][]string{append([]string{"trouble"}, xslices.ConvertAll(g.Columns, inline)...)}
	for _, r := range g.Rows {
		row := []string{inline(r.Trouble) + "<br>" + r.Where()}
		for _, e := range r.Entries {
			verdict := e.Verdict()
			if e.Class() == verdicts.ClassDivergent {
				verdict = "**" + verdict + "**"
			}
			row = append(row, strings.Join(withoutEmpty(verdict, inline(e.Figures()), inline(e.Guards())), "<br>"))
		}
		rows = append(rows, row)
	}
	m.part(markdownTable(rows))
}

func (m *markdown) troubleLegend(g grid.Grid) {
	if len(g.Rows) > 0 {
		m.paragraphs(g.Legend(), grid.Moral)
	}
}

func (m *markdown) troubleStories(r grid.Row) {
	m.part("### " + inline(r.Trouble) + " (" + r.Where() + ")\n\n")
	m.paragraphs(strings.Join(r.Sentences(), " "))
	for _, s := range append(r.Stories(), r.FurtherStories()...) {
		m.part("#### " + inline(s.Subject+": "+s.Word) + "\n\n")
		m.paragraphs(s.Text, s.Cause, s.DeposedText, s.MomentText)
		if s.Copies != nil && s.Verdict == verdicts.ClassDivergent {
			m.writeCopies(s.Episode)
		}
		m.part("To repeat it: " + code(s.Command) + "\n\n")
		if s.Dir != "" {
			m.part("The run is in " + code(s.Dir) + ".\n\n")
		}
	}
}
