package toys

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/divergence"
)

// correctStory revises the story of a broker that seems never to have caught up, if the trace shows that it did, and
// that a late push then set it back. The history cannot show that when no read came in between.
func correctStory(e *checker.Episode, causeOf func(proof *checker.Anomaly) string) {
	story := e.Divergence
	if !story.IsTold() || story.Kind != divergence.NeverCaughtUp || story.Blamed == "" || e.Proof == nil {
		return
	}
	if cause := CauseOf(&checker.Anomaly{Cause: causeOf(e.Proof)}); cause != CauseOutOfOrder && cause != CauseSuperseded {
		return
	}
	wrong := story.Facts[slices.IndexFunc(story.Facts, func(f divergence.Fact) bool { return f.Role == divergence.WrongRead })]
	key, _ := wrong.Key.Name()
	revised := *story
	revised.Summary = story.Blamed + " went back to an old epoch of " + key + ", and kept it"
	revised.Sentences = slices.Clone(story.Sentences)
	revised.Sentences[0] = story.Blamed + " went back between two reads, and stayed behind."
	e.Text = strings.Replace(e.Text, story.Sentences[0], revised.Sentences[0], 1)
	e.Divergence = &revised
	if e.Copies == nil {
		return
	}
	for _, lane := range e.Copies.Lanes {
		for i, cell := range lane.Cells {
			if cell.Index != nil && *cell.Index == wrong.Index {
				lane.Cells[i].Note = "stayed behind"
			}
		}
	}
}
