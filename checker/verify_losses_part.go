package checker

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// If no order explains a whole history of objects, an order of some of its operations may still show that no write was
// lost (see verify.ReplayPart). This file tries the parts on which the checks base that answer.

// partFinder searches for such a part.
type partFinder struct {
	// h has the terms that the checks have inferred, and asRecorded does not.
	h, asRecorded *histories.History
	log           *histories.Log
	options       *Options
	state         prepare.State
	checked       pathCertificate
	// isPathLinearizable has an element for each of History.Paths.
	isPathLinearizable []bool
}

// find returns the replay of the first part for which the verifier confirms that no write was lost, or nil.
func (f partFinder) find(ctx context.Context) *verify.Replay {
	c, err := prepare.NewInput(f.h, f.options, f.state)
	if err != nil || c.Model.Subject != verdicts.OfObjects {
		return nil
	}
	for orders := range f.ordersToTry(ctx, c) {
		if orders == nil {
			continue
		}
		replay, refusal := verify.ReplayPart(c.History, objectsToVerify(c, order.EveryPath), orders, f.asRecorded, f.log)
		if refusal == nil && replay.NoLostWrites(f.asRecorded, f.log) == nil {
			return replay
		}
	}
	return nil
}

// ordersToTry yields an order of each key for one part after the other, or nil if a part has none.
func (f partFinder) ordersToTry(ctx context.Context, c *prepare.Input) func(yield func([][]int32) bool) {
	return func(yield func([][]int32) bool) {
		// The system's own record may have all writes.
		hasRecord := f.log != nil || len(f.asRecorded.StoreHas().Keys) > 0
		if hasRecord && !yield(make([][]int32, len(c.History.Keys))) {
			return
		}
		// The checks may have orders that the search for losses has not used.
		if f.checked.replay != nil && len(f.checked.history.Operations) == len(c.History.Operations) {
			if orders, _, _ := f.checked.replay(); !yield(orders) {
				return
			}
		}
		for _, keeps := range f.choicesOfReads(c) {
			if !yield(f.findOrders(ctx, c, keeps)) {
				return
			}
		}
	}
}

// A readChoice reports whether a read belongs to a part.
type readChoice func(read *histories.Operation) bool

// choicesOfReads returns these choices: one final read of each key if writes only add, the reads of each linearizable
// path, all reads, and the reads of each other path.
func (f partFinder) choicesOfReads(c *prepare.Input) (choices []readChoice) {
	if c.Model.OnlyAdds {
		choices = append(choices, oneFinalReadOfEachKey(c))
	}
	var ofOtherPaths []readChoice
	paths := recorded.ReadPaths(c.History)
	for _, path := range paths {
		isOnPath := func(read *histories.Operation) bool { return read.Path == path }
		if f.isPathLinearizable[path] {
			choices = append(choices, isOnPath)
		} else if len(paths) > 1 && len(ofOtherPaths) < maxOtherPathsTried {
			ofOtherPaths = append(ofOtherPaths, isOnPath)
		}
	}
	choices = append(choices, func(*histories.Operation) bool { return true })
	return append(choices, ofOtherPaths...)
}

// maxOtherPathsTried limits the searches in a history with very many paths.
const maxOtherPathsTried = 4

// oneFinalReadOfEachKey prefers a read that is not stale. A set may have lost an element that was read but never
// acknowledged, and then has none.
func oneFinalReadOfEachKey(c *prepare.Input) readChoice {
	h := c.History
	final := recorded.FinalReads(h)
	chosen := make([]int32, len(h.Keys)) // positions
	isFresh := make([]bool, len(h.Keys))
	for i := len(h.Operations) - 1; i >= 0 && h.Operations[i].Invoked > final; i-- {
		op := &h.Operations[i]
		if op.F == histories.Read && op.Outcome == histories.Happened && !isFresh[op.Key] {
			chosen[op.Key] = op.Invoked
			isFresh[op.Key] = !c.Index().AnyMayBeStale(op)
		}
	}
	return func(read *histories.Operation) bool { return read.Invoked == chosen[read.Key] }
}

// findOrders returns an order of each key with the chosen reads, or nil. The keys that "store-has" names need none.
func (f partFinder) findOrders(ctx context.Context, c *prepare.Input, keeps readChoice) [][]int32 {
	h := c.History
	isInStore := map[histories.Value]bool{}
	for _, key := range f.asRecorded.StoreHas().Keys {
		isInStore[key] = true
	}
	var leftOut []int32
	for i := range h.Operations {
		if op := &h.Operations[i]; isInStore[h.Keys[op.Key]] || (op.F == histories.Read && !keeps(op)) {
			leftOut = append(leftOut, int32(i))
		}
	}
	view := order.NewView(recorded.Without(h, leftOut), order.EveryPath)
	limits := c.SearchOptions()
	isFull := func(memory int64) bool { return limits.Exceeded(ctx, memory) != "" }
	wanted := order.Freshness{Final: recorded.FinalReads(h), IsAtLeader: func(*histories.Operation) bool { return true }}
	orders := order.FindFreshOrders(&view, &c.Spec, nil, wanted, isFull)
	if orders == nil || !c.Model.HasRegistersAsKeys() {
		return orders
	}
	return order.FreshestByKey(h, slices.Concat(orders...), wanted.Final)
}
