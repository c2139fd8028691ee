package order

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// shuffleClients gives the operations to a few clients at random, so that the operations of a client often overlap.
func shuffleClients(r *rand.Rand, h *histories.History) {
	h.ClientsOverlap = true
	clients := 1 + r.IntN(4)
	for i := range h.Operations {
		h.Operations[i].Process = int32(r.IntN(clients))
	}
}

// compareWithOracle compares FindLinearization and its proof with an oracle, on random histories with overlapping clients.
func compareWithOracle(t *testing.T, generate func(*rand.Rand) (*histories.History, model.Spec), hasOrder func(*histories.History, *model.Spec) bool) {
	t.Helper()
	var passes, brokenByClients int
	for seed := range uint64(scale.Count(t, 5000)) {
		r := rand.New(rand.NewPCG(seed, 146))
		h, spec := generate(r)
		if !hasOrder(h, &spec) {
			continue // package linear finds such violations first
		}
		shuffleClients(r, h)
		want := linear.Violated
		if hasOrder(h, &spec) {
			want = linear.Holds
			passes++
		} else {
			brokenByClients++
		}
		v := NewView(h, EveryPath)
		got := FindLinearization(&v, &spec, func(int64) bool { return false })
		if got.Answer != want {
			t.Fatalf("seed %d: got %+v, want %s:\n%s", seed, got, want, modeltest.Show(h))
		}
		if want == linear.Violated && hasOrder(onlyProof(h, got.Proof), &spec) {
			t.Fatalf("seed %d: the proof %v has an order:\n%s", seed, got.Proof, modeltest.Show(h))
		}
	}
	if min(passes, brokenByClients) < scale.Floor(t, 20) {
		t.Errorf("only %d histories pass, and only %d fail because of the order of their clients", passes, brokenByClients)
	}
}

func TestLinearizationOfRegistersAgreesWithEveryOrder(t *testing.T) {
	generate := func(r *rand.Rand) (*histories.History, model.Spec) {
		mixture := reference.LaggingMixture(r)
		mixture.Operations = 6 + r.IntN(7)
		events, _ := mixture.Events(r)
		h, err := reference.Build(events)
		if err != nil {
			t.Fatal(err)
		}
		return h, model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
	}
	compareWithOracle(t, generate, func(h *histories.History, _ *model.Spec) bool {
		return reference.Holds(h, reference.Question{Path: -1})
	})
}

func TestLinearizationOfOtherObjectsAgreesWithEveryOrder(t *testing.T) {
	generators := map[*model.Model]func(*rand.Rand) (*histories.History, model.Spec){}
	for _, m := range []*model.Model{model.Counter, model.Set, model.Queue, model.UnorderedQueue, model.Stack, model.PriorityQueue} {
		generators[m] = func(r *rand.Rand) (*histories.History, model.Spec) {
			h, _, spec := modeltest.ObjectHistory(r, m, 3, 3+r.IntN(5), r.IntN(3))
			h.Keys = []histories.Value{histories.Nil}
			h.Nodes = []string{""}
			h.Paths = []string{""}
			return h, spec
		}
	}
	for _, m := range []*model.Model{model.KeyValue, model.Bank, model.AckQueue, model.FencedLock} {
		generators[m] = func(r *rand.Rand) (*histories.History, model.Spec) {
			game := modeltest.Game{Model: m, Clients: 3, Operations: 3 + r.IntN(5), Unknown: 0.1, Values: 3 * r.IntN(2), Variant: r.IntN(2) == 0}
			h, initial := game.Play(t, r)
			return h, model.Spec{Model: m, NilReads: model.NilAbsent, Fallback: h.Data.Pack(initial)}
		}
	}
	for m, generate := range generators {
		t.Run(m.String(), func(t *testing.T) {
			compareWithOracle(t, generate, func(h *histories.History, spec *model.Spec) bool {
				program, err := model.Compile(h, NewView(h, EveryPath).Keys[0], spec, 0)
				if err != nil {
					t.Fatal(err)
				}
				return canFollow(h, program.Machine, program.Machine.Start(), program.Calls)
			})
		})
	}
}

// canFollow tries every order of some calls that keeps real time and the order of each client.
func canFollow(h *histories.History, machine model.Machine, state uint64, calls []model.Call) bool {
	for n, c := range calls {
		mustPrecede := func(other model.Call) bool {
			isSameClient := h.ClientsOverlap && h.Operations[other.Op].Process == h.Operations[c.Op].Process
			return other.Known && (isSameClient || other.Completed < c.Invoked)
		}
		if slices.ContainsFunc(calls[:n], mustPrecede) {
			continue
		}
		if after, fits := machine.Step(state, &c); fits && canFollow(h, machine, after, slices.Concat(calls[:n], calls[n+1:])) {
			return true
		}
	}
	return !slices.ContainsFunc(calls, func(c model.Call) bool { return c.Known })
}
