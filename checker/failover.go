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
func (v *Verdict) setFailovers(h *histories.History, d *catalog.Descriptor, timeline *leaders.Timeline, mayBeStale map[int32]bool) {
	if !timeline.NamesLeaders() {
		return
	}
	// measured says for each path whether all its stale reads are known.
	measured := xslices.ConvertAll(h.Paths, func(path string) bool { return v.verdictOfPath(path).hasAllStaleReads(d) })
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
	overlaps := timeline.Failovers.MeasureOverlaps(wrongReads)
	// On a path that is not fully measured, a deposed leader may have served a stale read that is in
	// no episode. FindUnmeasured looks for such a read, to prevent a false pass. Ruling one out may
	// need assumptions (clearingAssumptions), which the verdict must name.
	unmeasured, clearingAssumptions := timeline.OpenReads.FindUnmeasured(measured, mayBeStale)
	test, hasReads := timeline.Failovers.FindTest()
	v.Facts.ReadsOnlyUnchangedKeys = hasReads && test == nil
	v.MissingLeader = timeline.MissingLeader
	v.LateAnswer = overlaps.LateAnswer
	v.Failovers = overlaps.Failovers
	v.LeaderBasis = &LeaderBasis{
		Cleared: v.leaderBasis().Cleared | clearingAssumptions, Reached: overlaps.Reached, Excluded: overlaps.Excluded,
		Unmeasured: unmeasured, UnaskedMS: overlaps.UnaskedMS, UnknownNodes: timeline.HasUnknownNodes(),
	}
}

// hasAllStaleReads reports whether the verdict is sure to know every stale read.
func (v *Verdict) hasAllStaleReads(d *catalog.Descriptor) bool {
	kinds := convertNames[verdicts.Kind](slices.Collect(maps.Keys(v.AnomalyCounts)))
	return findings.HasAllStaleReads(d, v.Levels[Linearizable], v.Levels[OrderedLag], v.Measured, kinds)
}

// WorstFailover returns the failover with the longest overlap, or nil if none was measured.
func (v *Verdict) WorstFailover() (worst *Failover) {
	for i := range v.Failovers {
		if f := &v.Failovers[i]; f.OverlapMS != nil && (worst == nil || *f.OverlapMS > *worst.OverlapMS) {
			worst = f
		}
	}
	return worst
}

// NamesLeaders reports whether the history says who led the cluster, or any key.
func (v *Verdict) NamesLeaders() bool {
	return len(v.Leaders) > 0 || v.KeysHaveLeaders || (v.Tested != nil && v.Tested.LeaderChanges != nil)
}

// WhyUntested says why a history could not have shown a stale read at a deposed leader, for example
// because the leader never changed. A pass then says nothing about failovers. It returns "" if the
// history could have shown such a read.
func (v *Verdict) WhyUntested() string {
	if e := v.Election; e != nil && e.Changes > 0 {
		if e.Tests != nil && *e.Tests == 0 {
			return "no living leader was replaced"
		}
		return ""
	}
	// Take the changes of leader from v.Tested, which knows more about them, or else from
	// v.Failovers.
	changes := len(v.Failovers)
	wasOldLeaderRead := slices.ContainsFunc(v.Failovers, func(f Failover) bool { return f.Reads > 0 })
	onlyClusterLeaderChanged := false
	if t := v.Tested; t != nil {
		changes = len(t.LeaderChanges)
		wasOldLeaderRead = slices.ContainsFunc(t.LeaderChanges, func(c LeaderChange) bool { return c.Reads > 0 })
		onlyClusterLeaderChanged = t.LedKeys > 0 && !slices.ContainsFunc(t.LeaderChanges, func(c LeaderChange) bool { return c.Key != "" })
	}
	switch facts := v.KnownFacts(); {
	// A deposed leader was caught, so the history was clearly able to show one.
	case len(facts.DeposedLeaders) > 0:
		return ""
	case facts.LeaderWasSilenced:
		return "the run's own write kept the old leader from answering any read"
	case facts.ReadsOnlyUnchangedKeys:
		return "reads reached an old leader, but only for keys that no later leader had changed"
	case wasOldLeaderRead:
		return ""
	case v.MissingLeader != "":
		return v.MissingLeader
	case len(facts.OpenReads) > 0:
		return "the history does not show whether a read reached a deposed leader"
	case changes == 0:
		return "the leader never changed"
	case onlyClusterLeaderChanged:
		return "the cluster's leader changed, but that of no partition or key did"
	}
	return "no read reached an old leader after its successor's first write"
}

// WithInferredTerms returns the history as a check with the same options sees it. If h has
// roles on its answers, the result also has the events about leaders that these imply. Otherwise it is h.
func WithInferredTerms(h *histories.History, o Options) *histories.History {
	if !h.HasRoleAnswers() {
		return h
	}
	m, err := catalog.Choose(h, o.Model.d)
	if err != nil { // the check reports it
		return h
	}
	values := func() *written.Index { return prepare.State{}.IndexOf(h, m, o.forChecks()) }
	return leaders.WithInferredTerms(h, m.RolesIn(h), values, m.ValuesAreLeaders)
}

func newTerm(t *histories.Term) Term {
	out := Term{Node: t.Node, EarliestMS: words.KnownMS(t.Began.Earliest), FromMS: words.KnownMS(t.Began.Latest)}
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
func clusterTerms(h *histories.History) (terms []Term) {
	for _, t := range h.Terms() {
		if t.Key.IsNil() {
			terms = append(terms, newTerm(&t))
		}
	}
	return terms
}
