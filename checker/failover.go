package checker

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// setFailovers sets v.Failovers, and the fields that say what the measurement assumes or could not
// see. timeline says which node acted as leader when. v.Episodes, the periods in which a node
// served wrong reads, must already be set. It does nothing if the history names no leaders.
func (v *draft) setFailovers(h *histories.History, d *catalog.Descriptor, timeline *leaders.Timeline, known leaders.KnownStaleness) {
	if !timeline.NamesLeaders() {
		return
	}
	known.IsPathMeasured = xslices.ConvertAll(h.Paths, func(path string) bool { return hasAllStaleReads(v.OfPath(path), d) })
	// wrongReads has the episodes of deposed leaders, by the position of their last read. It also has
	// the episodes whose node may or may not have been a deposed leader (e.Open is set). These get the
	// zero value, so that their stale reads are not counted against a deposed leader.
	wrongReads := map[int32]leaders.WrongReads{}
	for _, e := range slices.Concat(v.Episodes, v.omittedEpisodes) {
		if e.DeposedLeader {
			stalenessNanos := int64(*cmp.Or(e.StalenessMS, new(0.0)) * 1e6)
			wrongReads[int32(e.LastEvent)] = leaders.WrongReads{StaleAsLeader: e.StaleReads, Key: e.Key, StaleFor: stalenessNanos}
		} else if e.Open != nil {
			wrongReads[int32(e.LastEvent)] = leaders.WrongReads{}
		}
	}
	overlaps := timeline.Failovers.MeasureOverlaps(wrongReads, known)
	// On a path that is not fully measured, a deposed leader may have served a stale read that is in
	// no episode. FindUnmeasured looks for such a read, to prevent a false pass. Ruling one out may
	// need assumptions (clearingAssumptions), which the verdict must name.
	unmeasured, clearingAssumptions := timeline.OpenReads.FindUnmeasured(known)
	test, hasReads := timeline.Failovers.FindTest()
	v.Facts.ReadsOnlyUnchangedKeys = hasReads && test == nil
	v.MissingLeader = timeline.MissingLeader
	v.LateAnswer = overlaps.LateAnswer
	v.Failovers = overlaps.Failovers
	v.LeaderBasis = &verdicts.LeaderBasis{
		Cleared: v.BasisOfLeaders().Cleared | clearingAssumptions, Reached: overlaps.Reached, Excluded: overlaps.Excluded,
		Unmeasured: unmeasured, UnaskedMS: overlaps.UnaskedMS, UnknownNodes: timeline.HasUnknownNodes(),
	}
}

// hasAllStaleReads reports whether the verdict is sure to know every stale read.
func hasAllStaleReads(v *verdicts.PathResult, d *catalog.Descriptor) bool {
	kinds := slices.Collect(maps.Keys(v.AnomalyCounts))
	return findings.HasAllStaleReads(d, v.Levels[Linearizable], v.Levels[OrderedLag], v.Measured, kinds)
}

// WithInferredTerms returns the history as a check with the same options sees it. If h has
// roles on its answers, the result also has the events about leaders that these imply. Otherwise it is h.
func WithInferredTerms(h *histories.History, o Options) *histories.History {
	if !h.HasRoleAnswers() {
		return h
	}
	m, err := catalog.Choose(h, catalog.DescriptorOf(o.Model))
	if err != nil { // the check reports it
		return h
	}
	values := func() *written.Index { return prepare.State{}.IndexOf(h, m, &o) }
	return leaders.WithInferredTerms(h, m.RolesIn(h), values, m.ValuesAreLeaders)
}

func newTerm(t *histories.Term) verdicts.Term {
	out := verdicts.Term{Node: t.Node, EarliestMS: words.KnownMS(t.Began.Earliest), FromMS: words.KnownMS(t.Began.Latest)}
	if epoch, known := t.Epoch.Get(); known {
		out.Epoch = &epoch
	}
	if t.Resigned != nil {
		out.ResignedMS = words.KnownMS(t.Resigned.Latest)
	}
	return out
}

// clusterTerms returns the terms of the leaders of the whole cluster, without the leaders of single
// keys.
func clusterTerms(h *histories.History) (terms []verdicts.Term) {
	for _, t := range h.Terms() {
		if t.Key.IsNil() {
			terms = append(terms, newTerm(&t))
		}
	}
	return terms
}
