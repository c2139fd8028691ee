package html

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// diagram is a space-time drawing of a witness: a row for each operation, a bar from
// its invocation to its return, the arrows of the cycle that it proves, and the
// faults that were active. Times between relevant events range over six orders of
// magnitude, so the axis keeps their order and compresses the distances.
type diagram struct {
	Width, Height float64
	Top, Bottom   float64 // of the part between the axis and the head
	Rows          []diagramRow
	Arrows        []diagramArrow
	Ticks         []tick
	Bands         []diagramBand
	// Cycle is true if the arrows form a cycle.
	Cycle bool
}

type diagramRow struct {
	Y                  float64 // middle of the bar
	X, W               float64
	What, More, Who    string // More continues What if that needs two lines
	Open, Write, Stale bool
}

type diagramArrow struct {
	Path   string
	X, Y   float64
	Anchor string
	Why    string
}

type diagramBand struct {
	X, W float64
	Text string
}

const (
	diagramGutter = 232.0 // for the text of each row
	diagramWidth  = 900.0
	diagramRight  = 110.0 // for arrows that go back
	diagramHead   = 26.0
	rowHeight     = 52.0
	barHeight     = 14.0
)

// How many characters the texts of a diagram have room for.
const (
	diagramTextWidth        = 30
	diagramKeyAndValueWidth = 22 // the rest is for "read" and an arrow
	diagramNodeWidth        = 16
	diagramFaultWidth       = 40
)

func newDiagram(h *histories.History, line *checker.Timeline, c *clock, a *anomaly) *diagram {
	if len(a.operations) == 0 {
		return nil
	}
	scale := newGaps(h, c, a.operations)
	nodes := shorten.Among(h.Nodes, diagramNodeWidth)
	d := &diagram{Width: diagramWidth, Top: diagramHead}
	for n, i := range a.operations {
		op := &h.Operations[i]
		call, ret, over := c.span(op)
		x, end := scale.at(call), diagramWidth-12
		if over {
			end = scale.at(ret)
		}
		r := diagramRow{
			Y: diagramHead + rowHeight*(float64(n)+0.5), X: x, W: max(end-x, 4),
			Who: histories.DescribeClient(a.Rows[n].Client), Open: !over,
			Write: op.F != histories.Read, Stale: line.Seen[i].Missed != checker.NoPlace || line.Broken[i] != "",
		}
		if r.What = a.Rows[n].Label; op.F == histories.Txn {
			r.What, r.More = lines(r.What, diagramTextWidth)
		}
		if op.Node > 0 {
			r.Who += " through " + nodes.Of(h.Nodes[op.Node])
		}
		d.Rows = append(d.Rows, r)
	}
	d.shortenTexts()
	d.Bottom = diagramHead + rowHeight*float64(len(d.Rows))
	d.Height = d.Bottom + 30
	found := a.cycle
	if found == nil {
		found = arrows(h, line, a.operations)
	}
	d.Cycle = len(found) > 0 && closes(found)
	d.draw(found)
	d.label(c, scale)
	d.band(line, c, scale)
	return d
}

// closes reports whether arrows form a cycle: each operation has one arrow in and one
// out.
func closes(list []arrow) bool {
	ends := make(map[int]int)
	for _, a := range list {
		ends[a.from]++
		ends[a.to]--
	}
	for _, n := range ends {
		if n != 0 {
			return false
		}
	}
	return true
}

// draw positions the arrows. An arrow down to a later row is a straight line with its
// text in the gap above that row. An arrow up to an earlier row, which closes a
// cycle, runs along the right margin, each in its own channel.
func (d *diagram) draw(list []arrow) {
	right := 0.0
	for _, r := range d.Rows {
		right = max(right, r.X+r.W)
	}
	channel := right + 22
	for _, a := range list {
		if a.to > a.from {
			d.down(a)
			continue
		}
		d.up(a, min(channel, diagramWidth-8))
		channel += 24
	}
}

func (d *diagram) down(a arrow) {
	from, to := &d.Rows[a.from], &d.Rows[a.to]
	x1, y1, x2, y2 := from.X+from.W, from.Y, to.X-1, to.Y
	if x2 < x1+4 {
		// They overlap in time.
		x1, y1, x2, y2 = from.X+from.W/2, from.Y+barHeight/2+1, to.X+to.W/2, to.Y-barHeight/2-2
	}
	y := to.Y - rowHeight/2 + 4
	x := x1 + (x2-x1)*min(max((y-y1)/(y2-y1), 0), 1)
	d.Arrows = append(d.Arrows, diagramArrow{
		Path: fmt.Sprintf("M%.1f %.1fL%.1f %.1f", x1, y1, x2, y2),
		X:    x - 8, Y: y + 4, Anchor: "end", Why: a.why,
	})
}

