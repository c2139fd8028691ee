package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A search for ordered lag places each read as early as it can. If states repeat, a leader may then seem to lag:
//
//	add 1; add -1; read 0 at the leader    the read also fits the initial state
//
// Lost writes and stale leaders are verified in an order, so a healthy store needs one in which its leader is fresh. This
// file searches for such an order of each key. The orders of different keys need not fit together.

// Freshness says which reads should not be stale.
type Freshness struct {
	// Final is the position after which reads are final.
	Final int32
	// IsAtLeader reports whether a read came from a node that probably had the newest state.
	IsAtLeader func(read *histories.Operation) bool
}

// freshSearchPatience is low, since a search that fails costs only a worse order.
const freshSearchPatience = maxStepsWithoutProgress / 10

// FindFreshOrders returns an order of each key in which every observer moves forward, and few reads are stale. It returns
// nil if it finds none for some key. sequence is an order of all keys that is already known, or nil.
func FindFreshOrders(v *View, spec *model.Spec, sequence []int32, wanted Freshness, isFull func(held int64) bool) [][]int32 {
	f, err := newCommonFinder(v, spec, isFull)
	if err != nil {
		return nil
	}
	orders := make([][]int32, len(v.Keys))
	for _, i := range sequence {
		key := v.History.Operations[i].Key
		orders[key] = append(orders[key], i)
	}
	for key, calls := range f.callsByKey() {
		if len(calls) == 0 {
			continue
		}
		ofKey := *f
		ofKey.keys = f.keys[key : key+1]
		ofKey.calls = calls
		ofKey.steps = commonSteps + commonStepsPerCall*len(calls)
		found, exists := ofKey.findFreshOrder(wanted, sequence != nil)
		switch {
		case exists:
			orders[key] = found
		case sequence == nil:
			return nil
		}
		orders[key] = withLatestReads(v, spec, int32(key), orders[key])
	}
	return orders
}

// callsByKey returns the calls of each key, in the form that a finder with only that key needs.
func (f *commonFinder) callsByKey() [][]keyedCall {
	byKey := make([][]keyedCall, len(f.keys))
	for _, c := range f.calls {
		key := c.key
		c.key = 0
		byKey[key] = append(byKey[key], c)
	}
	return byKey
}

// findFreshOrder first asks that the reads at the leader and the final reads are fresh. Unless the caller already has an
// order, it then asks for less and less.
func (f *commonFinder) findFreshOrder(wanted Freshness, hasOrder bool) (sequence []int32, exists bool) {
	withFreshLeader := slices.Clone(f.calls)
	for i := range withFreshLeader {
		c := &withFreshLeader[i]
		c.isFresh = c.IsRead() && wanted.IsAtLeader(&f.view.History.Operations[c.Op])
	}
	s := f.newSearch(withFreshLeader, wanted.Final)
	s.patience = freshSearchPatience
	if s.run(f.steps) == linear.Holds {
		return s.sequence(), true
	}
	if hasOrder {
		return nil, false
	}
	for _, final := range slices.Compact([]int32{wanted.Final, histories.Open}) {
		if s := f.newSearch(f.calls, final); s.run(f.steps) == linear.Holds {
			return s.sequence(), true
		}
	}
	return nil, false
}
