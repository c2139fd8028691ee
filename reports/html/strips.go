package html

import (
	"html/template"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/divergence"
)

// narrowestStripColumn has room for a leader in one line, and for its epoch in the next.
const narrowestStripColumn = 88

// drawStrips draws copies where the whole picture would be too small to read. It leaves out optional moments, and
// breaks the rest into strips of at most perStrip, as a text is broken into lines.
func drawStrips(c *divergence.Copies, perStrip int, title string) template.HTML {
	moments := momentsToDraw(c, perStrip)
	if len(moments) == 0 {
		return ""
	}
	strips := (len(moments) + perStrip - 1) / perStrip
	var out strings.Builder
	for some := range slices.Chunk(moments, (len(moments)+strips-1)/strips) {
		f := newCopiesFigure(copiesAt(c, some), c)
		f.layOutColumns(narrowestStripColumn, float64(figureLeft+perStrip*narrowestStripColumn))
		bottom := f.drawTable(6)
		out.WriteString(f.document(math.Round(f.rightEdge())+cellGap, bottom+cellGap, title))
	}
	return template.HTML(out.String()) // svg escapes all texts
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

// copiesAt returns the table of some moments, without the lanes that are empty then.
func copiesAt(c *divergence.Copies, moments []int) *divergence.Copies {
	part := &divergence.Copies{}
	for _, n := range moments {
		part.Moments = append(part.Moments, c.Moments[n])
	}
	for _, lane := range c.Lanes {
		all := lane.Cells
		lane.Cells = nil
		for _, n := range moments {
			lane.Cells = append(lane.Cells, all[n])
		}
		if slices.ContainsFunc(lane.Cells, func(c divergence.Cell) bool { return c.Text != "" || c.State != "" }) {
			part.Lanes = append(part.Lanes, lane)
		}
	}
	return part
}
