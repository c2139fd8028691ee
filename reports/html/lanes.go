package html

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// lanesFigure draws a proof with one lane for each client, and each operation as a bar from its call to its return.
// The axis keeps only the order of these events, and makes each bar as wide as its texts.
type lanesFigure struct {
	svg
	*clock
	bars []*bar // in the order of their calls
	// xs has the place of each position in the history at which a bar begins or ends.
	xs    map[int32]float64
	width float64
}

// The measures of the lanes, in pixels.
const (
	lanesLeft        = 110
	lanesTop         = 30
	clientLaneHeight = 64
	barHeight        = 24
	eventGap         = 14
)

var (
	barStyle  = textStyle{size: 13, color: inkColor}
	noteStyle = textStyle{size: 11.5, color: softColor}
)

// drawLanes draws the bars of a proof, and as many of the optional ones as fit, beginning with the first.
func drawLanes(title string, required, optional []*bar, arrows []checker.Link, line *checker.Timeline, c *clock) string {
	f := &lanesFigure{clock: c}
	f.layOut(required)
	room := max(f.width, figureWidth)
	lanes := max(len(f.assignLanes()), maxLanes)
	fitting := 0
	for ; fitting < len(optional); fitting++ {
		f.layOut(slices.Concat(required, optional[:fitting+1]))
		if f.width > room || len(f.assignLanes()) > lanes {
			break
		}
	}
	f.layOut(slices.Concat(required, optional[:fitting]))
	f.stretchTo(room)

	clients := f.assignLanes()
	bottom := lanesTop + float64(len(clients))*clientLaneHeight
	f.drawFaultBands(line, bottom)
	f.drawTimes(bottom)
	names := nameStyle.labelsFor(clients, lanesLeft-figureMargin)
	for n, client := range clients {
		f.drawText(figureMargin, lanesTop+float64(n)*clientLaneHeight+35, nameStyle, names.Of(client))
		f.drawRect(figureMargin, lanesTop+float64(n+1)*clientLaneHeight, f.width-2*figureMargin, 1, hairColor)
	}
	for n, a := range arrows {
		f.drawArrow(required[a.From], required[a.To], arrowLetter(n))
	}
	for _, b := range f.bars {
		f.drawBar(b)
	}
	y := bottom + 22
	drawCaption := func(style textStyle, text string) {
		for _, line := range style.wrap(text, f.width-2*figureMargin) {
			y += 18
			f.drawText(figureMargin, y, style, line)
		}
	}
	for n, a := range arrows {
		drawCaption(barStyle, arrowLetter(n)+": "+a.Text)
	}
	for _, b := range f.bars {
		drawCaption(textStyle{size: 13.5, color: b.look.below}, b.caption)
	}
	drawCaption(smallStyle, f.legend(len(optional)-fitting))
	return f.document(f.width, y+12, title)
}

