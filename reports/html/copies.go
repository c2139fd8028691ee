package html

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/reports/internal/capital"
	"github.com/stalemate-io/stalemate/reports/internal/cells"
)

// copiesFigure draws the copies of an episode. Each moment has a column that is as wide as its values need, so every
// operation of the proof can be read, however long the history is.
type copiesFigure struct {
	svg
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
	lineHeight      = 14
	cellGap         = 5 // around a box
	narrowestColumn = 104
	widestText      = 170
	widestName      = 190
)

var (
	valueStyle  = textStyle{size: 12, color: inkColor, anchor: "middle"}
	remarkStyle = textStyle{size: 10.5, color: softColor, anchor: "middle"}
	storyStyle  = textStyle{size: 13, color: inkColor}
	valueTints  = []string{"#cfe2f5", "#cdebd3", "#e4d9f5", "#f3e3cf", "#c8ecec", "#e8ecc4"}
	markColors  = map[divergence.Mark]string{divergence.Wrong: divergenceColor, divergence.Behind: lagColor, divergence.Evidence: inkColor, "": hairColor}
	markWidths  = map[divergence.Mark]float64{divergence.Wrong: 3, divergence.Behind: 2, divergence.Evidence: 1.2, "": 1}
)

// newCopiesFigure prepares a picture of a part of a table. A value or a name looks the same in all parts.
func newCopiesFigure(part, whole *divergence.Copies) *copiesFigure {
	var names, parts, keys []string
	for _, lane := range whole.Lanes {
		names = append(names, lane.Name)
		parts = append(parts, lane.Part)
		keys = append(keys, lane.Key)
	}
	return &copiesFigure{
		Copies:     part,
		tints:      chooseTints(whole),
		nameLabels: nameStyle.labelsFor(names, widestName),
		partLabels: smallStyle.labelsFor(parts, widestName),
		keyLabels:  plainStyle.labelsFor(keys, widestName),
	}
}

func drawCopies(table cells.Table, e *checker.Episode, v *checker.Verdict) string {
	f := newCopiesFigure(table.Copies, e.Copies)
	f.layOutColumns(narrowestColumn, figureRight)
	title := e.Summary()
	if e.Divergence.IsTold() {
		title = e.Divergence.Summary
	}
	y := f.drawParagraph(8, titleStyle, capital.UnlessName(title, v))
	if e.Divergence.IsTold() {
		y = f.drawParagraph(y+2, storyStyle, "This is more than lag. "+e.Divergence.WhyNotLag)
	} else if e.Diverges() && e.Proof != nil {
		y = f.drawParagraph(y+2, storyStyle, e.Proof.Kind.Text())
	} else if cmp.Or(v.Paths[e.Path], v).Verdict == checker.ClassOrderedLag {
		y = f.drawParagraph(y+2, storyStyle, "This is only lag: one order of the changes explains all answers on this path.")
	}
	y = f.drawTable(y + 16)
	y = f.drawLegend(y+22, table.Explanation())
	return f.document(math.Round(f.rightEdge())+figureMargin, y+14, e.Text)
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

func (f *copiesFigure) rightEdge() float64 { return f.edges[len(f.edges)-1] }

func (f *copiesFigure) middleOf(moment int) float64 { return (f.edges[moment] + f.edges[moment+1]) / 2 }

// roomOf returns how wide a text in a column may be.
func (f *copiesFigure) roomOf(moment int) float64 {
	return f.edges[moment+1] - f.edges[moment] - 2*cellGap
}

// layOutColumns makes the columns reach at least to right.
func (f *copiesFigure) layOutColumns(narrowest, right float64) {
	var names, keys float64
	widths := slices.Repeat([]float64{narrowest}, len(f.Moments))
	for _, lane := range f.Lanes {
		names = max(names, nameStyle.estimatedWidth(f.nameLabels.Of(lane.Name)), smallStyle.estimatedWidth(f.partLabels.Of(lane.Part)))
		keys = max(keys, plainStyle.estimatedWidth(f.keyLabels.Of(lane.Key)))
		for n, cell := range lane.Cells {
			for word := range strings.FieldsSeq(cell.Text) {
				widths[n] = max(widths[n], min(valueStyle.estimatedWidth(word), widestText)+4*cellGap)
			}
		}
	}
	f.keysLeft = figureMargin + cellGap + names + 8
	f.edges = []float64{f.keysLeft + keys + 8}
	spare := right - f.edges[0]
	for _, width := range widths {
		spare -= width
	}
	for _, width := range widths {
		f.edges = append(f.edges, f.rightEdge()+width+max(spare, 0)/float64(len(widths)))
	}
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

// drawParagraph writes a text below y. Like the other methods that draw, it returns where that ends.
func (f *copiesFigure) drawParagraph(y float64, style textStyle, text string) float64 {
	for _, line := range style.wrap(text, f.rightEdge()) {
		y += style.size + 5
		f.drawText(figureMargin, y, style, line)
	}
	return y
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
		for i, line := range lines {
			f.drawText(f.middleOf(n), y-float64(len(lines)-i)*lineHeight, eventStyle, line)
		}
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
	if first.OfWrites {
		f.drawRect(figureMargin, top, f.rightEdge()-figureMargin, height, writesColor)
	}
	f.drawText(figureMargin+cellGap, top+18, nameStyle, f.nameLabels.Of(first.Name))
	f.drawText(figureMargin+cellGap, top+31, smallStyle, f.partLabels.Of(first.Part))
	f.drawStates(first.Cells, top, height)
	y := top
	for _, lane := range lanes {
		middle := y + f.heightOf(lane)/2
		f.drawText(f.keysLeft, middle+4, plainStyle, f.keyLabels.Of(lane.Key))
		f.drawLane(lane, middle)
		y += f.heightOf(lane)
	}
	f.drawRect(figureMargin, top+height, f.rightEdge()-figureMargin, 1, hairColor)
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
	style := remarkStyle
	if cell.Mark == divergence.Wrong {
		style.color = divergenceColor
		style.bold = true
	}
	return style
}

func (f *copiesFigure) drawCell(cell divergence.Cell, tint string, moment int, middle float64) {
	value, remarks := f.linesOf(cell, moment)
	height := float64(len(value)+len(remarks))*lineHeight + 2*cellGap
	f.drawBox(f.edges[moment]+cellGap, middle-height/2, f.roomOf(moment), height, tint, markColors[cell.Mark], markWidths[cell.Mark])
	ofValue := valueStyle
	if cell.Mark == "" {
		ofValue.color = softColor
	}
	y := middle - height/2 + 2
	for _, line := range value {
		y += lineHeight
		f.drawText(f.middleOf(moment), y, ofValue, line)
	}
	for _, line := range remarks {
		y += lineHeight
		f.drawText(f.middleOf(moment), y, remarkStyleOf(cell), line)
	}
}

func (f *copiesFigure) drawLegend(y float64, explanation string) float64 {
	x := float64(figureMargin)
	for _, mark := range []divergence.Mark{divergence.Wrong, divergence.Behind, divergence.Evidence} {
		if cells.HasMark(f.Copies, mark) {
			f.drawBox(x+1, y-10, 20, 12, paperColor, markColors[mark], markWidths[mark])
			f.drawText(x+28, y, smallStyle, cells.Meanings[mark])
			x += smallStyle.estimatedWidth(cells.Meanings[mark]) + 24
		}
	}
	return f.drawParagraph(y+2, smallStyle, explanation+" Each tint stands for one value. Time is not to scale.")
}
