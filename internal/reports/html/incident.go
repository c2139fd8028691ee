package html

import (
	"cmp"
	"image"
	"math"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The measures of the picture, in pixels.
const (
	leaderHeight = 22
	laneHeight   = 44
	maxLanes     = 5
)

var (
	titleStyle = textStyle{size: 17, color: inkColor, bold: true}
	nameStyle  = textStyle{size: 13, color: inkColor, bold: true}
	plainStyle = textStyle{size: 12, color: inkColor}
	deadStyle  = textStyle{size: 12, color: paperColor, bold: true, anchor: "middle"}
	labelStyle = textStyle{size: 12.5, color: inkColor, bold: true}
	smallStyle = textStyle{size: 11, color: softColor}
)

// incidentFigure draws an incident: who led its key, and what each node answered on its path.
type incidentFigure struct {
	*svg
	*clock
	incident *verdicts.Incident
	line     *checker.Timeline
	episodeMark
	// reads has the reads in view by node. They are of the incident's path, and of its key if it has one.
	reads map[string][]int32
	nodes []string
	// spans are the faults of line with their traits, in the same order.
	spans []histories.FaultSpan
}

func drawIncident(incident *verdicts.Incident, line *checker.Timeline, c *clock) string {
	title := incident.Summary()
	if incident.DeposedLeader || incident.Node == "" { // otherwise it begins with a name
		title = english.Capitalized(title)
	}
	if incident.Path != "" {
		title += " on path " + incident.Path
	}
	return atBothWidths(func(p *svg) string {
		f := &incidentFigure{svg: p, clock: c, incident: incident, line: line, episodeMark: c.episodeMark(incident.Episode), spans: c.h.FaultSpans()}
		return f.draw(title)
	})
}

func (f *incidentFigure) draw(title string) string {
	f.collectReads()
	moments, top := f.labelMoments(f.drawParagraph(figureMargin, 8, titleStyle, title) + 10)
	terms := f.termsInView()
	y := top
	if len(terms) > 0 {
		y += leaderHeight + 10
	}
	bottom := y + f.captionHeight() + float64(len(f.nodes))*laneHeight
	f.drawAxis(top, bottom)
	f.drawTerms(terms, top)
	for _, node := range f.nodes {
		y = f.drawLane(node, y)
	}
	f.drawMoments(moments, bottom)
	return f.document(f.drawLegend(bottom+24, f.legend())+14, f.incident.Text)
}

// left returns where time begins. The names of the lanes stand before that.
func (f *incidentFigure) left() float64 { return min(150, f.width/4+4) }

// x returns where a time is, within the picture.
func (f *incidentFigure) x(us float64) float64 {
	share := (us - f.ViewFrom) / (f.ViewTo - f.ViewFrom)
	return f.left() + min(max(share, 0), 1)*(f.right()-f.left())
}

func (f *incidentFigure) keyName() string {
	if f.Key < 0 || f.h.Keys[f.Key].IsNil() {
		return ""
	}
	return cmp.Or(f.incident.KeyName, f.h.KeyLabel(f.h.Keys[f.Key]))
}

// keyLabel returns the name of the incident's key, which is shortened to fit beside the lanes, after a prefix.
// A phone has no room for the prefix.
func (f *incidentFigure) keyLabel(prefix string, style textStyle) string {
	if f.isForPhone() {
		prefix = ""
	}
	names := []string{f.keyName()}
	if f.incident.KeyName == "" {
		for _, key := range f.h.Keys {
			names = append(names, f.h.KeyLabel(key))
		}
	}
	return prefix + style.labelsFor(names, f.left()-figureMargin-style.estimatedWidth(prefix)).Of(f.keyName())
}

// nodeLabel returns the name of a node's lane.
func (f *incidentFigure) nodeLabel(node string) string {
	return nameStyle.labelsFor(slices.Concat(f.nodes, f.h.Nodes), f.left()-figureMargin).Of(node)
}

// collectReads sets the reads, and the nodes that get a lane: first the nodes of the incident, and
// then other nodes that answered.
func (f *incidentFigure) collectReads() {
	f.reads = map[string][]int32{}
	var answered []string
	for i := range f.h.Operations {
		op := &f.h.Operations[i]
		at := f.endOf(op)
		otherPath := f.Path >= 0 && int(op.Path) != f.Path
		otherKey := f.incident.Key != "" && int(op.Key) != f.Key
		if op.F != histories.Read || otherPath || otherKey || at < f.ViewFrom || at > f.ViewTo {
			continue
		}
		node := f.h.Nodes[op.Node]
		f.reads[node] = append(f.reads[node], int32(i))
		if op.Outcome == histories.Happened && len(answered) < 2*maxLanes && !slices.Contains(answered, node) {
			answered = append(answered, node)
		}
	}
	f.nodes = []string{f.incident.Node}
	slices.Sort(answered)
	if next := f.incident.Successor; next != nil {
		answered = slices.Insert(answered, 0, next.Node)
	}
	for _, node := range answered {
		if len(f.nodes) < maxLanes && !slices.Contains(f.nodes, node) {
			f.nodes = append(f.nodes, node)
		}
	}
}

// endOf returns when an operation returned, or else when it was called.
func (c *clock) endOf(op *histories.Operation) float64 {
	call, ret, over := c.span(op)
	if over {
		return ret
	}
	return call
}

func (f *incidentFigure) drawAxis(top, bottom float64) {
	unit := f.unit()
	step := steps((f.ViewTo-f.ViewFrom)/unit, min(10, int(f.width/70)))[1]
	style := textStyle{size: 11, color: softColor, anchor: "middle"}
	for n := math.Ceil(f.ViewFrom / unit / step); n*step*unit <= f.ViewTo; n++ {
		x := f.x(n * step * unit)
		f.drawRect(x, top, 1, bottom-top+4, hairColor)
		label := number(n*step) + " s"
		if !f.timed {
			label = f.unitName + " " + number(n*step)
		}
		f.drawTextIfFree(x, bottom+17, style, label)
	}
}

// termsInView returns the terms of the key's leaders, or else the terms of the cluster's leaders.
func (f *incidentFigure) termsInView() []termBand {
	all := f.termBands()
	led := -1
	if slices.ContainsFunc(all, func(t termBand) bool { return t.Key == f.Key }) {
		led = f.Key
	}
	terms := slices.DeleteFunc(all, func(t termBand) bool { return t.Key != led || t.To < f.ViewFrom || t.From > f.ViewTo })
	// The incident dates the takeover by all evidence, and not only by when it was noticed.
	next := f.incident.Successor
	for i := 1; i < len(terms) && next != nil && next.FromMS != nil; i++ {
		if at := *next.FromMS * 1000; terms[i].node == next.Node && terms[i-1].From < at && at < terms[i].From {
			terms[i].From = at
			terms[i-1].To = min(terms[i-1].To, at)
		}
	}
	return terms
}

func (f *incidentFigure) drawTerms(terms []termBand, y float64) {
	if len(terms) == 0 {
		return
	}
	label := "leader"
	if terms[0].Key >= 0 && !f.isForPhone() {
		label = f.keyLabel("leader of ", nameStyle)
	}
	f.drawText(figureMargin, y+15, nameStyle, label)
	for _, t := range terms {
		left := f.x(t.From)
		width := f.x(t.To) - left - 1
		color := leaderTintColor
		if t.node == f.incident.Node {
			color = lagTintColor
		}
		f.drawRect(left, y, width, leaderHeight, color)
		f.drawDeaths(t.node, t.node+" is dead", t.From, t.To, y, leaderHeight)
		f.labelBox(left+2, left+width, y+15, nameStyle, t.node)
	}
}

// drawLane draws the faults of a node, its reads and the values that it returned. It returns where the
// next lane begins.
func (f *incidentFigure) drawLane(node string, y float64) (next float64) {
	top := y
	if node == f.incident.Node {
		y += f.captionHeight()
	}
	bottom := y + laneHeight - 6
	f.drawFaults(node, top, bottom-top)
	if node == f.incident.Node {
		f.drawWrongSpan(y, bottom)
	}
	f.drawText(figureMargin, y+13, nameStyle, f.nodeLabel(cmp.Or(node, "all nodes")))
	if f.keyName() != "" && len(f.reads[node]) > 0 {
		f.drawText(figureMargin, y+31, smallStyle, f.keyLabel("its value of ", smallStyle))
	}
	f.drawDeaths(node, "dead", f.ViewFrom, f.ViewTo, y+19, 16)
	f.drawValues(f.reads[node], y+19)
	f.drawReads(f.reads[node], y+9)
	return y + laneHeight
}

func (f *incidentFigure) drawFaults(node string, top, height float64) {
	for _, fault := range f.line.Faults {
		if slices.Contains(fault.Targets, node) {
			from, to := f.window(&fault)
			f.drawBand(from, to, top, height, faultColor)
		}
	}
}

// drawBand draws a box over the part of some time that is in view.
func (f *incidentFigure) drawBand(from, to, y, height float64, color string) {
	if to >= f.ViewFrom && from <= f.ViewTo {
		f.drawRect(f.x(from), y, max(f.x(to)-f.x(from), 2), height, color)
	}
}

// drawDeaths covers the part of a time in which a node had been killed, and was not yet being restarted.
func (f *incidentFigure) drawDeaths(node, label string, since, until, top, height float64) {
	for i, fault := range f.spans {
		if fault.Failed || !fault.Traits.Any(histories.Kills|histories.CutsPower) || !slices.Contains(fault.Targets, node) {
			continue
		}
		from, to := f.window(&f.line.Faults[i])
		left := f.x(max(from, since))
		width := f.x(min(to-float64(fault.Healing)/1000, until)) - left
		if width > 0 {
			f.drawRect(left, top, width, height, deadColor)
			f.taken = append(f.taken, image.Rect(int(left), int(top), int(left+width), int(top+height)))
		}
		if width > deadStyle.estimatedWidth(label) {
			f.drawText(left+width/2, top+height/2+4, deadStyle, label)
		}
	}
}

// drawWrongSpan marks the time from the incident's first wrong read to its last, and writes the caption above top.
func (f *incidentFigure) drawWrongSpan(top, bottom float64) {
	left := f.x(f.From) - 5
	right := f.x(f.To) + 5
	f.drawRect(left, top-3, right-left, bottom-top+3, lagTintColor)
	f.drawRect(left, top-3, right-left, 2, lagColor)
	lines, color := f.caption()
	f.drawLines(left, top-f.captionHeight(), labelStyle.in(color), lines)
}

// caption says what was wrong with the reads of the incident's node.
func (f *incidentFigure) caption() (lines []string, color string) {
	e := f.incident
	color = lagTextColor
	text := english.Count(e.StaleReads, "stale read")
	switch {
	case e.Kind == verdicts.EpisodeRolledBack:
		text = "shows writes that are then lost"
	case e.ContradictoryReads > 0:
		text = english.Count(e.ContradictoryReads, "contradictory read")
		color = divergenceColor
	}
	if from, to := f.briefTime(f.From), f.briefTime(f.To); from == to {
		text += " at " + from
	} else {
		text += ", " + from + " to " + to
	}
	if e.DeposedLeader {
		lines = []string{"deposed, but still answers"}
	}
	return append(lines, labelStyle.wrap(text, f.right()-figureMargin)...), color
}

// captionHeight returns the room above the lane of the incident's node.
func (f *incidentFigure) captionHeight() float64 {
	lines, _ := f.caption()
	return float64(len(lines))*labelStyle.lineHeight() + 8
}

// briefTime formats a time as the text of an episode does.
func (c *clock) briefTime(us float64) string {
	if !c.timed {
		return c.text(us)
	}
	return timetext.Time(timetext.FromMS(us / 1000))
}

func (f *incidentFigure) markOf(i int32) readMark {
	switch {
	case f.h.Operations[i].Outcome != histories.Happened:
		return failedMark
	case f.line.Broken[i] != "":
		return contradictoryMark
	case f.line.Seen[i].Missed != checker.NoPlace:
		return staleMark
	}
	return freshMark
}

// drawReads draws the wrong reads on top of the others. If several marks of one kind would overlap,
// it draws only the first.
func (f *incidentFigure) drawReads(reads []int32, y float64) {
	const apart = 7
	for mark := range readMarks {
		taken := map[int]bool{}
		for _, i := range reads {
			x := f.x(f.endOf(&f.h.Operations[i]))
			if column := int(x / apart); f.markOf(i) == mark && !taken[column] {
				taken[column] = true
				f.drawMark(mark, x, y)
			}
		}
	}
}

// drawValues draws a box for each stretch in which a node returned one value of the key. The part in
// which that was stale is amber.
func (f *incidentFigure) drawValues(reads []int32, y float64) {
	const height = 16
	ops := f.h.Operations
	reads = slices.DeleteFunc(slices.Clone(reads), func(i int32) bool { return int(ops[i].Key) != f.Key || ops[i].Outcome != histories.Happened })
	slices.SortStableFunc(reads, func(a, b int32) int { return cmp.Compare(ops[a].Completed, ops[b].Completed) })
	drawn := 0.0
	shade := 0
	for len(reads) > 0 {
		n := 1
		for n < len(reads) && ops[reads[n]].Result == ops[reads[0]].Result {
			n++
		}
		run := reads[:n]
		reads = reads[n:]
		left := f.x(f.endOf(&ops[run[0]]))
		right := max(f.x(f.endOf(&ops[run[n-1]])), left+2)
		if len(reads) > 0 && f.x(f.endOf(&ops[reads[0]])) < right+laneHeight { // it was read again soon
			right = max(right, f.x(f.endOf(&ops[reads[0]])))
		}
		stale := slices.IndexFunc(run, func(i int32) bool { return f.markOf(i) >= staleMark })
		if right < drawn+1 && stale < 0 {
			continue
		}
		drawn = right
		shade = 1 - shade
		f.drawRect(left, y, right-left, height, calmColors[shade])
		value := f.h.Label(shownResult(f.h, &ops[run[0]]))
		if stale >= 0 {
			since := min(f.x(f.endOf(&ops[run[stale]])), right-2)
			f.drawRect(since, y, right-since, height, lagColor)
			f.labelBox(since, right, y+12, plainStyle, value)
			right = since
		}
		f.labelBox(left, right, y+12, plainStyle, value)
	}
}

// labelBox writes a text into its box, if there is room.
func (f *incidentFigure) labelBox(left, right, y float64, style textStyle, text string) {
	if style.estimatedWidth(text)+4 <= right-left {
		f.drawTextIfFree(left+3, y, style, text)
	}
}

// moment is a dashed line, which begins at its label.
type moment struct {
	x, top float64
	color  string
}

// labelMoments says below y when the fault began, and when the successor took over.
func (f *incidentFigure) labelMoments(y float64) (moments []moment, bottom float64) {
	if f.incident == nil {
		return nil, y
	}
	label := func(at float64, color, text string) {
		y = f.drawParagraph(f.x(at)+5, y, labelStyle.in(color), text)
		moments = append(moments, moment{f.x(at), y - 11, color})
	}
	if cause := f.incident.Fault; cause != nil && cause.FromMS != nil {
		at := *cause.FromMS * 1000
		text := cause.Label()
		for _, w := range f.line.Faults {
			if w.Name == cause.Name && w.Effect != "" && len(w.Targets) == 1 && slices.Equal(w.Targets, cause.Targets) {
				text = w.Targets[0] + " " + w.Effect
			}
		}
		label(at, inkColor, text+" at "+f.briefTime(at))
	}
	if next := f.incident.Successor; next != nil && next.FromMS != nil {
		at := *next.FromMS * 1000
		when := " at "
		if next.EarliestMS != nil && f.briefTime(*next.EarliestMS*1000) != f.briefTime(at) && *next.FromMS-*next.EarliestMS > 250 {
			when = " by "
		}
		label(at, leaderColor, strings.TrimSpace(next.Node+" took over "+cmp.Or(f.incident.KeyName, f.incident.Key))+when+f.briefTime(at))
	}
	return moments, y + 8
}

func (f *incidentFigure) drawMoments(moments []moment, bottom float64) {
	for _, m := range moments {
		f.dashedLine(m.x, m.top, bottom, m.color)
	}
}

func (f *incidentFigure) legend() (entries []legendEntry) {
	var used [readMarks]bool
	for _, node := range f.nodes {
		for _, i := range f.reads[node] {
			used[f.markOf(i)] = true
		}
	}
	for mark, name := range [readMarks]string{"fresh read", "read without an answer", "stale read", "contradictory read"} {
		if used[mark] {
			entries = append(entries, f.markEntry(readMark(mark), name))
		}
	}
	if len(f.line.Faults) > 0 {
		entries = append(entries, f.colorEntry(faultColor, "fault on the node"))
	}
	return entries
}
