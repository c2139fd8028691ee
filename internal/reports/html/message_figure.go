package html

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// messagesFigure draws messages as arrows between the lanes of nodes, on the axis of the incident's picture. The
// incident may be nil.
type messagesFigure struct {
	incidentFigure
	// showsEnd is set if the time shown is the end of the run.
	showsEnd bool
	// lanes has the height of each node's line.
	lanes map[string]float64
	// arrows has the places that arrows have taken.
	arrows map[arrowPlace]bool
}

// An arrowPlace has room for one arrow. The first arrow of a series is drawn even if its place is
// taken.
type arrowPlace struct {
	from, to string
	look     messageLook
	column   int
}

// The measures of the picture, in pixels.
const (
	messageLanesApart = 140
	// stubLength is how far a message gets that is held or dropped.
	stubLength       = 22
	arrowColumnWidth = 24
	maxArrows        = 1200
)

// messageLook tells fates apart by line and end, and by colour too.
type messageLook struct{ class, name, color, dashes string }

var (
	deliveredLook   = messageLook{"delivered", "delivered", leaderColor, "none"}
	heldLook        = messageLook{"held", "held", lagTextColor, "5 3"}
	droppedLook     = messageLook{"dropped", "dropped", divergenceColor, "1.5 2.5"}
	undeliveredLook = messageLook{"undelivered", "never delivered", softColor, "none"}
)

func lookOf(m *messagelog.Message) messageLook {
	switch {
	case m.HeldBy != "":
		return heldLook
	case m.Fate == messagelog.Dropped:
		return droppedLook
	case m.Fate == messagelog.Undelivered:
		return undeliveredLook
	}
	return deliveredLook
}

func (f *messagesFigure) draw(p *svg, series []messageSeries, title string) string {
	f.svg = p
	moments, top := f.labelMoments(4)
	firstLane := top + 20
	var nodes []string
	for _, s := range series {
		nodes = append(nodes, s[0].From, s[0].To)
	}
	slices.Sort(nodes)
	if f.incident != nil {
		firstLane = top + f.captionHeight() + 16
		f.collectReads()
		nodes = slices.Concat(f.nodes, nodes) // in the order of the incident's picture
	}
	f.lanes = map[string]float64{}
	f.arrows = map[arrowPlace]bool{}
	f.nodes = nil
	bottom := firstLane
	for _, node := range nodes {
		if node != "" && !slices.Contains(f.nodes, node) {
			f.lanes[node] = firstLane + float64(len(f.nodes))*messageLanesApart
			f.nodes = append(f.nodes, node)
			bottom = f.lanes[node] + 20
		}
	}
	f.drawAxis(top, bottom)
	for _, node := range f.nodes {
		f.drawNodeLine(node)
	}
	for i, s := range series {
		f.inSeries(i+1, func() { f.drawSeries(s, maxArrows/len(series)) })
	}
	for _, delivered := range []bool{false, true} { // the others have short arrows, and need the nearest places
		for i, s := range series {
			if (lookOf(s[0]) == deliveredLook) == delivered {
				f.inSeries(i+1, func() { f.drawCaption(s, i+1) })
			}
		}
	}
	f.drawMoments(moments, bottom)
	y := f.drawLegend(bottom+24, f.legend())
	y = f.drawParagraph(figureMargin, y+3, smallStyle, "Faint arrows are some of the similar messages that followed.")
	return f.document(y+14, title)
}

// inSeries groups what is drawn, so that the script can relate it to a row of the list.
func (f *messagesFigure) inSeries(number int, draw func()) {
	fmt.Fprintf(f, `<g data-series="%d">`, number)
	draw()
	f.WriteString("</g>\n")
}

// drawNodeLine draws the line of a node with its faults. For the node of the incident, it also draws
// the wrong reads above the line.
func (f *messagesFigure) drawNodeLine(node string) {
	y := f.lanes[node]
	f.drawFaults(node, y-16, 32)
	if f.incident != nil && node == f.incident.Node {
		f.drawWrongSpan(y-14, y)
		f.drawReads(slices.DeleteFunc(f.reads[node], func(i int32) bool { return f.markOf(i) < staleMark }), y-8)
	}
	f.drawRect(f.left(), y-0.75, f.right()-f.left(), 1.5, inkColor)
	f.drawText(figureMargin, y+4, nameStyle, f.nodeLabel(node))
}

// drawSeries draws the first message of a series boldly. It draws each later message faintly, if
// there is room for it.
func (f *messagesFigure) drawSeries(s messageSeries, maxDrawn int) {
	span := f.x(inMicroseconds(s.last().Sent)) - f.x(inMicroseconds(s[0].Sent))
	free := 0.0
	for i, m := range s {
		x := f.x(inMicroseconds(m.Sent))
		place := arrowPlace{m.From, m.To, lookOf(m), int(x / arrowColumnWidth)}
		if i == 0 || (x >= free && !f.arrows[place]) {
			f.arrows[place] = true
			f.drawMessage(m, i == 0)
			free = x + span/float64(maxDrawn)
		}
	}
}

type figurePoint struct{ x, y float64 }

