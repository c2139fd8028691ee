package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This rule is for sets that only grow. It takes about as long as reading the input.
//
// The states of such a set contain each other. So must the reads: each contains
// everything in the smaller ones, and reads of equal size are equal. This gives levels,
// from the bottom: the elements in the smallest reads, these reads, the elements found
// only in the next larger reads, these reads, and so on; at the top are the elements in
// no read. Everything takes effect in order of level, and within a level in any order. So
// there is a legal order iff nothing completed before something of a lower level began.
//
// If an element has several adds, one of them added it, preferably the first to begin.
// The others may take effect at any time after it, so only their ends count. One of
// unknown outcome has no end, and may always come last.

// setRule is the working memory of the rule.
type setRule struct {
	h       *histories.History
	calls   []Call
	index   *ElementIndex
	members []setMember       // by number
	first   []histories.Value // the initial elements
	reads   []int32           // calls
	sizes   []int32           // of the reads, smallest first
	place   []int32           // by call: the member that it adds, or the size of what it read
}

// setMember is an element that was in the set initially or was added.
type setMember struct {
	add      int32 // the first to begin, or noCall for an initial element
	reads    int32 // how many contain it
	smallest int32 // the size of the smallest of them
	met      int32 // the last of them so far
}

// ruleSet decides the calls of one set.
func ruleSet(h *histories.History, initial histories.Datum, calls []Call) (Ruling, error) {
	first, err := initialElements(h, initial, "set")
	if err != nil {
		return Ruling{}, err
	}
	s := setRule{h: h, calls: calls, first: first, place: make([]int32, len(calls))}
	s.buildMembers()
	if r, err := s.measureReads(); err != nil || r.Kind != "" {
		return r, err
	}
	for n := range s.members {
		m := &s.members[n]
		// Sets only grow. So once a read has a member, each read that is no smaller must have it too.
		isMissingFromLargerRead := m.reads > 0 && int(m.reads) < len(s.reads)-s.countSmallerReads(m.smallest)
		isInitialAndMissing := m.add == noCall && int(m.reads) < len(s.reads)
		if isMissingFromLargerRead || isInitialAndMissing {
			return s.proveMissing(int32(n)), nil
		}
	}
	return s.sortByLevel(), nil
}

// buildMembers builds the members.
func (s *setRule) buildMembers() {
	var added []histories.Datum
	for i := range s.calls {
		if c := &s.calls[i]; c.Action == ActRead {
			s.reads = append(s.reads, int32(i))
		} else {
			s.place[i] = int32(len(added))
			added = append(added, histories.Datum(c.Arg))
			s.members = append(s.members, setMember{add: int32(i), met: noCall})
		}
	}
	var repeated bool
	if s.index, repeated = NewElementIndex(s.h, added); repeated {
		for i := range s.calls {
			if c := &s.calls[i]; c.Action == actAdd {
				s.place[i] = s.index.Added.Find(histories.Datum(c.Arg))
			}
		}
	}
	for _, v := range s.first {
		n := s.index.Number(v)
		if int(n) == len(s.members) {
			s.members = append(s.members, setMember{met: noCall})
		}
		s.members[n].add = noCall
	}
}

// eachElementOf visits the elements that a read returned, with their members, or noPlace.
func (s *setRule) eachElementOf(read int32, visit func(v histories.Value, n int32)) error {
	return eachReturned(s.h, &s.calls[read], func(v histories.Value) { visit(v, s.index.Find(v)) })
}

// measureReads finds the size of every read, and for every member the reads that contain it.
func (s *setRule) measureReads() (r Ruling, err error) {
	var in []*setMember
	for _, i := range s.reads {
		in = in[:0]
		err := s.eachElementOf(i, func(v histories.Value, n int32) {
			if n == noPlace {
				if r.Kind == "" {
					r = s.violationOf(violationNotAdded, []histories.Value{v}, i)
				}
			} else if m := &s.members[n]; m.met != i {
				m.met = i
				in = append(in, m)
			}
		})
		if err != nil || r.Kind != "" {
			return r, err
		}
		size := int32(len(in))
		s.place[i] = size
		s.sizes = append(s.sizes, size)
		for _, m := range in {
			if m.reads++; m.reads == 1 || size < m.smallest {
				m.smallest = size
			}
		}
	}
	slices.Sort(s.sizes)
	return r, nil
}

// countSmallerReads counts the reads that are smaller than a size.
func (s *setRule) countSmallerReads(size int32) int {
	n, _ := slices.BinarySearch(s.sizes, size)
	return n
}

// sortByLevel sorts everything by level, or finds two calls in the opposite order in real time.
func (s *setRule) sortByLevel() Ruling {
	stages := make([]orderStage, len(s.calls))
	for i := range s.calls {
		if s.calls[i].Action == ActRead {
			stages[i].level = int32(2*s.countSmallerReads(s.place[i]) + 1)
			continue
		}
		m := &s.members[s.place[i]]
		stages[i] = orderStage{level: int32(2 * len(s.reads)), later: m.add != int32(i)}
		if m.reads > 0 {
			stages[i].level = int32(2 * s.countSmallerReads(m.smallest))
		}
	}
	order, over, began := inStages(s.calls, stages)
	if over != noCall {
		return s.proveWrongOrder(over, began)
	}
	return Ruling{Order: order}
}
