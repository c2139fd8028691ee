package html

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lanesFigure draws a proof, and each operation as a bar from its call to its return. The axis keeps only the order of
// these events. If there is room, each client has a lane, and each bar is as wide as its texts. Otherwise each operation
// has a row, with its texts at the left and a thin bar at the right.
type lanesFigure struct {
	*svg
	*clock
	bars []*bar // in the order of their calls
	// xs has the place of each position in the history at which a bar begins or ends.
	xs map[int32]float64
	// left is where time begins.
	left, barHeight float64
}

// The measures of the lanes, in pixels.
const (
	lanesTop         = 30
	clientLaneHeight = 64
	eventGap         = 14
)

var (
	barStyle  = textStyle{size: 13, color: inkColor}
	noteStyle = textStyle{size: 11.5, color: softColor}
)

// drawLanes draws the bars of a proof, and as many of the optional ones as fit, beginning with the first.
func drawLanes(p *svg, title string, required, optional []*bar, arrows []verdicts.Link, line *checker.Timeline, c *clock) string {
	f := &lanesFigure{svg: p, clock: c, left: 110, barHeight: 24}
	all := slices.Concat(required, optional)
	var y float64
	if f.layOut(required, (*bar).width) >= 1 {
		y = f.drawInLanes(all, len(required), line)
	} else {
		y = f.drawInRows(all[:min(len(all), max(len(required), maxLanes))], line)
	}
	for n, a := range arrows {
		f.drawArrow(required[a.From], required[a.To], arrowLetter(n))
		y = f.drawParagraph(figureMargin, y, barStyle, arrowLetter(n)+": "+a.Text)
	}
	for _, b := range f.bars {
		y = f.drawParagraph(figureMargin, y, barStyle.in(b.look.below), b.caption)
	}
	y = f.drawParagraph(figureMargin, y+2, smallStyle, f.legend(len(all)-len(f.bars)))
	return f.document(y+12, title)
}

// drawInLanes draws the first count bars, and the further ones that fit. It returns where they end.
func (f *lanesFigure) drawInLanes(bars []*bar, count int, line *checker.Timeline) float64 {
	lanes := max(len(f.assignLanes()), maxLanes)
	for count < len(bars) && f.layOut(bars[:count+1], (*bar).width) >= 1 && len(f.assignLanes()) <= lanes {
		count++
	}
	f.layOut(bars[:count], (*bar).width)
	clients := f.assignLanes()
	bottom := lanesTop + float64(len(clients))*clientLaneHeight
	f.drawFaultBands(line, bottom)
	names := nameStyle.labelsFor(clients, f.left-figureMargin)
	for n, client := range clients {
		f.drawText(figureMargin, lanesTop+float64(n)*clientLaneHeight+35, nameStyle, names.Of(client))
		f.drawRect(figureMargin, lanesTop+float64(n+1)*clientLaneHeight, f.right()-figureMargin, 1, hairColor)
	}
	for _, b := range f.bars {
		left := f.xs[b.op.Invoked]
		fmt.Fprintf(f, "<g class=\"%s\">\n", b.look.class)
		f.drawBar(b)
		f.drawText(left+6, b.y+16.5, barStyle.in(b.look.text), b.label)
		f.drawText(left, b.y-4, smallStyle, b.above)
		f.drawText(left, b.y+f.barHeight+14, b.belowStyle(), b.below)
		f.WriteString("</g>\n")
		f.drawTextIfFree(left, bottom+17, smallStyle, b.time)
	}
	return bottom + 22
}

// drawInRows returns where the rows end.
func (f *lanesFigure) drawInRows(bars []*bar, line *checker.Timeline) float64 {
	f.left = 0.74 * f.width
	f.barHeight = 8
	f.layOut(bars, func(*bar) float64 { return 0 })
	y := float64(lanesTop)
	for _, b := range f.bars {
		bottom := f.drawRowTexts(b, y)
		f.drawRect(figureMargin, bottom, f.right()-figureMargin, 1, hairColor)
		b.y = (y + bottom - f.barHeight) / 2
		y = bottom + 2
	}
	f.drawFaultBands(line, y)
	for _, b := range f.bars {
		f.drawBar(b)
	}
	return y + 4
}