func (f *messagesFigure) drawMessage(m *messagelog.Message, isFirst bool) {
	look := lookOf(m)
	from := figurePoint{f.x(inMicroseconds(m.Sent)), f.lanes[m.From]}
	to := figurePoint{f.x(inMicroseconds(m.Ended)), f.lanes[m.To]}
	// Stubs towards farther lanes are longer, so that they do not hide the others.
	stop := figurePoint{from.x, from.y + math.Copysign(stubLength-8, to.y-from.y) + 8*(to.y-from.y)/messageLanesApart}
	weight := `stroke-width="1.7"`
	if !isFirst && look == deliveredLook {
		weight = `opacity=".25"`
	} else if !isFirst {
		weight = `opacity=".75"`
	}
	fmt.Fprintf(f, `<g class="%s" stroke="%s" fill="none" %s><title>%s</title>`, look.class, look.color, weight, inert.XML(describeMessage(m)))
	defer f.WriteString("</g>\n")
	ends := m.Fate != messagelog.Undelivered && f.isInView(inMicroseconds(m.Ended))
	if look == deliveredLook && !ends { // it leaves the picture on its way
		to.y = from.y + (to.y-from.y)*(f.ViewTo-inMicroseconds(m.Sent))/inMicroseconds(m.Ended-m.Sent)
		f.drawPath(look, from, to)
		return
	}
	if look == deliveredLook {
		stop = to
	}
	f.drawPath(look, from, stop)
	f.drawEnd(look, from, stop)
	if look != heldLook || !isFirst {
		return
	}
	released := figurePoint{to.x, stop.y}
	switch {
	case !ends:
		f.drawPath(look, stop, figurePoint{f.right(), stop.y})
	case m.Fate == messagelog.Dropped:
		f.drawPath(look, stop, released)
		f.drawEnd(droppedLook, stop, released)
	default:
		f.drawPath(look, stop, released, to)
		f.drawEnd(deliveredLook, released, to)
	}
}

func (f *messagesFigure) drawPath(look messageLook, points ...figurePoint) {
	path := xslices.ConvertAll(points, func(p figurePoint) string { return fmt.Sprintf("%.1f %.1f", p.x, p.y) })
	fmt.Fprintf(f, `<path d="M%s" stroke-dasharray="%s"/>`, strings.Join(path, "L"), look.dashes)
}

// messageEnds are for a line that goes to the right: a head, a bar, a cross and a ring.
var messageEnds = map[messageLook]string{
	deliveredLook: "M-8 -3.5L0 0L-8 3.5", heldLook: "M0 -4.5v9m1 0v-9", droppedLook: "M-4 -4l8 8m0 -8l-8 8",
	undeliveredLook: "M0 0a3 3 0 0 0 6 0a3 3 0 0 0 -6 0",
}

func (f *messagesFigure) drawEnd(look messageLook, from, to figurePoint) {
	degrees := math.Atan2(to.y-from.y, to.x-from.x) * 180 / math.Pi
	fmt.Fprintf(f, `<path d="%s" transform="translate(%.1f %.1f) rotate(%.0f)"/>`, messageEnds[look], to.x, to.y, degrees)
}

// drawCaption names a series beside its first arrow, if there is room.
func (f *messagesFigure) drawCaption(s messageSeries, number int) {
	const widest = 170
	const fromLanes = stubLength + 18
	m := s[0]
	look := lookOf(m)
	style := textStyle{size: 11, color: look.color}
	text := fmt.Sprintf("%d. %s→%s %s", number, m.From, m.To, style.cutToWidth(withoutJSONMarks.Replace(inert.Text(m.Content())), widest))
	if len(s) > 1 {
		text += fmt.Sprint(" ×", len(s))
	}
	if look != deliveredLook {
		text += ", " + look.name
	}
	width := style.estimatedWidth(text)
	x := f.x(inMicroseconds(m.Sent))
	way := f.lanes[m.To] - f.lanes[m.From]
	sides := []float64{x + 8, x - 8 - width}
	if x < f.left()+width/2 { // the margin is empty
		slices.Reverse(sides)
	}
	for _, left := range append(sides, (f.width-width)/2) { // a phone has no room beside the arrow
		for step := float64(fromLanes); step < math.Abs(way); step++ {
			y := f.lanes[m.From] + math.Copysign(step, way)
			onLane := math.Abs(math.Remainder(step, messageLanesApart)) < fromLanes
			if onLane || !f.isFree(style.boxAt(left, y+4, text)) {
				continue
			}
			if left < x {
				style.anchor = "end"
				left += width
			}
			fmt.Fprintf(f, `<g class="caption" stroke="%s" stroke-width="5" stroke-linejoin="round" paint-order="stroke"><title>%s</title>`, paperColor, inert.XML(describeMessage(m)))
			f.drawText(left, y+4, style, text)
			f.WriteString("</g>")
			return
		}
	}
}

// withoutJSONMarks leaves more of a caption's room to its words.
var withoutJSONMarks = strings.NewReplacer(`{"`, "", `":"`, ":", `":`, ":", `","`, " ", `,"`, " ")

func (f *messagesFigure) legend() (entries []legendEntry) {
	for _, look := range []messageLook{deliveredLook, heldLook, droppedLook, undeliveredLook} {
		entries = append(entries, legendEntry{look.name, func(x, y float64) {
			from := figurePoint{x, y}
			to := figurePoint{x + 17, y}
			fmt.Fprintf(f, `<g stroke="%s" fill="none" stroke-width="1.7">`, look.color)
			f.drawPath(look, from, to)
			f.drawEnd(look, from, to)
			f.WriteString("</g>")
		}})
	}
	return append(entries, f.colorEntry(faultColor, "fault on the node"))
}
