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

// A fork is proved by a cycle of operations of which each had to come before the
// next by the rules of one order, and no cycle is shorter.
func TestAForkIsProvedByAShortestCycle(t *testing.T) {
	for n, gen := range []modeltest.LagHistory{
		{Clients: 4, Nodes: 2, Keys: 3, Operations: 10, Versions: true},
		{Clients: 4, Nodes: 3, Keys: 2, Operations: 12, Versions: true},
		{Clients: 3, Nodes: 2, Keys: 4, Operations: 14, Versions: true, CAS: true},
	} {
		r := rand.New(rand.NewPCG(uint64(n), 19))
		forks := 0
		for range fuzzHistories(t) {
			h := gen.Make(r)
			v := NewView(h, EveryPath)
			res := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
			for _, f := range res.Flaws {
				if f.Kind != verdicts.KindFork {
					continue
				}
				forks++
				before := mustPrecede(h)
				for i, a := range f.Ops {
					if b := f.Ops[(i+1)%len(f.Ops)]; !before(a, b) {
						t.Fatalf("operation %d does not have to come before %d in %v:\n%s", a, b, f.Ops, modeltest.Show(h))
					}
				}
				if n := shortestCycle(h, before); n < len(f.Ops) {
					t.Fatalf("the cycle %v, and there is one of %d operations:\n%s", f.Ops, n, modeltest.Show(h))
				}
			}
		}
		if forks == 0 && fuzzHistories(t) >= 200 {
			t.Errorf("%+v: no fork", gen)
		}
	}
}

// mustPrecede is the relation that one order must agree with, where each version
// stands for one value: a key's values follow in order of version, a write comes
// before who read it, what is over comes before a write invoked later, and an
// observer's reads come in its order.
func mustPrecede(h *histories.History) func(a, b int32) bool {
	version := map[histories.Datum]int64{nilDatum: histories.UnknownVersion}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && op.Version != histories.UnknownVersion {
			version[valueOf(op)] = op.Version
		}
	}
	return func(i, j int32) bool {
		a, b := &h.Operations[i], &h.Operations[j]
		va, seen := version[valueOf(a)]
		vb, also := version[valueOf(b)]
		if !seen || !also || a.Outcome == histories.Failed || b.Outcome == histories.Failed {
			return false
		}
		wrote := a.F != histories.Read && b.F == histories.Read
		return (a.Key == b.Key && (va < vb || (va == vb && wrote))) || modeltest.Lagging(a, b)
	}
}

// shortestCycle is the length of the shortest cycle of a relation.
func shortestCycle(h *histories.History, before func(a, b int32) bool) int {
	n := int32(len(h.Operations))
	for length := 2; ; length++ {
		var cycle func(path []int32) bool
		cycle = func(path []int32) bool {
			last := path[len(path)-1]
			if len(path) == length {
				return before(last, path[0])
			}
			for next := range n {
				if !slices.Contains(path, next) && before(last, next) && cycle(append(path, next)) {
					return true
				}
			}
			return false
		}
		for start := range n {
			if cycle([]int32{start}) {
				return length
			}
		}
	}
}