// drawRowTexts writes who called an operation, what it did and what became of it: side by side, or on a phone one below the other.
func (f *lanesFigure) drawRowTexts(b *bar, top float64) (bottom float64) {
	x := float64(figureMargin)
	width := f.left - 2*figureMargin
	if !f.isForPhone() {
		width /= 3
	}
	for n, text := range []string{joinKnown(b.client, b.time, b.above), b.label, b.below} {
		style := []textStyle{smallStyle, barStyle.in(b.look.text), b.belowStyle()}[n]
		lines := style.wrap(text, width-8)
		height := float64(len(lines))*style.lineHeight() + 4
		if n == 1 {
			f.drawBox(x, top+2, width, height, b.look.fill, b.look.border, 1)
		}
		f.drawLines(x+5, top, style, lines)
		bottom = max(bottom, top+height+5)
		if f.isForPhone() {
			top += height
		} else {
			x += width
		}
	}
	return bottom
}

// layOut places the calls and returns of some bars. It spreads them over the picture, but at most to twice their
// distances, and returns that factor. Below 1, the bars are narrower than widthOf asks for.
func (f *lanesFigure) layOut(bars []*bar, widthOf func(*bar) float64) (factor float64) {
	f.bars = slices.SortedFunc(slices.Values(bars), func(a, b *bar) int { return cmp.Compare(a.op.Invoked, b.op.Invoked) })
	f.xs = map[int32]float64{}
	for _, b := range bars {
		f.xs[b.op.Invoked] = 0
		f.xs[b.op.Completed] = 0
	}
	x := 0.0
	for _, position := range slices.Sorted(maps.Keys(f.xs)) {
		x += eventGap
		for _, b := range bars {
			if b.op.Completed == position {
				x = max(x, f.xs[b.op.Invoked]+widthOf(b))
			}
		}
		f.xs[position] = x
	}
	factor = min(2, (f.right()-figureMargin-f.left)/x)
	for position, x := range f.xs {
		f.xs[position] = f.left + x*factor
	}
	return factor
}

// assignLanes returns the client of each lane. A client gets a further lane if its operations overlap, as after a timeout.
func (f *lanesFigure) assignLanes() (clients []string) {
	var last []*bar // of each lane
	for _, b := range slices.SortedStableFunc(slices.Values(f.bars), func(a, b *bar) int { return cmp.Compare(a.op.Process, b.op.Process) }) {
		lane := slices.IndexFunc(last, func(other *bar) bool { return other.client == b.client && other.op.Precedes(b.op) })
		if lane < 0 {
			lane = len(last)
			last = append(last, nil)
			clients = append(clients, b.client)
		}
		last[lane] = b
		b.y = lanesTop + float64(lane)*clientLaneHeight + 18
	}
	return clients
}

// x returns the place of any position in the history.
func (f *lanesFigure) x(position int32) float64 {
	before := f.left
	for at, x := range f.xs {
		if at < position {
			before = max(before, x)
		}
	}
	return before + 2
}

func (f *lanesFigure) drawFaultBands(line *checker.Timeline, bottom float64) {
	for _, fault := range line.Faults {
		left, right := f.x(fault.Start), f.x(fault.Stop)
		if left == right {
			continue
		}
		f.drawRect(left, lanesTop, right-left, bottom-lanesTop, faultColor)
		name := noteStyle.cutToWidth(fault.Name+" "+strings.Join(fault.Targets, " "), f.right()-figureMargin)
		f.drawTextIfFree(min(left, f.right()-noteStyle.estimatedWidth(name)), lanesTop-7, noteStyle, name)
	}
}

func (f *lanesFigure) drawBar(b *bar) {
	left := f.xs[b.op.Invoked]
	f.drawBox(left, b.y, f.xs[b.op.Completed]-left, f.barHeight, b.look.fill, b.look.border, 1)
}

