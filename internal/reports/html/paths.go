package html

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reports"
)

// pathsOf returns the verdicts of all paths, the most relevant first: broken
// promises, then undecided ones, then divergent, then by stale reads.
func pathsOf(in Input) []reports.PathAnswer {
	out := in.judged().Paths()
	holds := map[checker.Answer]int{checker.Violated: 0, checker.Undecided: 1, checker.Holds: 2}
	class := map[checker.Class]int{checker.ClassDivergent: 0, checker.ClassUndecided: 1, checker.ClassOrderedLag: 2, checker.ClassLinearizable: 3}
	slices.SortStableFunc(out, func(a, b reports.PathAnswer) int {
		return cmp.Or(
			cmp.Compare(holds[a.Answer], holds[b.Answer]),
			cmp.Compare(class[a.Verdict.Verdict], class[b.Verdict.Verdict]),
			cmp.Compare(b.Verdict.StalenessMS.Max, a.Verdict.StalenessMS.Max),
		)
	})
	return out
}

// pathOrder returns the names of the paths in that order, as in the history.
func pathOrder(in Input) []string {
	out := []string{}
	for _, p := range pathsOf(in) {
		if p.Name != checker.Together {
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
