package model

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// Versions give the order of the operations that returned them. What is left to find are the
// changes of unknown outcome between them: those whose value was read or expected, and, if
// versions count, as many others as versions were skipped. A search tries every subset of these,
// and does not finish if there are dozens.
//
// Such a change never completes, so it only has to begin before the operations after it end. The
// earliest ones therefore go to the lowest versions. That can fail although another choice would
// succeed, if values repeat or compare-and-sets build on each other. So this rule only ever proves
// that a key is linearizable, and leaves everything else to the search.

const noOrderByVersions = BeyondError("the fast engine finds no order that agrees with the versions")

// A versionStage is a version that was returned: the changes that lead to it, and then its reads.
type versionStage struct {
	version int64
	changes []Call
	reads   []Call
	// deadline is the earliest completion in this stage or a later one.
	deadline int32
}

func ruleVersions(o *subject) (Ruling, error) {
	var known, unknown []Call
	var ops []int32
	for _, c := range o.calls {
		switch ops = append(ops, c.Op); {
		case !c.Known:
			unknown = append(unknown, c)
		case c.Version == histories.UnknownVersion:
			return Ruling{}, noOrderByVersions
		default:
			known = append(known, c)
		}
	}
	stages, spare := versionStages(known), newSpares(unknown)
	value := uint64(o.initial)
	for i := range stages { // first the changes that no other can replace
		value = stages[i].complete(value, spare)
	}
	var order []int32
	value = uint64(o.initial)
	for i, s := range stages {
		var skipped []Call
		if i > 0 && o.spec.Model.CountsVersions {
			skipped = spare.fill(value, s.version-stages[i-1].version-int64(len(s.changes)), s.deadline)
		}
		for _, c := range slices.Concat(skipped, s.changes, s.reads) {
			order, value = append(order, c.Op), c.leaves()
		}
	}
	s := Spec{Model: o.spec.Model, Fallback: o.initial, NilReads: o.spec.NilReads}
	if Certify(o.h, ops, &s, 0, order) != nil {
		return Ruling{}, noOrderByVersions
	}
	return Ruling{Order: order}, nil
}

// leaves returns the value of a register after a call that took effect.
func (c Call) leaves() uint64 {
	if c.Action == ActWrite {
		return c.Arg
	}
	return c.Res
}

// versionStages groups calls by their versions.
func versionStages(calls []Call) (stages []versionStage) {
	slices.SortStableFunc(calls, func(a, b Call) int { return cmp.Compare(a.Version, b.Version) })
	for _, c := range calls {
		if len(stages) == 0 || stages[len(stages)-1].version != c.Version {
			stages = append(stages, versionStage{version: c.Version, deadline: histories.Open})
		}
		s := &stages[len(stages)-1]
		if s.deadline = min(s.deadline, c.Completed); c.Action == ActRead {
			s.reads = append(s.reads, c)
		} else {
			s.changes = append(s.changes, c)
		}
	}
	for i := len(stages) - 2; i >= 0; i-- {
		stages[i].deadline = min(stages[i].deadline, stages[i+1].deadline)
	}
	return stages
}

// complete adds the changes that wrote what the stage read or expected, back to the value before
// it. It returns the value after the stage.
func (s *versionStage) complete(before uint64, spare *spares) (after uint64) {
	all := slices.Concat(s.changes, s.reads)
	var needed []Call
	for c := all[0]; c.Action != ActWrite; {
		value := c.Res
		if c.Action == ActCAS {
			value = c.Arg
		}
		if value == before {
			break
		}
		var ok bool
		if c, ok = spare.takeFor(spare.leaving, value, s.deadline); !ok {
			break
		}
		needed = append(needed, c)
	}
	slices.Reverse(needed)
	s.changes = append(needed, s.changes...)
	return all[len(all)-1].leaves()
}

// spares are the changes of unknown outcome. Each list is in order of invocation.
type spares struct {
	leaving, expecting map[uint64][]Call // by value
	// A write is expected if a compare-and-set of unknown outcome can follow it, and otherwise lone.
	expected, lone []Call
	used           map[int32]bool
}

func newSpares(calls []Call) *spares {
	s := &spares{leaving: map[uint64][]Call{}, expecting: map[uint64][]Call{}, used: map[int32]bool{}}
	for _, c := range calls {
		if s.leaving[c.leaves()] = append(s.leaving[c.leaves()], c); c.Action == ActCAS {
			s.expecting[c.Arg] = append(s.expecting[c.Arg], c)
		}
	}
	for _, c := range calls {
		switch {
		case c.Action != ActWrite:
		case len(s.expecting[c.Arg]) > 0:
			s.expected = append(s.expected, c)
		default:
			s.lone = append(s.lone, c)
		}
	}
	return s
}

// take uses up the first call of a list, if it began before the deadline.
func (s *spares) take(list *[]Call, deadline int32) (Call, bool) {
	for len(*list) > 0 && (*list)[0].Invoked < deadline {
		c := (*list)[0]
		if *list = (*list)[1:]; !s.used[c.Op] {
			s.used[c.Op] = true
			return c, true
		}
	}
	return Call{}, false
}

// takeFor is take for the list of a value.
func (s *spares) takeFor(lists map[uint64][]Call, value uint64, deadline int32) (Call, bool) {
	list := lists[value]
	c, ok := s.take(&list, deadline)
	lists[value] = list
	return c, ok
}

// fill returns up to n changes that can follow a value. It prefers compare-and-sets, which have no
// other place, and writes that make room for them.
func (s *spares) fill(value uint64, n int64, deadline int32) (changes []Call) {
	for ; n > 0; n-- {
		c, ok := s.takeFor(s.expecting, value, deadline)
		if !ok && n > 1 {
			c, ok = s.take(&s.expected, deadline)
		}
		if !ok {
			c, ok = s.take(&s.lone, deadline)
		}
		if !ok {
			c, ok = s.take(&s.expected, deadline)
		}
		if !ok {
			break
		}
		changes, value = append(changes, c), c.leaves()
	}
	return changes
}
