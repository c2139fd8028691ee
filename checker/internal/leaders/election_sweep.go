package leaders

import (
	"cmp"
	"container/list"
	"slices"
)

// maxRivals is with how many others a tenure is compared when it begins to act. Without a limit, a history in which
// no leader ever resigns would take quadratic time.
const maxRivals = 8

// overlapPeriod is an unbroken time in which two or more instances acted as leader. The instances may change in the course of it.
type overlapPeriod struct {
	span
	// pairs are the tenures that met in it. lacksPairs is set if there were more than maxRivals allows.
	pairs      []tenurePair
	lacksPairs bool
	// names are those of its first instances, and atOnce is how many acted at the worst moment.
	names  []string
	atOnce int
}

// tenurePair is two tenures of different instances, in the order in which they were seen to begin.
type tenurePair struct{ old, next *instanceTenure }

func pairOf(a, b *instanceTenure) tenurePair {
	if a.rank > b.rank {
		return tenurePair{b, a}
	}
	return tenurePair{a, b}
}

// sweeper counts the instances that are active, from one moment to the next.
type sweeper struct {
	// active has the spans in the order in which they began, and places says where that of a tenure is.
	active   list.List
	elements map[*instanceTenure]*list.Element
	// counts has the number of active tenures of each active instance. Where times are uncertain, one may have two.
	counts  map[*instance]int
	periods []*overlapPeriod
}

// findOverlaps returns the times in which two or more instances were active. It also returns a contest without a length for
// each of some acts and each instance that was active all through it. A leader that wakes, works once and resigns has
// only such a moment.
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

// rivalsOf returns the newest active spans of other instances.
func (s *sweeper) rivalsOf(t *instanceTenure) (rivals []*activeSpan) {
	for e := s.active.Back(); e != nil && len(rivals) < maxRivals; e = e.Prev() {
		if other := e.Value.(*activeSpan); other.tenure.instance != t.instance {
			rivals = append(rivals, other)
		}
	}
	return rivals
}

func (s *sweeper) briefOverlapsOf(act *activeSpan) (briefOverlaps []*overlapPeriod) {
	for _, rival := range s.rivalsOf(act.tenure) {
		if rival.to > act.to {
			briefOverlaps = append(briefOverlaps, &overlapPeriod{span: span{act.from, act.from}, pairs: []tenurePair{pairOf(act.tenure, rival.tenure)}, atOnce: 2})
		}
	}
	return briefOverlaps
}

func (s *sweeper) addSpan(a *activeSpan) (newPairs []tenurePair) {
	for _, rival := range s.rivalsOf(a.tenure) {
		newPairs = append(newPairs, pairOf(rival.tenure, a.tenure))
	}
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

// extendPeriod adds a time in which the same tenures were active.
func (s *sweeper) extendPeriod(part span, newPairs []tenurePair) {
	if len(s.periods) == 0 || s.periods[len(s.periods)-1].to < part.from {
		s.periods = append(s.periods, &overlapPeriod{span: part})
	}
	c := s.periods[len(s.periods)-1]
	c.to = part.to
	c.pairs = append(c.pairs, newPairs...)
	c.lacksPairs = c.lacksPairs || s.active.Len() > maxRivals+1
	c.atOnce = max(c.atOnce, len(s.counts))
	for _, p := range newPairs {
		c.names = appendNewNames(c.names, p.old.name, p.next.name)
	}
}

// appendNewNames adds to a list the names that it lacks, until it has maxRivals.
func appendNewNames(list []string, names ...string) []string {
	for _, name := range names {
		if len(list) < maxRivals && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}
