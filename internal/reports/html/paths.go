package html

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// pathsOf returns the verdicts of all paths, the most relevant first: broken
// promises, then undecided ones, then divergent, then by stale reads.
func pathsOf(in Input) []reports.PathAnswer {
	out := in.judged().Paths()
	holds := map[verdicts.Answer]int{verdicts.Violated: 0, verdicts.Undecided: 1, verdicts.Holds: 2}
	class := map[verdicts.Class]int{verdicts.ClassDivergent: 0, verdicts.ClassUndecided: 1, verdicts.ClassOrderedLag: 2, verdicts.ClassLinearizable: 3}
	slices.SortStableFunc(out, func(a, b reports.PathAnswer) int {
		return cmp.Or(
			cmp.Compare(holds[a.Answer], holds[b.Answer]),
			cmp.Compare(class[a.Verdict.Class], class[b.Verdict.Class]),
			cmp.Compare(b.Verdict.StalenessMS.Max, a.Verdict.StalenessMS.Max),
		)
	})
	return out
}

// pathOrder returns the names of the paths in that order, as in the history.
func pathOrder(in Input) []string {
	out := []string{}
	for _, p := range pathsOf(in) {
		if p.Name != verdicts.Together {
			out = append(out, historyPath(p.Name))
		}
	}
	return out
}

// historyPath returns the history's name for a path of a verdict. If the history has
// no name for it, the verdict calls it unnamed.
func historyPath(name string) string {
	if name == "unnamed" {
		return ""
	}
	return name
}
