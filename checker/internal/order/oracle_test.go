package order

import (
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// The oracles below decide small histories from the definitions, by trying
// every order. They share nothing with the checks but the Operation type.

func TestOneOrderAgreesWithEveryOrder(t *testing.T) {
	cases := []struct {
		name string
		gen  modeltest.LagHistory
		// undecided is the share of histories, in percent, that may stay so.
		undecided int
	}{
		{"versions decide everything on one key", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Versions: true, Trouble: 6}, 3},
		{"versions decide everything across keys", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 2, Operations: 8, Versions: true, Trouble: 6}, 3},
		{"versions decide compare-and-sets", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Versions: true, CAS: true, Trouble: 3}, 12},
		{"versions tell repeated values apart", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 2, Operations: 7, Versions: true, Repeat: true, Trouble: 6}, 12},
		{"three keys fork", modeltest.LagHistory{Clients: 4, Nodes: 2, Keys: 3, Operations: 9, Versions: true, Trouble: 8}, 3},
		{"unique values on one key", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Trouble: 3}, 0},
		{"unique values across keys", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 2, Operations: 8, Trouble: 6}, 5},
		{"repeated values without versions", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Repeat: true, Trouble: 2}, 60},
		{"compare-and-sets without versions", modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, CAS: true, Trouble: 3}, 2},
	}
	for n, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(n), 7))
			count := enoughForShares(t)
			answers := map[linear.Answer]int{}
			for range count {
				h := c.gen.Make(r)
				v := NewView(h, EveryPath)
				got := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
				answers[got.Answer]++
				if got.Answer == linear.Undecided {
					continue
				}
				oracle := modeltest.Sequence{History: h, Before: modeltest.Lagging, Versions: c.gen.Versions}
				if want := oracle.Exists(); want != (got.Answer == linear.Holds) {
					t.Fatalf("oneOrder says %s (%s; %+v), trying every order says %v:\n%s", got.Answer, got.Reason, got.Flaws, want, modeltest.Show(h))
				}
			}
			if 16*answers[linear.Violated] < count || 10*answers[linear.Holds] < count {
				t.Errorf("of %d histories %v: too few of one kind to show anything", count, answers)
			}
			if 100*answers[linear.Undecided] > c.undecided*count {
				t.Errorf("of %d histories %v: more than %d %% undecided", count, answers, c.undecided)
			}
		})
	}
}

// A write that tells no version has the one that its value was read with.
func TestOneOrderWithWritesThatTellNoVersionAgreesWithEveryOrder(t *testing.T) {
	for n, gen := range []modeltest.LagHistory{
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, Versions: true, Trouble: 4},
		{Clients: 3, Nodes: 2, Keys: 2, Operations: 9, Versions: true, Trouble: 6},
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, Versions: true, CAS: true, Trouble: 4},
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 8, Versions: true, Repeat: true, Trouble: 4},
	} {
		r := rand.New(rand.NewPCG(uint64(n), 17))
		answers := map[linear.Answer]int{}
		learnt := map[linear.Answer]int{} // of histories with such a write whose versions order it
		for range enoughForShares(t) {
			h := gen.Make(r)
			for i := range h.Operations {
				if op := &h.Operations[i]; op.F != histories.Read && r.IntN(4) == 0 {
					op.Version = histories.UnknownVersion
				}
			}
			v := NewView(h, EveryPath)
			got := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
			answers[got.Answer]++
			byVersion, without := true, false
			for k, reg := range got.Registers {
				if reg == nil {
					continue
				}
				byVersion = byVersion && reg.relation == nil && reg.Undecided == ""
				for _, i := range v.Keys[k] {
					op := &h.Operations[i]
					without = without || (Writes(op) && op.Outcome == histories.Happened && !isVersionedWrite(op))
				}
			}
			if got.Answer == linear.Undecided || !byVersion {
				continue // versions are not what was looked at
			}
			if without {
				learnt[got.Answer]++
			}
			oracle := modeltest.Sequence{History: h, Before: modeltest.Lagging, Versions: true}
			if want := oracle.Exists(); want != (got.Answer == linear.Holds) {
				t.Fatalf("%+v: oneOrder says %s (%s; %+v), trying every order says %v:\n%s", gen, got.Answer, got.Reason, got.Flaws, want, modeltest.Show(h))
			}
		}
		t.Logf("%+v: %v; with a version learnt: %v", gen, answers, learnt)
		if learnt[linear.Holds] == 0 || learnt[linear.Violated] == 0 {
			t.Errorf("%+v: %v, with a version learnt: %v; too few to show anything", gen, answers, learnt)
		}
	}
}

