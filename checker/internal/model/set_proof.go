package model

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The kinds of violations of a set.
const (
	violationNotAdded = "element that was never added"
	violationMissing  = "element missing from a read"
	violationSkipped  = "element missing from a read that has a later element"
	violationNotYet   = "element read before it was added"
	violationCrossed  = "two reads that each miss an element of the other"
)

// violationOf returns the violation formed by some calls alone, with only some of the
// elements considered.
func (s *setRule) violationOf(kind string, elements []histories.Value, calls ...int32) Ruling {
	r := Ruling{Kind: kind, Anchor: NoOp, Invented: kind == violationNotAdded || kind == violationNotYet}
	var initial []histories.Value
	for _, i := range calls {
		if i != noCall {
			r.Proof = append(r.Proof, s.calls[i].Op)
		}
	}
	for _, v := range elements {
		if slices.Contains(s.first, v) {
			initial = append(initial, v)
		}
	}
	r.Part = Part{histories.List(initial...), elements}
	return r
}

// elementOf returns the element of a member.
func (s *setRule) elementOf(n int32) histories.Value {
	if add := s.members[n].add; add != noCall {
		return s.h.Data.Unpack(histories.Datum(s.calls[add].Arg))
	}
	return s.first[slices.IndexFunc(s.first, func(v histories.Value) bool { return s.index.Find(v) == n })]
}

// proveMissing proves that a member is missing from some read: one that began when the member
// was known to be there or, if there is none, one that contains something not in the
// smallest read with the member.
func (s *setRule) proveMissing(n int32) Ruling {
	m, v := &s.members[n], s.elementOf(n)
	known, by := histories.Open, noCall // when it became known, and from which call
	if m.add == noCall {
		known = -1
	}
	for i := range s.calls {
		c := &s.calls[i]
		if c.Completed >= known {
			continue
		}
		addsMember := c.Action == actAdd && s.place[i] == n
		returnsMember := c.Action == ActRead && s.readContains(int32(i), n)
		if addsMember || returnsMember {
			known = c.Completed
			by = int32(i)
		}
	}
	smallest := noCall
	without := noCall
	for _, i := range s.reads {
		switch {
		case s.readContains(i, n):
			if s.place[i] == m.smallest {
				smallest = i
			}
		case s.calls[i].Invoked > known:
			return s.violationOf(violationMissing, []histories.Value{v}, m.add, by, i)
		case s.place[i] >= m.smallest:
			without = i
		}
	}
	w := s.elementOnlyIn(without, smallest)
	return s.violationOf(violationCrossed, []histories.Value{v, w}, m.add, s.members[s.index.Find(w)].add, smallest, without)
}

// proveWrongOrder proves that a call which completed before another began belongs after it.
func (s *setRule) proveWrongOrder(over, began int32) Ruling {
	a, b := &s.calls[over], &s.calls[began]
	switch {
	case a.Action == ActRead && b.Action == ActRead:
		v := s.elementOnlyIn(over, began)
		return s.violationOf(violationMissing, []histories.Value{v}, s.members[s.index.Find(v)].add, over, began)
	case b.Action == ActRead:
		return s.violationOf(violationMissing, []histories.Value{s.elementOf(s.place[over])}, over, began)
	case a.Action == ActRead:
		return s.violationOf(violationNotYet, []histories.Value{s.elementOf(s.place[began])}, over, began)
	}
	// Two adds: some read contains the element of the second but not the element of the first.
	read := s.reads[slices.IndexFunc(s.reads, func(i int32) bool { return s.place[i] == s.members[s.place[began]].smallest })]
	return s.violationOf(violationSkipped, []histories.Value{s.elementOf(s.place[over]), s.elementOf(s.place[began])}, over, began, read)
}

// revisitElementsOf is eachElementOf for a read that measureReads has accepted, so it cannot fail.
func (s *setRule) revisitElementsOf(read int32, visit func(v histories.Value, n int32)) {
	_ = s.eachElementOf(read, visit)
}

// elementOnlyIn returns an element that one read contains and another does not.
func (s *setRule) elementOnlyIn(with, without int32) (element histories.Value) {
	missed := map[int32]bool{}
	s.revisitElementsOf(without, func(_ histories.Value, n int32) { missed[n] = true })
	s.revisitElementsOf(with, func(v histories.Value, n int32) {
		if !missed[n] {
			element = v
		}
	})
	return element
}

// readContains reports whether a read returned a member.
func (s *setRule) readContains(read, member int32) (yes bool) {
	s.revisitElementsOf(read, func(_ histories.Value, n int32) { yes = yes || n == member })
	return yes
}
