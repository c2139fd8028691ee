package diff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options say what is compared.
type Options struct {
	Tolerance Tolerance
	// LevelsOnly leaves out staleness. Levels and kinds of anomaly that chance decides become
	// Unpromised.
	LevelsOnly bool
	// Limits are compared in addition to the limits that the verdicts record, even with LevelsOnly.
	// Requirements that are not limits are ignored.
	Limits []verdicts.Requirement
}

// Against compares a new verdict with a baseline of at least one. Something is worse if it is worse than
// in every run of the baseline that knows it, and better if it is better than in each of them.
func Against(baseline []*verdicts.Verdict, new *verdicts.Verdict, o Options) *Diff {
	type subject struct {
		path, what string
		ofKind     bool // some kinds have the name of a level
	}
	o.Limits = limitsOf(o.Limits, append([]*verdicts.Verdict{new}, baseline...))
	var subjects []subject
	changes := map[subject][]Change{}
	for _, old := range baseline {
		for _, c := range compareVerdicts(old, new, o) {
			s := subject{c.Path, c.What, c.ofKind}
			if changes[s] == nil {
				subjects = append(subjects, s)
			}
			changes[s] = append(changes[s], c)
		}
	}
	d := &Diff{Runs: len(baseline), Changes: []Change{}}
	for _, s := range subjects {
		d.Changes = append(d.Changes, mergeChanges(changes[s], len(baseline)))
	}
	d.Changes = append(d.Changes, untestedChanges(baseline, new)...)
	d.Trend = d.worstTrend()
	return d
}

// mergeChanges sums up how one thing changed since each run of a baseline. A run has no change if it and
// the new one have nothing to say about the thing, such as an anomaly that neither has.
func mergeChanges(changes []Change, runs int) Change {
	c := changes[0]
	var trends []Trend
	for _, one := range changes {
		if one.Trend != Open && !slices.Contains(trends, one.Trend) {
			trends = append(trends, one.Trend)
		}
	}
	switch {
	case len(trends) == 0:
		c.Trend = Open
	case slices.Contains(trends, Same), len(changes) < runs && !slices.Contains(trends, Worse):
		c.Trend = Same
	case len(trends) == 1:
		c.Trend = trends[0]
	case slices.Contains(trends, Unpromised):
		c.Trend = Unpromised
	default: // between the best run and the worst
		c.Trend = Same
	}
	c.Old = describeOldValues(changes, runs)
	return c
}

// describeOldValues describes the old values of the changes: the range of numbers, or how often each word occurs.
func describeOldValues(changes []Change, runs int) string {
	changes = slices.SortedStableFunc(slices.Values(changes), func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.amount, b.amount), strings.Compare(a.Old, b.Old))
	})
	least := changes[0]
	most := changes[len(changes)-1]
	switch {
	case least.unit == occurrences && len(changes) < runs:
		return "0 to " + most.Old
	case least.Old == most.Old && len(changes) == runs:
		return least.Old
	case least.unit != noUnit && least.Old != most.Old:
		return least.Old + " to " + most.Old
	}
	counts := map[string]int{}
	var words []string
	for _, c := range changes {
		counts[c.Old]++
		words = append(words, c.Old)
	}
	words = slices.Compact(words)
	for i, word := range words {
		words[i] = fmt.Sprintf("%s in %d", word, counts[word])
	}
	return strings.Join(words, ", ")
}