// Where versions order the writes, what a read without a version may have seen
// is open if its value was written more than once; what the other operations
// break is broken all the same.
func TestOneOrderWithoutSomeVersionsAgreesWithEveryOrder(t *testing.T) {
	for n, gen := range []modeltest.LagHistory{
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Versions: true, Repeat: true, Trouble: 3},
		{Clients: 3, Nodes: 2, Keys: 2, Operations: 8, Versions: true, Repeat: true, Trouble: 4},
		{Clients: 3, Nodes: 2, Keys: 1, Operations: 7, Versions: true, CAS: true, Repeat: true, Trouble: 3},
	} {
		r := rand.New(rand.NewPCG(uint64(n), 13))
		answers, unplaced := map[linear.Answer]int{}, 0
		for range enoughForShares(t) {
			h := gen.Make(r)
			for i := range h.Operations {
				op := &h.Operations[i]
				if op.F == histories.Read && r.IntN(3) == 0 {
					op.Version = histories.UnknownVersion
				}
				// Several operations of unknown outcome of one value.
				if gen.CAS && op.F == histories.CAS && r.IntN(2) == 0 {
					op.Outcome, op.Completed, op.Version, op.Return = histories.Unknown, histories.Open, histories.UnknownVersion, histories.OpenTime
				}
			}
			v := NewView(h, EveryPath)
			got := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
			answers[got.Answer]++
			for _, reg := range got.Registers {
				if reg != nil && reg.unplaced != "" && got.Answer == linear.Violated {
					unplaced++
				}
			}
			if got.Answer == linear.Undecided {
				continue
			}
			oracle := modeltest.Sequence{History: h, Before: modeltest.Lagging, Versions: true}
			if want := oracle.Exists(); want != (got.Answer == linear.Holds) {
				t.Fatalf("%+v: oneOrder says %s (%s; %+v), trying every order says %v:\n%s", gen, got.Answer, got.Reason, got.Flaws, want, modeltest.Show(h))
			}
		}
		t.Logf("%+v: %v; violated though a read has no place: %d", gen, answers, unplaced)
		if unplaced == 0 {
			t.Errorf("%+v: %v: none is violated though a read has no place", gen, answers)
		}
	}
}

// Where all values differ and there are no compare-and-sets, the rules need no search,
// whatever versions are missing.
func TestRulesAloneDecideWritesOfDifferentValues(t *testing.T) {
	answers := map[linear.Answer]int{}
	for seed := range 2 * fuzzHistories(t) {
		r := rand.New(rand.NewPCG(uint64(seed), 19))
		h := modeltest.LagHistory{Clients: 2 + r.IntN(3), Nodes: 1 + r.IntN(2), Keys: 1, Operations: 5 + r.IntN(5), Versions: true, Trouble: 6}.Make(r)
		for i := range h.Operations {
			op := &h.Operations[i]
			if r.IntN(2) == 0 {
				op.Version = histories.UnknownVersion
			}
		}
		v := NewView(h, EveryPath)
		reg := Find(&v, &model.Spec{Model: model.Register, NilReads: model.NilAbsent}, histories.Open).Registers[0].byRules()
		if reg.relation == nil {
			continue // versions give the whole order
		}
		got := linear.Holds
		switch {
		case len(reg.Flaws) > 0:
			got = linear.Violated
		case reg.Undecided != "":
			got = linear.Undecided
		}
		answers[got]++
		oracle := modeltest.Sequence{History: h, Before: modeltest.Lagging, Versions: true}
		if want := oracle.Exists(); got == linear.Undecided || want != (got == linear.Holds) {
			t.Fatalf("seed %d: the rules say %s (%s; %+v), trying every order says %v:\n%s", seed, got, reg.Undecided, reg.Flaws, want, modeltest.Show(h))
		}
	}
	t.Log(answers)
}

// Where no read of any key is stale, the graph across keys is not asked. It
// would find nothing, whatever else is odd.
func TestGraphOfFreshKeysSorts(t *testing.T) {
	for n, gen := range []modeltest.LagHistory{
		{Clients: 3, Nodes: 1, Keys: 2, Operations: 9, Versions: true},
		{Clients: 4, Nodes: 2, Keys: 3, Operations: 12, Versions: true},
		{Clients: 4, Nodes: 2, Keys: 2, Operations: 9, Versions: true, CAS: true, Trouble: 8},
		{Clients: 4, Nodes: 2, Keys: 3, Operations: 10, Versions: true, Repeat: true, Trouble: 8},
		{Clients: 3, Nodes: 2, Keys: 2, Operations: 8, Trouble: 8},
	} {
		r := rand.New(rand.NewPCG(uint64(n), 29))
		fresh := 0
		for range fuzzHistories(t) {
			h := gen.Make(r)
			v := NewView(h, EveryPath)
			res := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
			if len(res.Flaws) > 0 || res.Reason != "" || !allFresh(res.Registers) {
				continue
			}
			fresh++
			if !newGraph(res.resolver, res.Registers, nil).sortTopologically() {
				t.Fatalf("no read is stale, and yet there is a cycle:\n%s", modeltest.Show(h))
			}
		}
		t.Logf("%+v: %d fresh", gen, fresh)
		if fresh == 0 && gen.Versions {
			t.Errorf("%+v: no history was fresh", gen)
		}
	}
}

// enoughForShares is a number of histories among which rare kinds arise at every scale.
func enoughForShares(t *testing.T) int { return max(250, fuzzHistories(t)/4) }
