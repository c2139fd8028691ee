package html

import (
	"encoding/base64"
	"html/template"
	"io"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports/internal/cells"
)

// WriteSVG writes the picture of the incident that the page begins with, as a file of its own. Without
// an incident, the picture says so, or shows the whole of an election.
func WriteSVG(w io.Writer, in Input) error {
	if in.judged().Incident() == nil && in.Verdict.Election == nil {
		text := "No node is known to have served a stale or contradictory read."
		if in.Verdict.Verdict == checker.ClassDivergent {
			text = "This divergence has no picture. The other reports have its proof."
		}
		var empty svg
		empty.drawText(figureMargin, 28, titleStyle, text)
		_, err := io.WriteString(w, empty.document(figureWidth, 44, text))
		return err
	}
	line, err := newTimeline(in)
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, string(drawFigures(in, line, newClock(checker.WithInferredTerms(in.History, in.Options)))[0].SVG))
	return err
}

// figure is a picture at the top of the page.
type figure struct {
	SVG template.HTML
	// Full is the whole table of copies if SVG has only the cells that prove the story. FullCells counts its cells.
	Full      *figure
	FullCells int
}

// File returns the picture as a URL.
func (f figure) File() template.URL {
	return template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString([]byte(f.SVG)))
}

// drawStory draws the cells that prove the story of an episode, and the full table too if that has more.
func drawStory(e *checker.Episode, v *checker.Verdict) figure {
	proving := cells.Proving(e)
	f := figure{SVG: template.HTML(drawCopies(proving, e, v))} // it escapes its texts
	if proving.Omitted > 0 {
		f.Full = &figure{SVG: template.HTML(drawCopies(cells.Table{Copies: e.Copies}, e, v))}
		f.FullCells = cells.Count(e.Copies)
	}
	return f
}

// drawFigures draws what the opening tells, and first what its headline is about. A deposed leader that diverged gets
// two pictures: one of its failover, and one of the copies.
func drawFigures(in Input, line *checker.Timeline, c *clock) (all []figure) {
	j := in.judged()
	incident := j.Incident()
	add := func(svg string) { all = append(all, figure{SVG: template.HTML(svg)}) } // it escapes its texts
	if election := in.Verdict.Election; election != nil {
		add(drawElection(election, incident, line, c))
		return all
	}
	if incident == nil {
		return nil
	}
	deciding := j.Ruling.Deciding(in.Verdict)
	failsByLeader := deciding != nil && (deciding.About == checker.AboutStaleLeader || deciding.About == checker.AboutOverlap)
	isAboutFailover := incident.Successor != nil && (failsByLeader || !incident.Divergence.IsTold())
	beginsWithReads := incident.Copies == nil || isAboutFailover
	if beginsWithReads {
		add(drawIncident(incident, line, c))
	}
	for _, e := range j.WithCopies() {
		all = append(all, drawStory(&e, in.Verdict))
	}
	if !beginsWithReads && incident.Successor != nil {
		add(drawIncident(incident, line, c))
	}
	return all
}