func (d *diagram) up(a arrow, channel float64) {
	from, to := &d.Rows[a.from], &d.Rows[a.to]
	const bend = 9.0
	d.Arrows = append(d.Arrows, diagramArrow{
		Path: fmt.Sprintf("M%.1f %.1fH%.1fQ%.1f %.1f %.1f %.1fV%.1fQ%.1f %.1f %.1f %.1fH%.1f",
			from.X+from.W, from.Y, channel-bend, channel, from.Y, channel, from.Y-bend,
			to.Y+bend, channel, to.Y, channel-bend, to.Y, to.X+to.W+3),
		X: channel - bend - 2, Y: to.Y - 5, Anchor: "end", Why: a.why,
	})
}

// gaps is an axis that keeps the order of times and compresses the distances
// between them.
type gaps struct {
	times []float64
	xs    []float64
}

func newGaps(h *histories.History, c *clock, operations []int32) *gaps {
	g := &gaps{}
	for _, i := range operations {
		call, ret, over := c.span(&h.Operations[i])
		g.times = append(g.times, call)
		if over {
			g.times = append(g.times, ret)
		}
	}
	slices.Sort(g.times)
	g.times = slices.Compact(g.times)
	total := 0.0
	g.xs = make([]float64, len(g.times))
	for n := 1; n < len(g.times); n++ {
		total += 1 + math.Log10(1+(g.times[n]-g.times[n-1])/1000)
		g.xs[n] = total
	}
	width := diagramWidth - diagramGutter - diagramRight
	for n := range g.xs {
		g.xs[n] = diagramGutter + 14 + g.xs[n]/max(total, 1)*width
	}
	return g
}

// at returns the position of a time; between two events it is interpolated.
func (g *gaps) at(us float64) float64 {
	n, exact := slices.BinarySearch(g.times, us)
	last := len(g.times) - 1
	switch {
	case exact:
		return g.xs[n]
	case n == 0:
		return g.xs[0] - 10
	case n > last:
		return g.xs[last] + 10
	}
	part := (us - g.times[n-1]) / (g.times[n] - g.times[n-1])
	return g.xs[n-1] + part*(g.xs[n]-g.xs[n-1])
}

// label writes times below the axis, as many as fit.
func (d *diagram) label(c *clock, g *gaps) {
	room, last := math.Inf(-1), ""
	for n, us := range g.times {
		t := tick{At: g.xs[n]}
		if text := c.text(us); g.xs[n]-room > 62 && text != last {
			t.Text, room, last = text, g.xs[n], text
		}
		d.Ticks = append(d.Ticks, t)
	}
}

// band marks the faults that were active during that time.
func (d *diagram) band(line *checker.Timeline, c *clock, g *gaps) {
	first, last := g.times[0], g.times[len(g.times)-1]
	var names []string
	for i := range line.Faults {
		names = append(names, faultName(&line.Faults[i]))
	}
	labels := shorten.Among(names, diagramFaultWidth)
	for i := range line.Faults {
		f := &line.Faults[i]
		from, to := c.window(f)
		if to < first || from > last || to-from < 1 {
			continue
		}
		x := g.at(from)
		b := diagramBand{X: x, W: max(g.at(to)-x, 2), Text: labels.Of(faultName(f))}
		if n := len(d.Bands); n > 0 && b.X < d.Bands[n-1].X+150 {
			b.Text = "" // its text would overlap the previous one
		}
		d.Bands = append(d.Bands, b)
	}
}

func faultName(f *checker.FaultWindow) string {
	text := f.Name
	for _, t := range f.Targets {
		text += " " + t
	}
	return text
}

// lines splits the steps of a transaction if they are too long for one line.
func lines(steps string, most int) (first, rest string) {
	r := []rune(steps)
	at := strings.LastIndex(string(r[:min(len(r), most+1)]), ", ")
	if at < 0 {
		at = strings.Index(steps, ", ")
	}
	if len(r) <= most || at < 0 {
		return steps, ""
	}
	return steps[:at+1], steps[at+2:]
}

// shortenTexts makes the texts of the rows fit into the gutter.
func (d *diagram) shortenTexts() {
	var texts []string
	for _, r := range d.Rows {
		texts = append(texts, r.What, r.More)
	}
	labels := shorten.Among(texts, diagramTextWidth)
	for i := range d.Rows {
		r := &d.Rows[i]
		r.What = labels.Of(r.What)
		r.More = labels.Of(r.More)
	}
}
