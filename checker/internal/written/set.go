package written

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// set is a key to which elements are added. A read misses each element that it lacks.
type set struct {
	h        *histories.History
	elements map[histories.Value]*element
	// shown has the elements in the order in which they were first acknowledged or read.
	shown []*element
}

type element struct {
	adds    []Entry
	shownBy *histories.Operation
	rank    int // in set.shown
}

func newSet(h *histories.History, adds, reads []Entry) *set {
	s := &set{h: h, elements: map[histories.Value]*element{}}
	for _, add := range adds {
		value := h.Data.Unpack(add.Datum)
		e := cmp.Or(s.elements[value], &element{})
		e.adds = append(e.adds, add)
		e.shownBy = FirstToComplete(e.shownBy, add.acknowledgement())
		s.elements[value] = e
	}
	for _, read := range reads {
		s.eachElement(read, func(e *element) { e.shownBy = FirstToComplete(e.shownBy, read.Operation) })
	}
	for _, e := range s.elements {
		if e.shownBy != nil {
			s.shown = append(s.shown, e)
		}
	}
	slices.SortFunc(s.shown, func(a, b *element) int { return cmp.Compare(a.shownBy.Completed, b.shownBy.Completed) })
	for rank, e := range s.shown {
		e.rank = rank
	}
	return s
}

func (s *set) eachElement(read Entry, visit func(*element)) {
	s.h.Data.Unpack(read.Datum).EachElement(func(v histories.Value) {
		if e := s.elements[v]; e != nil {
			visit(e)
		}
	})
}

func (s *set) source(read Entry) (newest *histories.Operation) {
	s.eachElement(read, func(e *element) {
		if newest == nil || e.adds[0].Invoked > newest.Invoked {
			newest = e.adds[0].Operation
		}
	})
	return newest
}

func (s *set) Missed(read Entry) *histories.Operation {
	has := make([]bool, len(s.shown))
	s.eachElement(read, func(e *element) { has[e.rank] = true })
	if rank := slices.Index(has, false); rank >= 0 {
		return s.shown[rank].shownBy
	}
	return nil
}

func (*set) mayHideMiss(Entry) bool { return false }

func (s *set) firstReads() (all []FirstRead) {
	for _, e := range s.shown {
		if adds := e.adds[:invokedBefore(e.adds, e.shownBy.Completed)]; e.shownBy.F == histories.Read && len(adds) > 0 {
			all = append(all, FirstRead{Read: e.shownBy, Writes: adds})
		}
	}
	return all
}