// layOut places the calls and returns of some bars.
func (f *lanesFigure) layOut(bars []*bar) {
	f.bars = slices.SortedFunc(slices.Values(bars), func(a, b *bar) int { return cmp.Compare(a.op.Invoked, b.op.Invoked) })
	f.xs = map[int32]float64{}
	for _, b := range bars {
		f.xs[b.op.Invoked] = 0
		f.xs[b.op.Completed] = 0
	}
	x := float64(lanesLeft)
	for _, position := range slices.Sorted(maps.Keys(f.xs)) {
		x += eventGap
		for _, b := range bars {
			if b.op.Completed == position {
				x = max(x, f.xs[b.op.Invoked]+b.width())
			}
		}
		f.xs[position] = x
	}
	f.width = math.Ceil(x) + 2*figureMargin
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

// stretchTo spreads the events over a width, but at most to twice their distances.
func (f *lanesFigure) stretchTo(width float64) {
	factor := min(2, (width-2*figureMargin-lanesLeft)/(f.width-2*figureMargin-lanesLeft))
	for position, x := range f.xs {
		f.xs[position] = lanesLeft + (x-lanesLeft)*factor
	}
	f.width = width
}

// x returns the place of any position in the history.
func (f *lanesFigure) x(position int32) float64 {
	before := lanesLeft - eventGap/2.0
	for at, x := range f.xs {
		if at < position {
			before = max(before, x)
		}
	}
	return before + eventGap/2
}

func (f *lanesFigure) drawFaultBands(line *checker.Timeline, bottom float64) {
	free := 0.0
	for _, fault := range line.Faults {
		left, right := f.x(fault.Start), f.x(fault.Stop)
		if left == right {
			continue
		}
		f.drawRect(left, lanesTop, right-left, bottom-lanesTop, faultColor)
		if left > free {
			name := noteStyle.cutToWidth(faultName(&fault), f.width-left)
			f.drawText(left, lanesTop-7, noteStyle, name)
			free = left + noteStyle.estimatedWidth(name)
		}
	}
}

// drawTimes writes the times of the calls below the lanes, as many as fit.
func (f *lanesFigure) drawTimes(bottom float64) {
	free := 0.0
	for _, b := range f.bars {
		call, _, _ := f.span(b.op)
		x := f.xs[b.op.Invoked]
		if x > free && (b.hasCallTime || !f.timed) {
			text := f.clock.text(call)
			f.drawRect(x, bottom, 1, 5, softColor)
			f.drawText(x, bottom+17, smallStyle, text)
			free = x + smallStyle.estimatedWidth(text)
		}
	}
}

func (f *lanesFigure) drawBar(b *bar) {
	left := f.xs[b.op.Invoked]
	fmt.Fprintf(f, "<g class=\"%s\">\n", b.look.class)
	f.drawBox(left, b.y, f.xs[b.op.Completed]-left, barHeight, b.look.fill, b.look.border, 1)
	style := barStyle
	style.color = b.look.text
	f.drawText(left+6, b.y+16.5, style, b.label)
	f.drawText(left, b.y-4, smallStyle, b.above)
	f.drawText(left, b.y+barHeight+14, b.belowStyle(), b.below)
	f.WriteString("</g>\n")
}

// drawArrow bends to its own right, so that the two arrows of a short cycle do not meet.
func (f *lanesFigure) drawArrow(from, to *bar, letter string) {
	x1, y1 := f.xs[from.op.Completed]-12, from.y
	x2, y2 := f.xs[to.op.Completed]-12, to.y
	bendX, bendY := 0.0, -26.0
	switch {
	case from.y < to.y:
		y1 += barHeight
		x1, x2 = x1-22, x2-22
		bendY = 0
	case from.y > to.y:
		y2 += barHeight
		bendX, bendY = 26, 0
	case x2 < x1:
		y1, y2 = y1+barHeight, y2+barHeight
		bendY = 40
	}
	controlX, controlY := (x1+x2)/2+bendX, (y1+y2)/2+bendY
	angle := math.Atan2(y2-controlY, x2-controlX) * 180 / math.Pi
	fmt.Fprintf(f, `<path d="M%.1f %.1fQ%.1f %.1f %.1f %.1f" fill="none" stroke="%s" stroke-width="1.3"/>`+"\n", x1, y1, controlX, controlY, x2, y2, inkColor)
	fmt.Fprintf(f, `<path d="M0 0l-9 -4v8z" transform="translate(%.1f %.1f) rotate(%.0f)" fill="%s"/>`+"\n", x2, y2, angle, inkColor)
	x, y := (x1+x2)/4+controlX/2, (y1+y2)/4+controlY/2
	fmt.Fprintf(f, `<circle cx="%.1f" cy="%.1f" r="8" fill="%s" stroke="%s"/>`+"\n", x, y, paperColor, inkColor)
	f.drawText(x, y+4, textStyle{size: 11, color: inkColor, bold: true, anchor: "middle"}, letter)
}

func arrowLetter(n int) string { return string(rune('a' + n%26)) }

// legend explains the axis and the numbers, and says whether operations are left out.
func (f *lanesFigure) legend(leftOut int) string {
	text := "Each bar runs from a call to its return, and time is not to scale."
	if slices.ContainsFunc(f.bars, func(b *bar) bool { return b.caption != "" }) {
		text += " Below a bar stand its place in the longest valid order, and the state after it."
	}
	if leftOut > 0 {
		text += " Operations that are further away are left out."
	}
	return text
}

func faultName(f *checker.FaultWindow) string {
	return strings.Join(append([]string{f.Name}, f.Targets...), " ")
}

// bar is an operation in a lane. above says where it was served and recorded, and below what became of it.
type bar struct {
	op                          *histories.Operation
	client, label, above, below string
	// caption is the finding about the bar. It stands below the lanes, where it has room.
	caption     string
	look        barLook
	hasCallTime bool
	y           float64
}

type barLook struct{ class, fill, border, text, below string }

var (
	plainBar  = barLook{"plain", writesColor, softColor, inkColor, softColor}
	placedBar = barLook{"placed", leaderTintColor, leaderColor, inkColor, leaderColor}
	missedBar = barLook{"missed", lagTintColor, lagColor, inkColor, lagTextColor}
	wrongBar  = barLook{"wrong", divergenceColor, divergenceColor, paperColor, divergenceColor}
	// otherWrongBar is wrong too, or together with others.
	otherWrongBar = barLook{"other-wrong", paperColor, divergenceColor, inkColor, divergenceColor}
)

func (b *bar) belowStyle() textStyle {
	return textStyle{size: noteStyle.size, color: b.look.below, bold: b.look == wrongBar}
}

func (b *bar) width() float64 {
	return max(barStyle.estimatedWidth(b.label)*0.9+12, smallStyle.estimatedWidth(b.above), b.belowStyle().estimatedWidth(b.below)*0.85)
}
