package diff

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A limit, or a condition of --fail-on, may be known from only one of the verdicts or from a policy. It is
// measured on all of them, so a baseline from before the limit was set can still show that it was kept.

// limitsOf returns the given limits and the limits that the verdicts were judged by, without
// duplicates.
func limitsOf(given []verdicts.Requirement, verdicts []*verdicts.Verdict) (all []verdicts.Requirement) {
	given = slices.Clone(given)
	for _, v := range verdicts {
		if v.Final != nil {
			given = append(given, v.Final.Requirements...)
		}
		if v.OutageLimit != nil {
			given = append(given, policy.OutageRequirement(v.OutageLimit.Limit))
		}
	}
	for _, r := range given {
		if r.Answer != "" && !slices.ContainsFunc(all, sameAs(r)) {
			all = append(all, r)
		}
	}
	return all
}

func sameAs(r verdicts.Requirement) func(verdicts.Requirement) bool {
	return func(other verdicts.Requirement) bool {
		return other.About == r.About && other.Path == r.Path && other.Limit == r.Limit && (r.About != verdicts.AboutLevel || other.Asked == r.Asked)
	}
}

// limitAnswer returns whether a verdict keeps a limit, or "" if that is no limit of it. A stored answer comes
// first, since the history was at hand then.
func limitAnswer(r verdicts.Requirement, v *verdicts.Verdict) verdicts.Answer {
	measured := policy.Measure(r, v)
	if measured == "" && r.Limit == 0 {
		return ""
	}
	return cmp.Or(storedAnswer(r, v), measured)
}

// storedAnswer returns what a requirement added to the final answer of a verdict, or "" if it was not required.
func storedAnswer(r verdicts.Requirement, v *verdicts.Verdict) verdicts.Answer {
	if v.Final == nil {
		return ""
	}
	return xslices.Find(v.Final.Requirements, sameAs(r)).Answer
}

// compareRequiredLevels compares each level that was required of both runs, and that the new one broke. It
// counts even if its path promises less.
func (d *verdictComparison) compareRequiredLevels(old, new *verdicts.Verdict) {
	for _, r := range d.Limits {
		isReported := slices.ContainsFunc(d.changes, func(c Change) bool { return c.Path == r.Path && c.What == r.Asked && c.Trend == Worse })
		before := storedAnswer(r, old)
		after := storedAnswer(r, new)
		if r.About == verdicts.AboutLevel && r.From != policy.Promise && before != "" && after == verdicts.Violated && !isReported {
			d.compareAnswers(r.Path, r.Asked+", as required", before, after, true)
		}
	}
}

// compareLimits compares whether the limits were kept. One that is kept now cannot have got worse.
func (d *verdictComparison) compareLimits(old, new *verdicts.Verdict) {
	for _, r := range d.Limits {
		before := limitAnswer(r, old)
		after := limitAnswer(r, new)
		switch {
		case after == "":
		case before == after, after == verdicts.Holds && before != verdicts.Violated:
			d.add(r.Path, r.Asked, answerWord(before), answerWord(after), Same)
		default:
			d.compareAnswers(r.Path, r.Asked, before, after, true)
		}
	}
}
