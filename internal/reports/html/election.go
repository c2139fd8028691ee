package html

import (
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// electionFigure draws when each instance of an election acted as leader.
type electionFigure struct {
	incidentFigure
	election *verdicts.Election
}

const (
	instanceHeight   = 34
	maxInstances     = 12
	maxSharedTenures = 200
)

// drawElection draws the time around an incident, or the whole run if that is nil.
func drawElection(e *verdicts.Election, incident *verdicts.Incident, line *checker.Timeline, c *clock) string {
	return atBothWidths(func(p *svg) string {
		f := &electionFigure{incidentFigure{svg: p, clock: c, incident: incident, line: line, episodeMark: episodeMark{ViewTo: c.end}}, e}
		return f.draw()
	})
}

func (f *electionFigure) draw() string {
	title := "Who led when"
	if f.election.OfLocks {
		title = "Who held a lock when"
	}
	story := title
	if incident := f.incident; incident != nil {
		f.episodeMark = f.clock.episodeMark(incident.Episode)
		f.nodes = []string{incident.Node, incident.Successor.Node}
		title = incident.Summary()
		story = incident.Text
		if crowd := incident.Takeover.Crowd; crowd != nil { // whose summary is too long for a title
			title = "Up to " + strconv.Itoa(crowd.AtOnce) + " instances " + incident.Takeover.Deed() + " at once"
		}
	}
	for _, node := range f.election.Instances {
		if len(f.nodes) < maxInstances && !slices.Contains(f.nodes, node) {
			f.nodes = append(f.nodes, node)
		}
	}
	moments, top := f.labelMoments(f.drawParagraph(figureMargin, 8, titleStyle, title) + 10)
	if f.incident != nil {
		top = f.drawParagraph(f.x(f.From)+5, top-4, labelStyle.in(lagTextColor), f.overlapName()) + 6
	}
	bottom := top + float64(len(f.nodes))*instanceHeight
	f.drawAxis(top, bottom)
	for i, node := range f.nodes {
		f.drawInstance(node, top+float64(i)*instanceHeight)
	}
	f.drawMoments(moments, bottom)
	return f.document(f.drawLegend(bottom+24, f.legend())+14, story)
}

func (f *electionFigure) drawInstance(node string, y float64) {
	const barHeight = 14
	barY := y + 7
	f.drawText(figureMargin, y+19, nameStyle, f.nodeLabel(node))
	f.drawFaults(node, y, instanceHeight-4)
	for _, t := range f.election.Tenures {
		if t.Node == node && f.showsKey(t.Key) {
			f.drawBand(t.FromMS*1000, t.ToMS*1000, barY, barHeight, leaderColor)
		}
	}
	if f.isCrowded() {
		f.drawSharedTenures(node, barY, barHeight)
	} else if f.incident != nil && slices.Contains(f.nodes[:2], node) {
		f.drawBand(f.From, f.To, barY, barHeight, lagColor)
	}
	drawn := 0.0
	for _, w := range f.h.Work() {
		at := f.noticedAt(w.At)
		if w.Node == node && at >= f.ViewFrom && at <= f.ViewTo && f.x(at) > drawn+5 {
			drawn = f.x(at)
			f.drawMark(freshMark, drawn, barY+barHeight+4)
		}
	}
}

func (f *electionFigure) isCrowded() bool {
	return f.incident != nil && f.incident.Takeover.Crowd != nil
}

// showsKey reports whether the figure is about a lock or a shard. That of an incident is about only one.
func (f *electionFigure) showsKey(key string) bool {
	return f.incident == nil || f.incident.Takeover.Key == key
}

func (f *electionFigure) overlapName() string {
	noun := "leaders"
	if f.election.OfLocks {
		noun = "holders"
	}
	if f.isCrowded() {
		return "two or more " + noun
	}
	return "two " + noun
}

// drawSharedTenures marks when a node had the role beside another. In an overlap of three, none need take part all along.
func (f *electionFigure) drawSharedTenures(node string, y, height float64) {
	tenures := slices.DeleteFunc(slices.Clone(f.election.Tenures), func(t verdicts.Tenure) bool {
		return t.ToMS*1000 < f.From || t.FromMS*1000 > f.To || !f.showsKey(t.Key)
	})
	tenures = tenures[:min(len(tenures), maxSharedTenures)]
	for _, own := range tenures {
		for _, other := range tenures {
			from, to := max(own.FromMS, other.FromMS), min(own.ToMS, other.ToMS)
			if own.Node == node && other.Node != node && from < to {
				f.drawBand(from*1000, to*1000, y, height, lagColor)
			}
		}
	}
}

func (f *electionFigure) legend() []legendEntry {
	role, work := "acts as leader", "work as leader"
	if f.election.OfLocks {
		role, work = "holds the lock", "work"
	}
	entries := []legendEntry{f.colorEntry(leaderColor, role)}
	if f.incident != nil {
		entries = append(entries, f.colorEntry(lagColor, f.overlapName()))
	}
	if len(f.line.Faults) > 0 {
		entries = append(entries, f.colorEntry(faultColor, "fault on the instance"))
	}
	if f.election.Work > 0 {
		entries = append(entries, f.markEntry(freshMark, work))
	}
	return entries
}
