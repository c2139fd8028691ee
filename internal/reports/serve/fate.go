package serve

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// fate is what happened to a promise. If nothing was promised, nothing was kept
// either, whatever the verdict.
type fate string

const (
	unpromised fate = "none"
	kept       fate = "kept"
	broken     fate = "broken"
	undecided  fate = "undecided"
	// keptWithFinding is only the colour of a pass with a divergence or a stale leader.
	keptWithFinding fate = "finding"
)

// fateOf returns what happened to all promises of a run.
func fateOf(v *verdicts.Verdict) fate {
	promised := slices.ContainsFunc(reports.Paths(&v.HistoryResult), func(p reports.PathVerdict) bool { return p.Verdict.Promise != verdicts.None })
	return newFate(promised, v.Answer())
}

func newFate(promised bool, a verdicts.Answer) fate {
	switch {
	case a == verdicts.Violated: // perhaps only according to the system's own log
		return broken
	case !promised:
		return unpromised
	case a == verdicts.Holds:
		return kept
	}
	return undecided
}
