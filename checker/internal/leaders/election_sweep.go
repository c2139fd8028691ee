package leaders

import (
	"cmp"
	"container/list"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// This file finds the times in which two or more instances of an election acted as leader. It is a
// sweep-line algorithm: it goes through the starts and ends of all spans in order, and keeps the set
// of active tenures. An instance is a process of the application, and a tenure is a time in which one
// instance takes itself for the leader. Pauses may split a tenure into several active spans.

// maxRivals is the number of other tenures with which a tenure is paired when it becomes active.
// Without a limit, a history in which no leader ever resigns would take quadratic time. The same
// limit applies to the names of the instances that are listed for an overlap.
const maxRivals = 8

// overlapPeriod is an unbroken time in which two or more instances acted as leader. The instances may
// change during the period.
type overlapPeriod struct {
	span
	// pairs are the tenures that overlapped in the period. lacksPairs is set if maxRivals left some
	// pairs out.
	pairs      []tenurePair
	lacksPairs bool
	// names has the first maxRivals instances, and atOnce is how many acted as leader at the worst
	// moment.
	names  []string
	atOnce int
}

// tenurePair is two tenures of different instances, in the order in which they were seen to begin.
type tenurePair struct{ old, next *instanceTenure }

func pairOf(a, b *instanceTenure) tenurePair {
	if a.rank > b.rank { // rank numbers the tenures in the order in which they were seen to begin
		return tenurePair{b, a}
	}
	return tenurePair{a, b}
}

// sweeper is the state of findOverlaps.
type sweeper struct {
	// active has the spans in the order in which they began, and elements finds a tenure's span in
	// that list.
	active   list.List
	elements map[*instanceTenure]*list.Element
	// counts has the number of active tenures of each active instance. An instance may have two
	// if the end of one tenure and the start of the next are uncertain.
	counts  map[*instance]int
	periods []*overlapPeriod
}

// findOverlaps returns the periods in which two or more instances were active. The receiver has the
// active spans of all tenures, sorted by their starts.
//
// For example, if a is active from 1 s to 5 s, and b from 3 s to 8 s, the period is from 3 s to 5
// s.
//
// An overlap may also have no measurable length. Suppose that a wakes from a pause and does a single
// job, at some unknown moment between 6.0 s and 6.1 s. If b is active for all that time, both acted
// as leader at that moment. The parameter acts lists such single events, each as the span within
// which it happened. For each act, and each other instance that was active throughout the act's span,
// briefOverlaps gets a period of length 0.
func (all activityIndex) findOverlaps(acts activityIndex) (periods, briefOverlaps []*overlapPeriod) {
	s := sweeper{elements: map[*instanceTenure]*list.Element{}, counts: map[*instance]int{}}
	starts, ends := all, slices.Clone(all)
	slices.SortFunc(ends, func(a, b activeSpan) int { return cmp.Compare(a.to, b.to) })
	nextMoment := func() int64 {
		if len(starts) > 0 {
			return min(starts[0].from, ends[0].to)
		}
		return ends[0].to
	}
	for len(ends) > 0 {
		now := nextMoment()
		// The active spans have not changed since the previous moment, so compare them with the acts
		// that have begun since then. Next, apply the ends and starts of this moment. Ends come
		// first, so that spans which only touch do not overlap.
		for ; len(acts) > 0 && acts[0].from <= now; acts = acts[1:] {
			briefOverlaps = append(briefOverlaps, s.briefOverlapsOf(&acts[0])...)
		}
		for ; len(ends) > 0 && ends[0].to == now; ends = ends[1:] {
			s.removeSpan(ends[0].tenure)
		}
		var newPairs []tenurePair
		for ; len(starts) > 0 && starts[0].from == now; starts = starts[1:] {
			newPairs = append(newPairs, s.addSpan(&starts[0])...)
		}
		if len(s.counts) > 1 {
			s.extendPeriod(span{now, nextMoment()}, newPairs)
		}
	}
	return s.periods, briefOverlaps
}

// rivalsOf returns up to maxRivals active spans of other instances, the newest first.
func (s *sweeper) rivalsOf(t *instanceTenure) (rivals []*activeSpan) {
	for e := s.active.Back(); e != nil && len(rivals) < maxRivals; e = e.Prev() {
		if other := e.Value.(*activeSpan); other.tenure.instance != t.instance {
			rivals = append(rivals, other)
		}
	}
	return rivals
}

// briefOverlapsOf returns a period of length 0 for each active rival that stays active beyond the end
// of an act.
func (s *sweeper) briefOverlapsOf(act *activeSpan) (briefOverlaps []*overlapPeriod) {
	for _, rival := range s.rivalsOf(act.tenure) {
		if rival.to > act.to {
			briefOverlaps = append(briefOverlaps, &overlapPeriod{span: span{act.from, act.from}, pairs: []tenurePair{pairOf(act.tenure, rival.tenure)}, atOnce: 2})
		}
	}
	return briefOverlaps
}

// addSpan makes a span active, and returns the pairs that its tenure forms with the other active
// tenures.
func (s *sweeper) addSpan(a *activeSpan) []tenurePair {
	newPairs := xslices.ConvertAll(s.rivalsOf(a.tenure), func(rival *activeSpan) tenurePair { return pairOf(rival.tenure, a.tenure) })
	s.elements[a.tenure] = s.active.PushBack(a)
	s.counts[a.tenure.instance]++
	return newPairs
}

func (s *sweeper) removeSpan(t *instanceTenure) {
	s.active.Remove(s.elements[t])
	delete(s.elements, t)
	s.counts[t.instance]--
	if s.counts[t.instance] == 0 {
		delete(s.counts, t.instance)
	}
}

// extendPeriod adds a span throughout which the same two or more instances were active. It begins a
// new period unless the span continues the last one.
func (s *sweeper) extendPeriod(part span, newPairs []tenurePair) {
	if len(s.periods) == 0 || s.periods[len(s.periods)-1].to < part.from {
		s.periods = append(s.periods, &overlapPeriod{span: part})
	}
	period := s.periods[len(s.periods)-1]
	period.to = part.to
	period.pairs = append(period.pairs, newPairs...)
	period.lacksPairs = period.lacksPairs || s.active.Len() > maxRivals+1
	period.atOnce = max(period.atOnce, len(s.counts))
	for _, p := range newPairs {
		period.names = appendNewNames(period.names, p.old.name, p.next.name)
	}
}

// appendNewNames appends the names that a list lacks, until the list has maxRivals names.
func appendNewNames(list []string, names ...string) []string {
	for _, name := range names {
		if len(list) < maxRivals && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}
