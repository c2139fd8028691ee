package model

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Versions give the order of the operations that returned them. What is left to place are the
// operations that returned none, and the changes of unknown outcome: changes whose value was read or
// expected, and, if versions count, as many others as versions were skipped. A search tries every
// subset of these, and does not finish if there are dozens.
//
//	write 1  |---|                  version 1
//	write 2    |--------------...   outcome unknown
//	write 3          |---|          no version
//	write 4                |---|    version 4
//
// Here versions 2 and 3 are left for the writes of 2 and 3. This rule finds such an order in two
// steps. register_walk.go places all that somebody saw or acknowledged, and leaves gaps where versions
// are still skipped. Then the gaps are filled. A change of unknown outcome never completes, so it only
// has to begin before the operations after it end. The earliest ones therefore go to the first gaps.
//
// Both steps guess, and can fail although another choice would succeed. The rule is sound because
// Certify replays its order. It only ever proves that a key is linearizable, and leaves everything
// else to the search.

const noOrderByVersions = BeyondError("the fast engine finds no order that agrees with the versions")

func ruleVersions(ctx context.Context, o *keyHistory) (Ruling, error) {
	ops := make([]int32, len(o.calls))
	for i := range o.calls {
		ops[i] = o.calls[i].Op
	}
	s := Spec{Model: o.spec.Model, Fallback: o.initial, NilReads: o.spec.NilReads}
	// If too few changes are left for the gaps, another walk may use them better.
	for _, eager := range []bool{false, true} {
		w := newVersionWalk(o.calls, uint64(o.initial), o.spec.Model.CountsVersions)
		w.eager = eager
		if !w.placeAll(ctx) {
			break
		}
		if order := w.orderWithSpares(); Certify(o.h, ops, &s, 0, order) == nil {
			return Ruling{Order: order}, nil
		}
	}
	return Ruling{}, noOrderByVersions
}

// manyUnknown is the number of unknown outcomes from which a search of a register may take long.
const manyUnknown = 32

// OrderByVersions applies the rule to a register of any model, if its calls have versions and so many
// unknown outcomes that a search may take long. It returns nil if it finds no order. An order that
// agrees with versions and values also agrees with the values alone.
func OrderByVersions(ctx context.Context, h *histories.History, calls []Call, s *Spec, key int32) []int32 {
	unknown := 0
	versions := false
	for i := range calls {
		if !calls[i].Known {
			unknown++
		}
		versions = versions || calls[i].Version != histories.UnknownVersion
	}
	if !versions || unknown < manyUnknown {
		return nil
	}
	rising := *s
	rising.Model = RisingRegister
	r, err := Rule(ctx, h, slices.Clone(calls), &rising, key)
	if err != nil {
		return nil
	}
	return r.Order
}

// orderWithSpares returns the order of a walk as indexes into History.Operations, with the changes that it has
// not used in its gaps.
func (w *versionWalk) orderWithSpares() []int32 {
	var unused []Call
	for i, c := range w.calls {
		if !w.placed[i] {
			unused = append(unused, c)
		}
	}
	deadlines := make([]int32, len(w.order)) // the earliest completion from each place on
	earliest := histories.Open
	for place, i := range slices.Backward(w.order) {
		earliest = min(earliest, w.calls[i].Completed)
		deadlines[place] = earliest
	}
	spare := newSpares(unused)
	gaps := w.gaps
	order := make([]int32, 0, len(w.calls))
	for place, i := range w.order {
		if len(gaps) > 0 && gaps[0].place == place {
			before := w.calls[w.order[place-1]].Left() // a gap follows some version
			for _, c := range spare.changesAfter(before, gaps[0].versions, deadlines[place]) {
				order = append(order, c.Op)
			}
			gaps = gaps[1:]
		}
		order = append(order, w.calls[i].Op)
	}
	return order
}

// unknownChanges are the changes of unknown outcome. Each list is in order of invocation.
type unknownChanges struct {
	expecting map[uint64][]Call // by value
	// A write is expected if a compare-and-set of unknown outcome can follow it, and otherwise lone.
	expected, lone []Call
	used           map[int32]bool
}

func newSpares(calls []Call) *unknownChanges {
	s := &unknownChanges{expecting: map[uint64][]Call{}, used: map[int32]bool{}}
	for _, c := range calls {
		if c.Action == ActCAS {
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

// takeFirstBefore uses up the first call of a list, if it began before the deadline.
func (s *unknownChanges) takeFirstBefore(list *[]Call, deadline int32) (Call, bool) {
	for len(*list) > 0 && (*list)[0].Invoked < deadline {
		c := (*list)[0]
		*list = (*list)[1:]
		if !s.used[c.Op] {
			s.used[c.Op] = true
			return c, true
		}
	}
	return Call{}, false
}

// takeExpecting is take for the compare-and-sets that expect a value.
func (s *unknownChanges) takeExpecting(value uint64, deadline int32) (Call, bool) {
	list := s.expecting[value]
	c, ok := s.takeFirstBefore(&list, deadline)
	s.expecting[value] = list
	return c, ok
}

// changesAfter returns up to n changes that can follow a value. It prefers compare-and-sets, which have no
// other place, and writes that make room for them.
func (s *unknownChanges) changesAfter(value uint64, n int64, deadline int32) (changes []Call) {
	for ; n > 0; n-- {
		c, ok := s.takeExpecting(value, deadline)
		if !ok && n > 1 {
			c, ok = s.takeFirstBefore(&s.expected, deadline)
		}
		if !ok {
			c, ok = s.takeFirstBefore(&s.lone, deadline)
		}
		if !ok {
			c, ok = s.takeFirstBefore(&s.expected, deadline)
		}
		if !ok {
			break
		}
		changes = append(changes, c)
		value = c.Left()
	}
	return changes
}
