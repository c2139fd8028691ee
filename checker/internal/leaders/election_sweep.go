package leaders

import (
	"cmp"
	"container/list"
	"slices"
)

// mostRivals is with how many others a tenure is compared when it begins to act. Without a limit, a history in which
// no leader ever resigns would take quadratic time.
const mostRivals = 8

// contest is an unbroken time in which two or more instances acted as leader. The instances may change in the course of it.
type contest struct {
	span
	// pairs are the tenures that met in it. lacksPairs is set if there were more than mostRivals allows.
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
	active list.List
	places map[*instanceTenure]*list.Element
	// counts has the number of active tenures of each active instance. Where times are uncertain, one may have two.
	counts   map[*instance]int
	contests []*contest
}

// sweep returns the times in which two or more instances were active. It also returns a contest without a length for
// each of some acts and each instance that was active all through it. A leader that wakes, works once and resigns has
// only such a moment.
func (all activity) sweep(acts activity) (contests, moments []*contest) {
	s := sweeper{places: map[*instanceTenure]*list.Element{}, counts: map[*instance]int{}}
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
			moments = append(moments, s.momentsOf(&acts[0])...)
		}
		for ; len(ends) > 0 && ends[0].to == now; ends = ends[1:] {
			s.leave(ends[0].of)
		}
		var met []tenurePair
		for ; len(starts) > 0 && starts[0].from == now; starts = starts[1:] {
			met = append(met, s.enter(&starts[0])...)
		}
		if len(s.counts) > 1 {
			s.addContested(span{now, nextMoment()}, met)
		}
	}
	return s.contests, moments
}

// rivalsOf returns the newest active spans of other instances.
func (s *sweeper) rivalsOf(t *instanceTenure) (rivals []*activeSpan) {
	for e := s.active.Back(); e != nil && len(rivals) < mostRivals; e = e.Prev() {
		if other := e.Value.(*activeSpan); other.of.instance != t.instance {
			rivals = append(rivals, other)
		}
	}
	return rivals
}

func (s *sweeper) momentsOf(act *activeSpan) (moments []*contest) {
	for _, rival := range s.rivalsOf(act.of) {
		if rival.to > act.to {
			moments = append(moments, &contest{span: span{act.from, act.from}, pairs: []tenurePair{pairOf(act.of, rival.of)}, atOnce: 2})
		}
	}
	return moments
}

func (s *sweeper) enter(a *activeSpan) (met []tenurePair) {
	for _, rival := range s.rivalsOf(a.of) {
		met = append(met, pairOf(rival.of, a.of))
	}
	s.places[a.of] = s.active.PushBack(a)
	s.counts[a.of.instance]++
	return met
}

func (s *sweeper) leave(t *instanceTenure) {
	s.active.Remove(s.places[t])
	delete(s.places, t)
	s.counts[t.instance]--
	if s.counts[t.instance] == 0 {
		delete(s.counts, t.instance)
	}
}

// addContested adds a time in which the same tenures were active.
func (s *sweeper) addContested(part span, met []tenurePair) {
	if len(s.contests) == 0 || s.contests[len(s.contests)-1].to < part.from {
		s.contests = append(s.contests, &contest{span: part})
	}
	c := s.contests[len(s.contests)-1]
	c.to = part.to
	c.pairs = append(c.pairs, met...)
	c.lacksPairs = c.lacksPairs || s.active.Len() > mostRivals+1
	c.atOnce = max(c.atOnce, len(s.counts))
	for _, p := range met {
		c.names = withNames(c.names, p.old.name, p.next.name)
	}
}

// withNames adds to a list the names that it lacks, until it has mostRivals.
func withNames(list []string, names ...string) []string {
	for _, name := range names {
		if len(list) < mostRivals && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}
