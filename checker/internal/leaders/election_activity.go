package leaders

import (
	"cmp"
	"slices"
	"sort"
)

// In the check of an application's leader election, an instance is a process of the application, and a
// tenure is a time in which one instance takes itself for the leader. The check often asks whether some
// other instance was active at a time. This file has the index that answers that.

// activityIndex has the spans in which the tenures of an election were active in some sense, such as
// surely leading, or working without the role. The spans are sorted by their beginnings. The index
// answers in logarithmic time whether any other instance than a given one was active at some time.
type activityIndex []activeSpan

// activeSpan is a span in which one tenure was active.
type activeSpan struct {
	span
	tenure *instanceTenure
	// furthest is the span that ends last, among this span and all before it. runnerUp is the same
	// among the spans whose instance differs from furthest's, or nil. So whichever instance a query
	// leaves out, one of the two is the span that ends last among the rest.
	furthest, runnerUp *activeSpan
}

// newActivityIndex indexes the spans that spansOf returns for each tenure.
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

// hasOtherThroughout reports whether an instance other than t.instance has a span that begins before
// s.from, and ends after s.to.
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

// hasOtherDuring reports whether an instance other than t.instance was active at any moment of a span.
func (all activityIndex) hasOtherDuring(t *instanceTenure, s span) bool {
	// The ends are swapped on purpose: a span intersects s if it begins before s.to, and ends after
	// s.from.
	return all.hasOtherThroughout(t, span{s.to, s.from})
}

// hasOtherWithin reports whether a whole span of an instance other than t.instance lies inside a span.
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
