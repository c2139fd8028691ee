package written

import (
	"cmp"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// set is a key to which elements are added. A read returns all elements, so it has missed each added
// element that it lacks:
//
//	add 1; add 2; read {2}    missed the addition of 1
//
// The type implements the interface object for an Index. An Entry is an operation together with the
// value (Datum) that it added or read.
type set struct {
	h *histories.History
	// elements has each element at the place of its first addition, which index finds.
	elements []element
	// shown has the elements in the order in which they were first acknowledged or read.
	shown []*element

	// mutex guards the fields below it.
	mutex sync.Mutex
	index *model.ElementIndex
	// missed caches the results of Missed by what was read.
	missed map[histories.Datum]*histories.Operation
}

// element is one value that was added to a set.
type element struct {
	// adds are the additions of the element that did not fail, in order of invocation.
	adds []Entry
	// shownBy is the first acknowledgement or read to show that the element is in the set, or nil.
	shownBy *histories.Operation
	// rank is the index of the element in set.shown.
	rank int
}

func newSet(h *histories.History, adds, reads []Entry) *set {
	s := &set{h: h, elements: make([]element, len(adds)), missed: map[histories.Datum]*histories.Operation{}}
	s.index, _ = model.NewElementIndex(h, xslices.ConvertAll(adds, func(add Entry) histories.Datum { return add.Datum }))
	for n, add := range adds {
		e := s.elementOf(add.Datum)
		if e.adds == nil {
			e.adds = adds[n : n+1 : n+1]
		} else {
			e.adds = append(e.adds, add)
		}
		e.shownBy = FirstToComplete(e.shownBy, add.acknowledgement())
	}
	for _, read := range reads {
		s.eachElement(read, func(e *element) { e.shownBy = FirstToComplete(e.shownBy, read.Operation) })
	}
	s.shown = make([]*element, 0, len(adds))
	for n := range s.elements {
		if e := &s.elements[n]; e.shownBy != nil {
			s.shown = append(s.shown, e)
		}
	}
	slices.SortFunc(s.shown, func(a, b *element) int { return cmp.Compare(a.shownBy.Completed, b.shownBy.Completed) })
	for rank, e := range s.shown {
		e.rank = rank
	}
	return s
}

// elementOf returns the element with a value, or nil if nobody added it.
func (s *set) elementOf(value histories.Datum) *element {
	if place := s.index.Added.Find(value); place >= 0 {
		return &s.elements[place]
	}
	return nil
}

// eachElement visits the elements that a read returned. It skips values that nobody added. The caller must hold
// the mutex, unless it is still building the set.
func (s *set) eachElement(read Entry, visit func(*element)) {
	s.h.Data.Unpack(read.Datum).EachElement(func(v histories.Value) {
		if place := s.index.Find(v); place >= 0 {
			visit(&s.elements[place])
		}
	})
}

// source returns the newest addition that a read shows, or nil. After "add 1; add 2", that is the
// addition of 2 for the read {1, 2}. If an element was added several times, its first addition
// counts.
func (s *set) source(read Entry) (newest *histories.Operation) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.eachElement(read, func(e *element) {
		if newest == nil || e.adds[0].Invoked > newest.Invoked {
			newest = e.adds[0].Operation
		}
	})
	return newest
}

// Missed returns the first operation to show an element that a read lacks, or nil. That operation is
// an acknowledged addition, or another read. It may be later than the read, so the read is stale
// only if the result precedes it.
func (s *set) Missed(read Entry) *histories.Operation {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if _, isKnown := s.missed[read.Datum]; !isKnown {
		s.missed[read.Datum] = s.findMissed(read)
	}
	return s.missed[read.Datum]
}

func (s *set) findMissed(read Entry) *histories.Operation {
	has := make([]bool, len(s.shown))
	s.eachElement(read, func(e *element) { has[e.rank] = true })
	if rank := slices.Index(has, false); rank >= 0 {
		return s.shown[rank].shownBy
	}
	return nil
}

// mayHideMiss is always false, since a read of a set shows exactly which additions it has seen.
func (*set) mayHideMiss(Entry) bool { return false }

// firstReads returns the reads that showed an element before any addition of it was acknowledged.
func (s *set) firstReads() (all []FirstRead) {
	for _, e := range s.shown {
		adds := e.adds[:CountInvokedBefore(e.adds, e.shownBy.Completed)] // the additions sent by then
		if e.shownBy.F == histories.Read && len(adds) > 0 {
			all = append(all, FirstRead{Read: e.shownBy, Writes: adds})
		}
	}
	return all
}
