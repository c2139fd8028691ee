package written

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// set is a key to which elements are added. A read misses each element that it lacks.
type set struct {
	h        *histories.History
	adds     []entry
	elements map[histories.Value]*element
	// shown has the elements in the order in which they were first acknowledged or read.
	shown []*element
}

type element struct {
	add, shownBy *histories.Operation
	rank         int // in set.shown
}

func newSet(h *histories.History, adds, reads []entry) *set {
	s := &set{h: h, adds: adds, elements: map[histories.Value]*element{}}
	for _, add := range adds {
		value := h.Data.Unpack(add.value)
		e := cmp.Or(s.elements[value], &element{add: add.Operation})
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

func (s *set) eachElement(read entry, visit func(*element)) {
	s.h.Data.Unpack(read.value).EachElement(func(v histories.Value) {
		if e := s.elements[v]; e != nil {
			visit(e)
		}
	})
}

func (s *set) source(read entry) (newest *histories.Operation) {
	s.eachElement(read, func(e *element) {
		if newest == nil || e.add.Invoked > newest.Invoked {
			newest = e.add
		}
	})
	return newest
}

func (s *set) missed(read entry) *histories.Operation {
	has := make([]bool, len(s.shown))
	s.eachElement(read, func(e *element) { has[e.rank] = true })
	if rank := slices.Index(has, false); rank >= 0 {
		return s.shown[rank].shownBy
	}
	return nil
}

func (*set) mayHideMiss(entry) bool { return false }

func (s *set) shownBy(n int) *histories.Operation {
	return s.elements[s.h.Data.Unpack(s.adds[n].value)].shownBy
}
