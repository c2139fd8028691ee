package leaders

import (
	"cmp"
	"slices"
	"sort"
)

// span is the time between two moments, in nanoseconds. The check of elections computes with sets of
// spans.
type span struct{ from, to int64 }

// spans is a set of moments. Its spans are in order, none is empty, and no two touch each other.
type spans []span

// union returns the moments that any span of a list covers. It overwrites the list.
func union(list []span) spans {
	all := spans(list[:0])
	slices.SortFunc(list, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for _, s := range list {
		switch last := len(all) - 1; {
		case s.from >= s.to:
		case last >= 0 && s.from <= all[last].to:
			all[last].to = max(all[last].to, s.to)
		default:
			all = append(all, s)
		}
	}
	return all
}

// between returns the moments from one time to another. The result is empty unless the second time is
// later.
func between(from, to int64) spans {
	if from >= to {
		return nil
	}
	return spans{{from, to}}
}

// endingAfter returns the spans that end after a moment.
func (all spans) endingAfter(at int64) spans {
	return all[sort.Search(len(all), func(i int) bool { return all[i].to > at }):]
}

// without returns the moments that are not in any of the holes.
func (all spans) without(holes spans) (rest spans) {
	if len(holes) == 0 {
		return slices.Clip(all)
	}
	for _, s := range all {
		for _, hole := range holes.endingAfter(s.from) {
			if hole.from >= s.to {
				break
			}
			rest = append(rest, between(s.from, hole.from)...)
			s.from = hole.to
		}
		rest = append(rest, between(s.from, s.to)...)
	}
	return rest
}

// around returns the first span that begins before inner.from and ends after inner.to.
func (all spans) around(inner span) (_ span, found bool) {
	if later := all.endingAfter(inner.to); len(later) > 0 && later[0].from < inner.from {
		return later[0], true
	}
	return span{}, false
}

// length returns the total length of the spans.
func (all spans) length() (sum int64) {
	for _, s := range all {
		sum += s.to - s.from
	}
	return sum
}

// longest returns the length of the longest span, or 0.
func (all spans) longest() (length int64) {
	for _, s := range all {
		length = max(length, s.to-s.from)
	}
	return length
}

// longestWithin returns the length of the longest part of any span that lies within a window.
func (all spans) longestWithin(window span) (length int64) {
	for _, s := range all.endingAfter(window.from) {
		if s.from >= window.to {
			break
		}
		length = max(length, min(s.to, window.to)-max(s.from, window.from))
	}
	return length
}
