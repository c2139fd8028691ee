package html

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/reports/internal/capital"
	"github.com/stalemate-io/stalemate/internal/reports/internal/cells"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// copiesFigure draws the copies of an episode. Each moment has a column that is as wide as its values need, so every
// operation of the proof can be read, however long the history is.
type copiesFigure struct {
	*svg
	*divergence.Copies
	// keysLeft is where the names of keys begin. edges has the left edge of each column, and the right one of the last.
	keysLeft float64
	edges    []float64
	// tints has the colour of each value that the story is about.
	tints map[keyedValue]string

	nameLabels, partLabels, keyLabels *shorten.Labels
}

type keyedValue struct{ key, text string }

// The measures of the picture, in pixels.
const (
	lineHeight      = 15
	cellGap         = 5  // around a box
	narrowestColumn = 88 // for a leader in one line, and its epoch in the next
	widestText      = 170
	widestName      = 190
)

var (
	valueStyle  = textStyle{size: 12, color: inkColor, anchor: "middle"}
	remarkStyle = textStyle{size: 11, color: softColor, anchor: "middle"}
	storyStyle  = textStyle{size: 13, color: inkColor}
	valueTints  = []string{"#cfe2f5", "#cdebd3", "#e4d9f5", "#f3e3cf", "#c8ecec", "#e8ecc4"}
	markColors  = map[divergence.Mark]string{divergence.Wrong: divergenceColor, divergence.Behind: lagColor, divergence.Evidence: inkColor, "": hairColor}
	markWidths  = map[divergence.Mark]float64{divergence.Wrong: 3, divergence.Behind: 2, divergence.Evidence: 1.2, "": 1}
)

// newCopiesFigure prepares a picture of a part of a table. A value or a name looks the same in all parts.
// A shortened name also differs from the nodes of the verdict, which may be nil.
func newCopiesFigure(p *svg, part, whole *divergence.Copies, v *verdicts.Verdict) *copiesFigure {
	names := naming.NodesWithReads(v)
	var parts, keys []string
	for _, lane := range whole.Lanes {
		names = append(names, lane.Name)
		parts = append(parts, lane.Part)
		keys = append(keys, lane.Key)
	}
	return &copiesFigure{
		svg:        p,
		Copies:     part,
		tints:      chooseTints(whole),
		nameLabels: nameStyle.labelsFor(names, min(widestName, 0.45*p.width)),
		partLabels: smallStyle.labelsFor(parts, min(widestName, 0.45*p.width)),
		keyLabels:  plainStyle.labelsFor(keys, min(widestName, p.width/4)),
	}
}

func drawCopies(table cells.Table, e *verdicts.Episode, v *verdicts.Verdict) string {
	title := e.Summary()
	remark := ""
	if e.Divergence.IsTold() {
		title = e.Divergence.Summary
	} else if e.Diverges() && e.Proof != nil {
		remark = e.Proof.Kind.Text()
	} else if cmp.Or(v.Paths[e.Path], &v.PathResult).Class == verdicts.ClassOrderedLag {
		remark = "This is only lag: one order of the changes explains all answers on this path."
	}
	return atBothWidths(func(p *svg) string {
		f := newCopiesFigure(p, table.Copies, e.Copies, v)
		y := f.drawParagraph(figureMargin, 8, titleStyle, capital.UnlessName(title, v))
		y = f.drawParagraph(figureMargin, y+2, storyStyle, remark)
		y = f.drawLegend(f.drawStrips(y+12), f.legend())
		y = f.drawParagraph(figureMargin, y+3, smallStyle, table.Explanation()+" Each tint stands for one value. Time is not to scale.")
		return f.document(y+14, e.Text)
	})
}

func (f *copiesFigure) drawTable(top float64) float64 {
	y := f.drawMoments(top)
	for lanes := f.Lanes; len(lanes) > 0; {
		n := 1
		for n < len(lanes) && isSameCopy(lanes[0], lanes[n]) {
			n++
		}
		y = f.drawCopy(lanes[:n], y)
		lanes = lanes[n:]
	}
	return y
}

