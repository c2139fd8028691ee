package order

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The operations that are given as the proof of a flaw fit no order by
// themselves, with nothing else but the writes of the values that they saw.
func TestAFlawIsProvedByItsOperations(t *testing.T) {
	for n, gen := range []modeltest.LagHistory{
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, Versions: true, Trouble: 3}, // here some operations tell no version
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, Versions: true, Trouble: 3},
		{Clients: 3, Nodes: 2, Keys: 2, Operations: 9, Versions: true, CAS: true, Trouble: 4},
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Versions: true, CAS: true, Repeat: true, Trouble: 3},
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, Trouble: 3},
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, CAS: true, Trouble: 3},
	} {
		r := rand.New(rand.NewPCG(uint64(n), 23))
		proved := map[verdicts.Kind]int{}
		for range fuzzHistories(t) / 4 {
			h := gen.Make(r)
			for i := range h.Operations {
				if n == 0 && r.IntN(2) == 0 {
					h.Operations[i].Version = histories.UnknownVersion
				}
			}
			v := NewView(h, EveryPath)
			res := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
			for _, f := range res.Flaws {
				proved[f.Kind]++
				alone := onlyThese(h, res.Proof(&f))
				if (&modeltest.Sequence{History: alone, Before: modeltest.Lagging, Versions: gen.Versions}).Exists() {
					t.Fatalf("%s (%s) is said to be proved by %v, and these fit an order:\n%sof\n%s", f.Kind, f.Why, f.Ops, modeltest.Show(alone), modeltest.Show(h))
				}
			}
		}
		t.Logf("%+v: %v", gen, proved)
	}
}

// onlyThese is a history of some operations, and the writes of what they saw.
func onlyThese(h *histories.History, ops []int32) *histories.History {
	alone := *h
	alone.Operations = nil
	saw := map[histories.Datum]bool{}
	for _, i := range ops {
		switch op := &h.Operations[i]; op.F {
		case histories.Read:
			saw[op.Result] = true
		case histories.CAS:
			saw[op.Argument] = true
		}
	}
	for i := range h.Operations {
		op := h.Operations[i]
		switch {
		case slices.Contains(ops, int32(i)):
		case op.F != histories.Read && op.Outcome != histories.Failed && saw[valueOf(&op)]:
			op.F, op.Argument = histories.Write, valueOf(&op) // whatever a compare-and-set expected
		default:
			continue
		}
		alone.Operations = append(alone.Operations, op)
	}
	return &alone
}