// drawArrow bends to its own right, so that the two arrows of a short cycle do not meet.
func (f *lanesFigure) drawArrow(from, to *bar, letter string) {
	inset := f.barHeight / 2
	if from.y < to.y {
		inset *= 3
	}
	x1, y1 := max(f.xs[from.op.Invoked], f.xs[from.op.Completed]-inset), from.y
	x2, y2 := max(f.xs[to.op.Invoked], f.xs[to.op.Completed]-inset), to.y
	bendX, bendY := 0.0, -26.0
	switch {
	case from.y < to.y:
		y1 += f.barHeight
		bendY = 0
	case from.y > to.y:
		y2 += f.barHeight
		bendX, bendY = 26, 0
	case x2 < x1:
		y1, y2 = y1+f.barHeight, y2+f.barHeight
		bendY = 40
	}
	controlX, controlY := (x1+x2)/2+bendX, (y1+y2)/2+bendY
	angle := math.Atan2(y2-controlY, x2-controlX) * 180 / math.Pi
	fmt.Fprintf(f, `<path d="M%.1f %.1fQ%.1f %.1f %.1f %.1f" fill="none" stroke="%s" stroke-width="1.3"/>`+"\n", x1, y1, controlX, controlY, x2, y2, inkColor)
	fmt.Fprintf(f, `<path d="M0 0l-9 -4v8z" transform="translate(%.1f %.1f) rotate(%.0f)" fill="%s"/>`+"\n", x2, y2, angle, inkColor)
	style := textStyle{size: 11, color: inkColor, bold: true, anchor: "middle"}
	var x, y float64
	for _, t := range []float64{0.5, 0.35, 0.65, 0.2, 0.8} { // the first free place on the curve
		x = (1-t)*(1-t)*x1 + 2*t*(1-t)*controlX + t*t*x2
		y = (1-t)*(1-t)*y1 + 2*t*(1-t)*controlY + t*t*y2
		if f.isFree(style.boxAt(x, y+4, "("+letter+")")) {
			break
		}
	}
	fmt.Fprintf(f, `<circle cx="%.1f" cy="%.1f" r="8" fill="%s" stroke="%s"/>`+"\n", x, y, paperColor, inkColor)
	f.drawText(x, y+4, style, letter)
}

func arrowLetter(n int) string { return string(rune('a' + n%26)) }

// legend explains the axis and the numbers, and says whether operations are left out.
func (f *lanesFigure) legend(leftOut int) string {
	text := "Each bar runs from a call to its return, and time is not to scale."
	if slices.ContainsFunc(f.bars, func(b *bar) bool { return b.caption != "" }) {
		text += " The steps are the longest order that explains the results, each with the state after it."
	}
	if leftOut > 0 {
		text += " Operations that are further away are left out."
	}
	return text
}

// bar is an operation in a lane. above says where it was served and recorded, and below what became of it.
type bar struct {
	op                                *histories.Operation
	client, time, label, above, below string
	// caption is the finding about the bar. It stands below the lanes, where it has room.
	caption string
	look    barLook
	y       float64
}

type barLook struct{ class, fill, border, text, below string }

var (
	plainBar  = barLook{"plain", writesColor, softColor, inkColor, softColor}
	placedBar = barLook{"placed", leaderTintColor, leaderColor, inkColor, leaderColor}
	missedBar = barLook{"missed", lagTintColor, lagColor, inkColor, lagTextColor}
	lostBar   = barLook{"lost", lagTintColor, divergenceColor, inkColor, divergenceColor}
	wrongBar  = barLook{"wrong", divergenceColor, divergenceColor, paperColor, divergenceColor}
	// otherWrongBar is wrong too, or together with others.
	otherWrongBar = barLook{"other-wrong", paperColor, divergenceColor, inkColor, divergenceColor}
)

func (b *bar) belowStyle() textStyle {
	return textStyle{size: noteStyle.size, color: b.look.below, bold: b.look == wrongBar || b.look == lostBar}
}

func (b *bar) width() float64 {
	return max(barStyle.estimatedWidth(b.label)*0.9+12, smallStyle.estimatedWidth(b.above), b.belowStyle().estimatedWidth(b.below)*0.85)
}
