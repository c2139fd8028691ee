package objects

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// accountPlainly accounts for a set element by element, as Elements defines it.
func accountPlainly(h *histories.History) verdicts.Elements {
	var out verdicts.Elements
	done := map[histories.Value]bool{}
	account := func(v histories.Value) {
		if done[v] {
			return
		}
		done[v] = true
		known, saw, missed := histories.Open, int32(-1), int32(-1) // when; the latest read that did
		for i := range h.Operations {
			op := &h.Operations[i]
			held, _ := h.Data.Unpack(op.Result).Elements()
			switch holds := slices.Contains(held, v); {
			case op.Outcome != histories.Happened:
			case op.F == histories.Add && h.Data.Unpack(op.Argument) == v:
				known = min(known, op.Completed)
			case op.F == histories.Read && holds:
				saw, known = op.Invoked, min(known, op.Completed)
			case op.F == histories.Read:
				missed = op.Invoked
			}
		}
		out.Attempted++
		switch {
		case saw > missed:
			out.Stable++
			if missed > known {
				out.Stale++
			}
		case missed > known:
			out.Lost++
		default:
			out.NeverRead++
		}
	}
	for i := range h.Operations {
		switch op := &h.Operations[i]; {
		case op.F == histories.Add && op.Outcome != histories.Failed:
			account(h.Data.Unpack(op.Argument))
		case op.F == histories.Read && op.Outcome == histories.Happened:
			held, _ := h.Data.Unpack(op.Result).Elements()
			for _, v := range held {
				account(v)
			}
		}
	}
	return out
}

func TestElementsAreCountedByTheirDefinition(t *testing.T) {
	var sum verdicts.Elements
	for seed := range 5 * modeltest.Histories(t) {
		r := rand.New(rand.NewPCG(uint64(seed), 61))
		h, ops, _ := modeltest.ObjectHistory(r, model.Set, 1+r.IntN(5), 2+r.IntN(14), r.IntN(6))
		got := accountSet(&order.View{History: h, Keys: [][]int32{ops}}, &model.Spec{NilReads: model.NilAbsent}).Elements
		got.StableMS = verdicts.Spread{}
		if want := accountPlainly(h); got != want {
			modeltest.LogOperations(t, h)
			t.Fatalf("seed %d: %+v, expected %+v", seed, got, want)
		}
		sum.Stable, sum.Lost, sum.NeverRead, sum.Stale = sum.Stable+got.Stable, sum.Lost+got.Lost, sum.NeverRead+got.NeverRead, sum.Stale+got.Stale
	}
	t.Logf("%+v", sum)
}
