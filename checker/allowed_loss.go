package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// withoutAllowedLosses returns the history that remains to be checked if o allows lost writes of registers. It returns
// nil if there is nothing to leave out. lost has indexes into History.Operations.
//
// A lost write shows as other anomalies too. Here b seems to go back, and then both nodes seem to be stuck:
//
//	write 1; write 2; read 2 at b; the system settles; read 1 at a; read 1 at b
//
// Allowing these kinds would also hide a node that really is stuck. So the lost writes count as failed instead, and so do
// the reads that can have returned no other write.
func withoutAllowedLosses(h *histories.History, d *catalog.Descriptor, o *Options, lost []int32) *histories.History {
	if len(lost) == 0 || !d.Object.Register || !slices.Contains(o.Allowed, verdicts.KindLost) {
		return nil
	}
	type keyAndValue struct {
		key   int32
		value histories.Datum
	}
	stateOf := func(op *histories.Operation) keyAndValue { return keyAndValue{op.Key, order.WroteOrSaw(op)} }
	rest := recorded.Without(h, lost)
	isOnlyLost := map[keyAndValue]bool{}
	for _, i := range lost {
		isOnlyLost[stateOf(&h.Operations[i])] = true
	}
	for i := range rest.Operations {
		if op := &rest.Operations[i]; op.F != histories.Read && op.Outcome != histories.Failed {
			delete(isOnlyLost, stateOf(op))
		}
	}
	for i := range rest.Operations {
		if op := &rest.Operations[i]; op.F == histories.Read && isOnlyLost[stateOf(op)] {
			op.Outcome = histories.Failed
		}
	}
	return rest
}
