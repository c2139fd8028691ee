package reports

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/divergence"
)

// This file chooses among the stories of a verdict. It words none of them.

// WithCopies returns the episodes whose copies the reports show: the incident, and the worst divergence if that is
// another episode.
func (j *Judged) WithCopies() (shown []checker.Episode) {
	all := j.Episodes()
	worst := worstDivergence(all)
	for i, e := range all {
		if e.Copies != nil && (i == 0 || i == worst) {
			shown = append(shown, e)
		}
	}
	return shown
}

// worstDivergence returns the index of the first of some ranked episodes that tells of a lost write, or else of the
// first that diverges, or -1.
func worstDivergence(ranked []checker.Episode) int {
	if i := slices.IndexFunc(ranked, tellsLoss); i >= 0 {
		return i
	}
	return slices.IndexFunc(ranked, func(e checker.Episode) bool { return e.Diverges() })
}

func tellsLoss(e checker.Episode) bool {
	return e.Copies != nil && e.Divergence != nil && e.Divergence.Kind == divergence.Lost
}

// worstDivergenceStory returns nil if there is no divergence, or if the worst one has no story.
func (j *Judged) worstDivergenceStory() *divergence.Story {
	all := j.Episodes()
	if i := worstDivergence(all); i >= 0 && all[i].Divergence.IsTold() {
		return all[i].Divergence
	}
	return nil
}

// storyClause returns the short form of the worst divergence. It counts the lost writes if there are any, and is empty
// if there is neither a story nor a count.
func (j *Judged) storyClause() string {
	v := j.Verdict
	story := j.worstDivergenceStory()
	switch lost := v.LostText(); {
	case story == nil:
		return lost
	case lost == "", j.onlyCachesLack():
		return story.Summary
	case story.Kind != divergence.Lost:
		return lost
	case story.LostChange == "":
		return lost + ", since " + story.Summary
	case v.Lost.Writes == 1 && !v.LostAtLeast:
		return lost + ", namely " + story.LostChange
	default:
		return lost + ", such as " + story.LostChange
	}
}

// onlyCachesLack reports whether what counts as lost is a change of leader that the brokers never got. The store may
// still have such a change, so reports tell the story instead of the count.
func (j *Judged) onlyCachesLack() bool {
	story := j.worstDivergenceStory()
	return story != nil && story.Kind != divergence.Lost && j.Verdict.Model == checker.Leadership.String()
}

// toldProofClause returns the short form of the incident's story, if its proof is of the kind that the headline is about.
func (j *Judged) toldProofClause() string {
	incident := j.Incident()
	proofs := j.proofsOfHeadline()
	if incident == nil || !incident.Divergence.IsTold() || len(proofs) == 0 {
		return ""
	}
	kind := proofs[0].anomaly.Kind
	// An anomaly of isolation, such as a lost update, says more by its own name.
	isOfIsolation := subjectOf(j.Verdict) == checker.OfTransactions && !kind.Divergent()
	// A fork says only that there is no order, which every story shows too.
	if isOfIsolation || (kind != cmp.Or(incident.Proof, &checker.Anomaly{}).Kind && kind != checker.KindFork) {
		return ""
	}
	return incident.Divergence.Summary
}

// lossClause is like storyClause, but empty unless lost writes are counted.
func (j *Judged) lossClause() string {
	if j.Verdict.LostText() == "" {
		return ""
	}
	return j.storyClause()
}
