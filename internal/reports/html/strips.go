package html

import (
	"html/template"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/reports/internal/cells"
)

// drawStrips draws the table below y, and returns where it ends. A table that is too wide is broken into strips, as a
// text is broken into lines. The last strip is filled first, so that a wrong answer stands beside the one before it.
func (f *copiesFigure) drawStrips(y float64) float64 {
	keysLeft, left := f.nameColumns()
	widths := f.columnWidths()
	var strips []copiesFigure
	for end := len(widths); end > 0; {
		spare := f.right() - left
		var moments []int
		for ; end > 0 && (widths[end-1] <= spare || moments == nil); end-- {
			spare -= widths[end-1]
			moments = slices.Insert(moments, 0, end-1)
		}
		strip := *f
		strip.Copies = cells.At(f.Copies, moments)
		strip.keysLeft = keysLeft
		strip.edges = []float64{left}
		for i, n := range moments {
			strip.edges = append(strip.edges, strip.edges[i]+widths[n]+spare/float64(len(moments)))
		}
		strips = append(strips, strip)
	}
	for _, strip := range slices.Backward(strips) {
		y = strip.drawTable(y) + 6
	}
	return y
}

// nameColumns returns where the names of keys begin, and where they end.
func (f *copiesFigure) nameColumns() (keysLeft, keysRight float64) {
	var names, keys float64
	for _, lane := range f.Lanes {
		if !f.isForPhone() {
			names = max(names, nameStyle.estimatedWidth(f.nameLabels.Of(lane.Name))+8, smallStyle.estimatedWidth(f.partLabels.Of(lane.Part))+8)
		}
		keys = max(keys, plainStyle.estimatedWidth(f.keyLabels.Of(lane.Key)))
	}
	keysLeft = figureMargin + cellGap + names
	return keysLeft, keysLeft + max(keys, 30) + 4 // for "time →"
}

// columnWidths returns what each moment needs, so that words are not broken.
func (f *copiesFigure) columnWidths() []float64 {
	widths := slices.Repeat([]float64{narrowestColumn}, len(f.Moments))
	widen := func(n int, style textStyle, text string) {
		for word := range strings.FieldsSeq(text) {
			widths[n] = max(widths[n], min(style.estimatedWidth(word), widestText)+3*cellGap)
		}
	}
	for _, lane := range f.Lanes {
		for n, cell := range lane.Cells {
			widen(n, valueStyle, cell.Text)
			widen(n, remarkStyleOf(cell), cell.Note)
		}
	}
	return widths
}

// drawComparedCopies draws copies for the page that compares systems. It leaves out optional moments, unless strips
// of perStrip moments have room for them.
func drawComparedCopies(c *divergence.Copies, width float64, perStrip int, title string) template.HTML {
	f := newCopiesFigure(&svg{width: width}, cells.At(c, momentsToDraw(c, perStrip)), c, nil)
	return template.HTML(f.document(f.drawStrips(6), title)) // svg escapes all texts
}

// momentsToDraw returns the indexes of the necessary moments, and of the optional ones for which
// their strips have room. Among the optional moments, it prefers the ones with an event.
func momentsToDraw(c *divergence.Copies, perStrip int) []int {
	var necessary, eventful, others []int
	for n, m := range c.Moments {
		switch {
		case !m.IsOptional:
			necessary = append(necessary, n)
		case m.Event != "":
			eventful = append(eventful, n)
		default:
			others = append(others, n)
		}
	}
	room := max(1, (len(necessary)+perStrip-1)/perStrip) * perStrip
	chosen := slices.Concat(necessary, eventful, others)[:min(room, len(c.Moments))]
	slices.Sort(chosen)
	return chosen
}
