package verdicts

import "slices"

// HasDivergence reports whether all reads together, or those of some path, are divergent, or an episode shows more than lag.
func (v *HistoryResult) HasDivergence() bool {
	return slices.ContainsFunc(v.Parts(), func(p *PathResult) bool { return p.Class == ClassDivergent }) ||
		slices.ContainsFunc(v.episodesAndDivergences(), func(e Episode) bool { return e.Diverges() })
}