func isSameCopy(a, b divergence.Lane) bool {
	return a.Name == b.Name && a.Part == b.Part && a.OfWrites == b.OfWrites
}

func (f *copiesFigure) middleOf(moment int) float64 { return (f.edges[moment] + f.edges[moment+1]) / 2 }

// roomOf returns how wide a text in a column may be.
func (f *copiesFigure) roomOf(moment int) float64 {
	return f.edges[moment+1] - f.edges[moment] - 2*cellGap
}

// chooseTints lets the eye follow a value from its write to the copies. No two values share a colour.
func chooseTints(c *divergence.Copies) map[keyedValue]string {
	tints := map[keyedValue]string{}
	count := map[keyedValue]int{}
	for _, lane := range c.Lanes {
		for _, cell := range lane.Cells {
			count[keyedValue{lane.Key, cell.Text}]++
		}
	}
	for _, lane := range c.Lanes {
		for _, cell := range lane.Cells {
			value := keyedValue{lane.Key, cell.Text}
			if cell.Mark != "" && cell.Mark != divergence.Behind && count[value] > 1 && tints[value] == "" && len(tints) < len(valueTints) {
				tints[value] = valueTints[len(tints)]
			}
		}
	}
	return tints
}

func (f *copiesFigure) drawMoments(top float64) float64 {
	eventStyle := textStyle{size: 11, color: leaderColor, anchor: "middle"}
	rows := 0
	for n, m := range f.Moments {
		rows = max(rows, len(eventStyle.wrap(m.Event, f.roomOf(n))))
	}
	y := top + float64(rows+1)*lineHeight
	f.drawText(figureMargin+cellGap, y, smallStyle, "time →")
	for n, m := range f.Moments {
		lines := eventStyle.wrap(m.Event, f.roomOf(n))
		f.drawLines(f.middleOf(n), y-float64(len(lines)+1)*lineHeight, eventStyle, lines)
		f.drawText(f.middleOf(n), y, textStyle{size: 12, color: inkColor, bold: true, anchor: "middle"}, m.Label)
	}
	return y + 8
}

// drawCopy draws the lanes of one copy.
func (f *copiesFigure) drawCopy(lanes []divergence.Lane, top float64) float64 {
	first := lanes[0]
	height := 0.0
	for _, lane := range lanes {
		height += f.heightOf(lane)
	}
	if slices.ContainsFunc(first.Cells, func(c divergence.Cell) bool { return c.State != "" && c.State != divergence.Dead }) {
		height += lineHeight
	}
	name := f.nameLabels.Of(first.Name)
	part := figurePoint{figureMargin + cellGap, top + 31}
	heading := 0.0
	if f.isForPhone() { // which has no room for a column of names
		part = figurePoint{part.x + nameStyle.estimatedWidth(name) + 8, top + 18}
		heading = 20
	}
	if first.OfWrites {
		f.drawRect(figureMargin, top, f.right()-figureMargin, heading+height, writesColor)
	}
	f.drawText(figureMargin+cellGap, top+18, nameStyle, name)
	f.drawText(part.x, part.y, smallStyle, f.partLabels.Of(first.Part))
	top += heading
	f.drawStates(first.Cells, top, height)
	y := top
	for _, lane := range lanes {
		middle := y + f.heightOf(lane)/2
		f.drawText(f.keysLeft, middle+4, plainStyle, f.keyLabels.Of(lane.Key))
		f.drawLane(lane, middle)
		y += f.heightOf(lane)
	}
	f.drawRect(figureMargin, top+height, f.right()-figureMargin, 1, hairColor)
	return top + height + 1
}

