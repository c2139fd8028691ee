package leaders

import (
	"cmp"
	"slices"
	"sort"
)

// activityIndex has the times in which tenures did something, such as surely leading, in the order of their beginnings.
type activityIndex []activeSpan

type activeSpan struct {
	span
	tenure *instanceTenure
	// furthest is the span that ends last, among this one and those before it. runnerUp is the same among the spans
	// of the other instances, or nil. One of the two is the furthest of whichever instance is left out.
	furthest, runnerUp *activeSpan
}

func newActivityIndex(tenures []*instanceTenure, spansOf func(*instanceTenure) spans) activityIndex {
	all := make(activityIndex, 0, len(tenures))
	for _, t := range tenures {
		for _, s := range spansOf(t) {
			all = append(all, activeSpan{span: s, tenure: t})
		}
	}
	slices.SortFunc(all, func(a, b activeSpan) int { return cmp.Or(cmp.Compare(a.from, b.from), a.tenure.rank-b.tenure.rank) })
	var furthest, runnerUp *activeSpan
	for i := range all {
		s := &all[i]
		isOfAnother := furthest == nil || s.tenure.instance != furthest.tenure.instance
		switch {
		case furthest == nil || s.to > furthest.to:
			if isOfAnother {
				runnerUp = furthest
			}
			furthest = s
		case isOfAnother && (runnerUp == nil || s.to > runnerUp.to):
			runnerUp = s
		}
		s.furthest = furthest
		s.runnerUp = runnerUp
	}
	return all
}

func (all activityIndex) countBegunBefore(at int64) int {
	return sort.Search(len(all), func(i int) bool { return all[i].from >= at })
}

// hasOtherThroughout reports whether another instance than t's has a span that begins before s.from, and ends after s.to.
func (all activityIndex) hasOtherThroughout(t *instanceTenure, s span) bool {
	begun := all.countBegunBefore(s.from)
	if begun == 0 {
		return false
	}
	other := all[begun-1].furthest
	if other.tenure.instance == t.instance {
		other = all[begun-1].runnerUp
	}
	return other != nil && other.to > s.to
}

// hasOtherDuring reports whether another instance was active at any moment of a span.
func (all activityIndex) hasOtherDuring(t *instanceTenure, s span) bool {
	// The ends are swapped on purpose: a span meets s if it begins before s.to, and ends after s.from.
	return all.hasOtherThroughout(t, span{s.to, s.from})
}

// hasOtherWithin reports whether a whole span of another instance lies inside a span.
func (all activityIndex) hasOtherWithin(t *instanceTenure, s span) bool {
	for _, other := range all[all.countBegunBefore(s.from+1):] {
		if other.from >= s.to {
			break
		}
		if other.to < s.to && other.tenure.instance != t.instance {
			return true
		}
	}
	return false
}
