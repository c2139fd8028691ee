package html

import (
	"encoding/base64"
	"html/template"
	"io"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/reports/internal/cells"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// WriteSVG writes the picture that the page begins with, as a file of its own. If there is none, the picture says so.
func WriteSVG(w io.Writer, in Input) error {
	line, err := newTimeline(in)
	if err != nil {
		return err
	}
	c := newClock(checker.WithInferredTerms(in.History, in.Options))
	figures := drawFigures(in, line, c)
	if len(figures) == 0 { // the finding has no picture, as in an undecided result
		figures = drawIncidentFigures(in, in.judged().Incident(), line, c)
	}
	if len(figures) > 0 {
		_, err = io.WriteString(w, forDesk(string(figures[0].SVG)))
		return err
	}
	text := "No node is known to have served a stale or contradictory read."
	if in.Verdict.Class == verdicts.ClassDivergent {
		text = "This divergence has no picture. The other reports have its proof."
	}
	empty := svg{width: figureWidth}
	empty.drawText(figureMargin, 28, titleStyle, text)
	_, err = io.WriteString(w, empty.document(44, text))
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
	return template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString([]byte(forDesk(string(f.SVG)))))
}

// drawStory draws the cells that prove the story of an episode, and the full table too if that has more.
func drawStory(e *verdicts.Episode, v *verdicts.Verdict) figure {
	proving := cells.Proving(e)
	f := figure{SVG: template.HTML(drawCopies(proving, e, v))} // it escapes its texts
	if proving.Omitted > 0 {
		f.Full = &figure{SVG: template.HTML(drawCopies(cells.Table{Copies: e.Copies}, e, v))}
		f.FullCells = cells.Count(e.Copies)
	}
	return f
}

// maxSmallHistory is the number of operations up to which single operations show more than the picture of an incident.
const maxSmallHistory = 60

// openingProof returns the anomaly with whose operations the page begins, or nil if it begins with the incident.
func openingProof(in Input, o *reports.Opening) *verdicts.Anomaly {
	if o.Proof == nil || o.Incident == nil {
		return o.Proof
	}
	model, _ := checker.ParseModel(in.Verdict.Model)
	hasNodeLanes := model.Subject() == verdicts.OfObjects && o.Incident.Node != ""
	isSmall := len(in.History.Operations) <= maxSmallHistory
	switch {
	case in.judged().Final().Answer != verdicts.Violated:
		return nil
	case o.Incident.Copies == nil && (isSmall || !hasNodeLanes):
		return o.Proof
	case isSmall && (o.Proof.DeadEnd != nil || model.Subject() != verdicts.OfObjects):
		return o.Proof
	}
	return nil
}

// drawFigures returns the pictures of a page. The first picture shows the finding, and is on the first screen.
func drawFigures(in Input, line *checker.Timeline, c *clock) (all []figure) {
	o := in.judged().Opening()
	if proof := openingProof(in, &o); proof != nil {
		title := o.FirstLine()
		if o.Incident != nil {
			title += " " + o.Incident.Text
		}
		if lanes := drawProof(title, in.Verdict, proof, line, c); lanes != "" {
			all = append(all, figure{SVG: template.HTML(lanes)}) // it escapes its texts
		}
	}
	if len(all) == 0 && o.Incident == nil && in.Verdict.Election == nil {
		return nil
	}
	return append(all, drawIncidentFigures(in, o.Incident, line, c)...)
}

// drawIncidentFigures draws an incident, which may be nil, and first what its headline is about. A deposed leader that
// diverged gets two pictures: one of its failover, and one of the copies.
func drawIncidentFigures(in Input, incident *verdicts.Incident, line *checker.Timeline, c *clock) (all []figure) {
	j := in.judged()
	add := func(svg string) { all = append(all, figure{SVG: template.HTML(svg)}) } // it escapes its texts
	if election := in.Verdict.Election; election != nil {
		add(drawElection(election, incident, line, c))
		return all
	}
	broken := finding.Choose(in.Verdict, j.Ruling).Requirement
	failsByLeader := broken != nil && (broken.About == verdicts.AboutStaleLeader || broken.About == verdicts.AboutOverlap)
	hasFailover := incident != nil && incident.Successor != nil
	beginsWithReads := (incident != nil && incident.Copies == nil) || (hasFailover && (failsByLeader || !incident.Divergence.IsTold()))
	if beginsWithReads {
		add(drawIncident(incident, line, c))
	}
	for _, e := range j.WithCopies() {
		all = append(all, drawStory(&e, in.Verdict))
	}
	if !beginsWithReads && hasFailover {
		add(drawIncident(incident, line, c))
	}
	return all
}
