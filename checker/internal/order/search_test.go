package order

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestOrderSearchAgreesWithEveryOrder(t *testing.T) {
	for _, m := range []*model.Model{model.Register, model.CASRegister, model.RisingRegister, model.Counter, model.Set} {
		for _, values := range []int{0, 3} {
			t.Run(fmt.Sprintf("%s, %d values", m, values), func(t *testing.T) {
				t.Parallel()
				answers := map[linear.Answer]int{}
				for seed := range fuzzHistories(t) / 2 {
					r := rand.New(rand.NewPCG(uint64(seed), 61))
					from := m
					if m == model.RisingRegister {
						from = model.VersionedRegister
					}
					h, ops := modeltest.RandomHistory(r, from, 2+r.IntN(3), 2+r.IntN(6), values)
					h.Nodes = []string{"", "a", "b"}
					for i := range h.Operations {
						op := &h.Operations[i]
						op.Node = int16(r.IntN(3))
						if r.IntN(3) == 0 {
							op.Version = histories.UnknownVersion
						}
					}
					p, err := model.Compile(h, ops, &model.Spec{Model: m, NilReads: model.NilAbsent}, 0)
					if err != nil {
						t.Fatal(err)
					}
					s := NewSearch(p.Machine, p.Calls, func(c *model.Call) Observer { return ObserverOf(h, &h.Operations[c.Op]) })
					got := s.Run(Steps)
					answers[got]++
					if want := modeltest.EveryLaggingOrder(h, &p); want != (got == linear.Holds) {
						t.Fatalf("seed %d: the search says %s, trying every order %v:\n%s", seed, got, want, modeltest.Show(h))
					}
				}
				if fuzzHistories(t) >= 200 && (answers[linear.Violated] == 0 || answers[linear.Holds] == 0) {
					t.Errorf("%v: too few of one kind", answers)
				}
			})
		}
	}
}

// The search keeps its bounds, and says so.
func TestTheOrderSearchGivesUp(t *testing.T) {
	search := func(operations string) *Search {
		h := script.History(t, script.Untimed, operations)
		v := NewView(h, EveryPath)
		p, err := model.Compile(h, v.Keys[0], &model.Spec{Model: model.Register, NilReads: model.NilAbsent}, 0)
		if err != nil {
			t.Fatal(err)
		}
		return NewSearch(p.Machine, p.Calls, func(c *model.Call) Observer { return ObserverOf(h, &h.Operations[c.Op]) })
	}
	for steps, want := range map[int]linear.Answer{1: linear.Undecided, 100: linear.Holds} {
		if got := search("0s..1s write 1; 2s..3s write 2; 4s..5s 7: read 1; 6s..7s 7: read 2").Run(steps); got != want {
			t.Errorf("%d steps: %s, want %s", steps, got, want)
		}
	}
	if got := search(modeltest.InTurn(MaxCalls+1, "write 1")).Run(Steps); got != linear.Undecided {
		t.Errorf("%d operations: %s, want undecided", MaxCalls+1, got)
	}
}

// What is given as the proof that there is no order has one as soon as any of its
// operations is forgotten.
func TestTheProofThatThereIsNoOrderIsMinimal(t *testing.T) {
	proofs := 0
	for seed := range fuzzHistories(t) {
		r := rand.New(rand.NewPCG(uint64(seed), 67))
		h := modeltest.LagHistory{Clients: 3, Nodes: 2, Keys: 1, Operations: 9, CAS: true, Repeat: true, Trouble: 3}.Make(r)
		v := NewView(h, EveryPath)
		res := Find(&v, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, histories.Open)
		reg := res.Registers[0]
		if reg.before == nil || len(reg.Flaws) == 0 {
			continue // the rules decided, or there is an order
		}
		proofs++
		proof := res.resolver.shrinkProof(reg, res.resolver.callsOf(reg))
		if modeltest.EveryLaggingOrder(h, &model.Program{Machine: model.RegisterMachine{}, Calls: proof}) {
			t.Fatalf("seed %d: %+v has an order, of\n%s", seed, proof, modeltest.Show(h))
		}
		for n := range proof {
			rest, forgot := model.ForgetRange(proof, n, n+1, noOp)
			if forgot && !modeltest.EveryLaggingOrder(h, &model.Program{Machine: model.RegisterMachine{}, Calls: rest}) {
				t.Fatalf("seed %d: %+v does not need number %d, of\n%s", seed, proof, n, modeltest.Show(h))
			}
		}
	}
	t.Log(proofs, "proofs")
}

// The order that was found holds a state for each write, and the reads are where they
// saw it.
func TestTheOrderThatWasFoundIsAdopted(t *testing.T) {
	v := NewView(script.History(t, script.Untimed, "write 1; write 1; read 1; write 2; read 2; write 3; read 3"), EveryPath)
	res := Find(&v, &model.Spec{Model: model.Register, NilReads: model.NilAbsent}, histories.Open)
	if reg := res.Registers[0]; reg.before == nil || len(reg.states) != 5 || !slices.Equal(res.resolver.stateOf[3:], []int32{3, 3, 4, 4}) {
		t.Errorf("%+v, seen %v; want 5 states that were found by the search", reg, res.resolver.stateOf)
	}
}