// drawStates draws a band over the moments at which a node was dead, paused or cut off.
func (f *copiesFigure) drawStates(all []divergence.Cell, top, height float64) {
	for from := 0; from < len(all); {
		state := all[from].State
		to := from + 1
		for to < len(all) && all[to].State == state {
			to++
		}
		left := f.edges[from]
		width := f.edges[to] - left
		if state == divergence.Dead {
			f.drawRect(left+cellGap, top+cellGap, width-2*cellGap, height-2*cellGap, deadColor)
			f.drawText(left+width/2, top+height/2+4, deadStyle, string(state))
		} else if state != "" {
			f.drawRect(left, top, width, height, faultColor)
			f.drawText(left+cellGap, top+height-5, smallStyle, string(state))
		}
		from = to
	}
}

// linesOf returns the lines of a cell's value, and the lines of the remarks below the value.
func (f *copiesFigure) linesOf(cell divergence.Cell, moment int) (value, remarks []string) {
	for _, remark := range cells.Remarks(cell) {
		remarks = append(remarks, remarkStyleOf(cell).wrap(remark, f.roomOf(moment))...)
	}
	return valueStyle.wrap(cell.Text, f.roomOf(moment)), remarks
}

func (f *copiesFigure) heightOf(lane divergence.Lane) float64 {
	lines := 1
	for n, cell := range lane.Cells {
		value, remarks := f.linesOf(cell, n)
		lines = max(lines, len(value)+len(remarks))
	}
	return float64(lines)*lineHeight + 4*cellGap + 2
}

// drawLane draws a box for each answer and each write. A band continues a write for as long as it is the newest.
func (f *copiesFigure) drawLane(lane divergence.Lane, middle float64) {
	const bandHeight = 18
	for n, cell := range slices.Backward(lane.Cells) { // so that a box covers the beginning of its band
		width := f.edges[n+1] - f.edges[n]
		tint := cmp.Or(f.tints[keyedValue{lane.Key, cell.Text}], paperColor)
		if cell.State != divergence.Dead && !lane.OfWrites {
			f.drawRect(f.edges[n], middle, width, 1, hairColor)
		}
		switch {
		case cell.Text == "":
		case cells.ContinuesWrite(lane, n):
			f.drawRect(f.edges[n]-cellGap-1, middle-bandHeight/2, width+1, bandHeight, tint)
			if !cells.ContinuesWrite(lane, n+1) {
				f.drawText(f.middleOf(n), middle+4, remarkStyle, "unchanged")
			}
		default:
			f.drawCell(cell, tint, n, middle)
		}
	}
}

func remarkStyleOf(cell divergence.Cell) textStyle {
	if cell.Mark == divergence.Wrong {
		return textStyle{size: remarkStyle.size, color: divergenceColor, bold: true, anchor: "middle"}
	}
	return remarkStyle
}

func (f *copiesFigure) drawCell(cell divergence.Cell, tint string, moment int, middle float64) {
	value, remarks := f.linesOf(cell, moment)
	height := float64(len(value)+len(remarks))*lineHeight + 2*cellGap
	f.drawBox(f.edges[moment]+cellGap, middle-height/2, f.roomOf(moment), height, tint, markColors[cell.Mark], markWidths[cell.Mark])
	ofValue := valueStyle
	if cell.Mark == "" {
		ofValue.color = softColor
	}
	y := f.drawLines(f.middleOf(moment), middle-height/2+2, ofValue, value)
	f.drawLines(f.middleOf(moment), y, remarkStyleOf(cell), remarks)
}

func (f *copiesFigure) legend() (entries []legendEntry) {
	for _, mark := range []divergence.Mark{divergence.Wrong, divergence.Behind, divergence.Evidence} {
		if cells.HasMark(f.Copies, mark) {
			drawBox := func(x, y float64) { f.drawBox(x, y-6, 20, 12, paperColor, markColors[mark], markWidths[mark]) }
			entries = append(entries, legendEntry{cells.Meanings[mark], drawBox})
		}
	}
	return entries
}
