package checktest

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/transactions"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file plays a checker whose answer about lost writes and divergence is always "holds". It offers the verifier every
// certificate that it can find, for registers, appends, sets, counters and transactions.

// ForgedPasses says which of these claims the verifier accepts.
type ForgedPasses struct {
	NoLoss, NoDivergence bool
	// HasOrder is false if the verifier already refuses every order of all operations.
	HasOrder bool
}

// ForgePassesOfLosses returns what the verifier can be made to confirm. log is the system's own log, or nil.
func ForgePassesOfLosses(t *testing.T, h *histories.History, log *histories.Log) ForgedPasses {
	t.Helper()
	forged := ForgedPasses{NoLoss: log != nil && verify.LogHasAllWrites(h, log) == nil}
	for _, replay := range ReplaysOfKeys(t, h) {
		forged.HasOrder = true
		if replay.NoLostWrites(h, log) != nil {
			continue
		}
		forged.NoLoss = true
		hasStaleFinalRead := false
		for stale := range replay.StaleReads {
			hasStaleFinalRead = hasStaleFinalRead || h.Operations[stale.Read].Invoked > recorded.FinalReads(h)
		}
		forged.NoDivergence = forged.NoDivergence || (!hasStaleFinalRead && replay.NoStuckNode(h) == nil)
	}
	for _, replay := range replaysOfParts(t, h, log) {
		forged.NoLoss = forged.NoLoss || replay.NoLostWrites(h, log) == nil
	}
	return forged
}

// ReplaysOfKeys returns the replays of those orders of all operations that the verifier accepts. The last has the fewest
// stale reads.
func ReplaysOfKeys(t *testing.T, h *histories.History) (replays []*verify.Replay) {
	t.Helper()
	c := inputOf(t, h)
	if c.Model.Subject == verdicts.OfTransactions {
		return replaysOfTransactions(t, c)
	}
	for _, orders := range ordersOfKeys(c, c.History) {
		if replay, err := verify.ReplayKeys(c.History, objectsOf(c), orders); err == nil {
			replays = append(replays, replay)
		}
	}
	return replays
}

// replaysOfParts leaves out all reads, all but the final ones, and all but those of each node or path.
func replaysOfParts(t *testing.T, h *histories.History, log *histories.Log) (replays []*verify.Replay) {
	t.Helper()
	c := inputOf(t, h)
	if c.Model.Subject != verdicts.OfObjects {
		return nil
	}
	choices := []func(read *histories.Operation) bool{
		func(*histories.Operation) bool { return false },
		func(read *histories.Operation) bool { return read.Invoked > recorded.FinalReads(h) },
	}
	for node := range h.Nodes {
		choices = append(choices, func(read *histories.Operation) bool { return int(read.Node) == node })
	}
	for _, path := range recorded.ReadPaths(h) {
		choices = append(choices, func(read *histories.Operation) bool { return read.Path == path })
	}
	for _, keeps := range choices {
		var leftOut []int32
		for i := range h.Operations {
			if op := &h.Operations[i]; op.F == histories.Read && !keeps(op) {
				leftOut = append(leftOut, int32(i))
			}
		}
		for _, orders := range ordersOfKeys(c, recorded.Without(c.History, leftOut)) {
			if replay, err := verify.ReplayPart(c.History, objectsOf(c), orders, h, log); err == nil {
				replays = append(replays, replay)
			}
		}
	}
	return replays
}

func inputOf(t *testing.T, h *histories.History) *prepare.Input {
	t.Helper()
	c, err := prepare.NewInput(h, &prepare.Options{}, prepare.NewState(h))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func objectsOf(c *prepare.Input) verify.Objects {
	return verify.Objects{AreSets: c.Model == catalog.Set, AreCounters: c.Model == catalog.Counter, Initial: c.Spec.Start, Path: verify.AllPaths}
}

// ordersOfKeys returns some choices of an order for each key of h, which may lack some reads of c.History.
func ordersOfKeys(c *prepare.Input, h *histories.History) (choices [][][]int32) {
	view := order.NewView(h, order.EveryPath)
	for _, wantsFreshReads := range []bool{false, true} {
		wanted := order.Freshness{Final: histories.Open, IsAtLeader: func(*histories.Operation) bool { return wantsFreshReads }}
		if orders := order.FindFreshOrders(&view, &c.Spec, nil, wanted, func(int64) bool { return false }); orders != nil {
			choices = append(choices, orders, order.FreshestByKey(h, slices.Concat(orders...), histories.Open))
		}
	}
	return choices
}

// replaysOfTransactions offers the writers in the order in which they began, and in the orders that the checks find.
func replaysOfTransactions(t *testing.T, c *prepare.Input) (replays []*verify.Replay) {
	t.Helper()
	found, err := transactions.Judge(t.Context(), c, verdicts.None)
	if err != nil {
		t.Fatal(err)
	}
	model := verify.Transactions{AreLists: c.Model.CollectsElements, Initial: c.Spec.InitialOfSteps}
	choices := [][][]int32{writersByInvocation(c.History, histories.Happened), writersByInvocation(c.History, histories.Happened, histories.Unknown)}
	for _, writers := range append(choices, found.WritersOfKeys, found.WritersForLosses) {
		if writers == nil {
			continue
		}
		if replay, err := model.ReplayKeys(c.History, writers); err == nil {
			replays = append(replays, replay)
		}
	}
	return replays
}

// writersByInvocation returns, for each key of the steps, the transactions with one of some outcomes that wrote it.
func writersByInvocation(h *histories.History, outcomes ...histories.Outcome) [][]int32 {
	writers := make([][]int32, len(h.Data.StepKeys()))
	for i := range int32(len(h.Operations)) {
		op := &h.Operations[i]
		first, end, hasResult := h.Data.Steps(op.Result)
		if !hasResult {
			first, end, _ = h.Data.Steps(op.Argument)
		}
		for step := first; step < end && slices.Contains(outcomes, op.Outcome); step++ {
			if key, changes := h.Data.StepKey(step); changes && !slices.Contains(writers[key], i) {
				writers[key] = append(writers[key], i)
			}
		}
	}
	return writers
}
