package linear

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// certified runs a search, and checks the order that it found.
func certified(t *testing.T, h *histories.History, ops []int32, s *model.Spec, w *searchWindow) Answer {
	t.Helper()
	r := w.walkHistory(context.Background())
	if r.answer == Holds {
		if err := model.Certify(h, ops, s, 0, w.finalOrder()); err != nil {
			t.Fatalf("%+v: the search found an order that is none: %v", w.use, err)
		}
	}
	return r.answer
}

// TestOracleEachWidth holds narrow beams, which have to go back often, against the
// search that leaves nothing out, and short histories against the definition.
func TestOracleEachWidth(t *testing.T) {
	for _, m := range modeltest.Basic {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			n, illegal := modeltest.Histories(t)/2, 0
			for seed := range n {
				r := rand.New(rand.NewPCG(uint64(seed), 15))
				operations := 3 + r.IntN(8)
				if seed%4 == 0 && !modeltest.IsQueue(m) { // of which the whole search holds too few
					operations = 20 + r.IntN(80) // enough for several points to return to
				}
				h, ops := modeltest.RandomHistory(r, m, 2+r.IntN(5), operations, 2+r.IntN(3))
				s := model.Spec{Model: m, NilReads: model.NilAbsent}
				if strings.HasSuffix(m.Name, "register") && r.IntN(2) == 0 {
					s.Fallback = h.Data.Pack(histories.Int(1)) // which is written too
				}
				p, err := model.Compile(h, ops, &s, 0)
				if err != nil {
					t.Fatal(err)
				}
				search := func(width int) Answer {
					w := newWindow(&p, &searchBudget{memory: DefaultMemory}, allReductions, width)
					return certified(t, h, ops, &s, w)
				}
				want := search(everything)
				if len(p.Calls) <= 7 && everyOrder(&p) != (want == Holds) {
					t.Fatalf("seed %d: the whole search says %v, all orders do not", seed, want)
				}
				for _, width := range []int{1, 2, beamWidth} {
					if got := search(width); got != want {
						t.Fatalf("seed %d: %v with width %d, %v without a bound", seed, got, width, want)
					}
				}
				if want == Violated {
					illegal++
				}
			}
			t.Logf("%d of %d histories are illegal", illegal, n)
			if n >= 500 && illegal*12 < n {
				t.Errorf("%d of %d histories were illegal; below a twelfth the agreement means little", illegal, n)
			}
		})
	}
}

// crowd is a linearizable history of one cas-register.
type crowd struct {
	clients, operations, values int
	unknown                     int // percent of the updates
}

// history plays the crowd. Half the operations are reads, and half the others
// compare-and-sets of the value that stands. What is unknown took effect in its
// time, will do so later, or never does.
func (g crowd) history(r *rand.Rand) (*histories.History, []int32) {
	const idle = -1
	var (
		h        = &histories.History{Functions: []string{"read", "write", "cas"}}
		busy     = slices.Repeat([]int{idle}, g.clients)
		applied  = make([]bool, g.clients)
		late     []int
		state    histories.Datum
		position int32
	)
	apply := func(op *histories.Operation) bool {
		switch {
		case op.F == histories.Read:
			op.Result = state
		case op.F == histories.Write:
			state = op.Argument
		case op.Argument == state:
			state = op.Result
		default:
			return false
		}
		return true
	}
	invent := func() histories.Operation {
		op := histories.Operation{Invoked: position, Completed: histories.Open, Version: histories.UnknownVersion}
		value := histories.Datum(1 + r.IntN(g.values))
		switch r.IntN(4) {
		case 0:
			op.F, op.Argument = histories.Write, value
		case 1:
			op.F, op.Argument, op.Result = histories.CAS, state, value
		}
		return op
	}
	for len(h.Operations) < g.operations || slices.ContainsFunc(busy, func(op int) bool { return op != idle }) {
		if len(late) > 0 && r.IntN(10*g.clients) == 0 {
			n := r.IntN(len(late))
			apply(&h.Operations[late[n]])
			late = slices.Delete(late, n, n+1)
		}
		c := r.IntN(g.clients)
		if busy[c] == idle {
			if len(h.Operations) < g.operations {
				busy[c], applied[c] = len(h.Operations), false
				h.Operations = append(h.Operations, invent())
				position++
			}
			continue
		}
		switch op := &h.Operations[busy[c]]; {
		case applied[c]:
			op.Completed = position
			position++
			busy[c] = idle
		case op.F != histories.Read && r.IntN(100) < g.unknown:
			op.Outcome = histories.Unknown
			switch r.IntN(4) {
			case 0:
			case 1:
				late = append(late, busy[c])
			default:
				apply(op)
			}
			busy[c] = idle
		default:
			op.Outcome = histories.Happened
			if !apply(op) {
				op.Outcome = histories.Failed
			}
			applied[c] = true
		}
	}
	ops := make([]int32, len(h.Operations))
	for i := range ops {
		ops[i] = int32(i)
	}
	return h, ops
}

// spoil replaces some reads by random values.
func (g crowd) spoil(r *rand.Rand, h *histories.History, reads int) {
	for range reads {
		if op := &h.Operations[r.IntN(len(h.Operations))]; op.F == histories.Read {
			op.Result = histories.Datum(1 + r.IntN(g.values))
		}
	}
}

// TestOracleRefuted holds narrow beams against the search that leaves nothing out on
// histories long enough that a stretch of them is refuted.
func TestOracleRefuted(t *testing.T) {
	n, compared, illegal, refuted := modeltest.Histories(t)/4, 0, 0, 0
	for seed := range n {
		r := rand.New(rand.NewPCG(uint64(seed), 16))
		g := crowd{2 + r.IntN(5), 40 + r.IntN(160), 2 + r.IntN(12), r.IntN(12)}
		h, ops := g.history(r)
		spoiled := r.IntN(3)
		g.spoil(r, h, spoiled)
		p, err := model.Compile(h, ops, &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, 0)
		if err != nil {
			t.Fatal(err)
		}
		want := Holds
		if spoiled > 0 {
			want = newWindow(&p, &searchBudget{memory: 1 << 20}, allReductions, everything).walkHistory(context.Background()).answer
		}
		if want == Undecided {
			continue
		}
		compared++
		if want == Violated {
			illegal++
		}
		for _, width := range []int{1, 2, beamWidth} {
			w := newWindow(&p, &searchBudget{memory: DefaultMemory}, allReductions, width)
			if got := w.walkHistory(context.Background()); got.answer != want {
				t.Fatalf("seed %d: %v (%s) with width %d, want %v", seed, got.answer, got.reason, width, want)
			}
			if want == Violated && w.cut {
				refuted++
			}
		}
	}
	t.Logf("%d of %d histories compared, %d illegal, %d times a stretch was refuted", compared, n, illegal, refuted)
	if n >= 500 && (illegal*10 < n || refuted*20 < n) {
		t.Errorf("of %d histories %d were illegal, and %d times a stretch was refuted; so few mean little", n, illegal, refuted)
	}
}

// What was left out need not have used the open calls that all others used, so a
// proof must not rest on their being gone.
func TestRefuteLeavesOpenCallsToWhatWasLeftOut(t *testing.T) {
	const rest = "1s..4s write 1; 2s..3s read 1; 5s..6s write 2; 7s..8s read 1"
	for _, c := range []struct {
		history string
		want    bool
	}{
		{"0s write 1 pending; " + rest, false},
		{"0s write 3 pending; " + rest, true},
	} {
		w := newWindow(timedProgram(t, model.Register, c.history), &searchBudget{memory: DefaultMemory}, allReductions, beamWidth)
		for range 2 {
			w.passNextCompletion(context.Background())
		}
		from := searchCheckpoint{searchPosition: w.searchPosition}
		from.supply = make([]uint32, len(w.supply)) // all used
		w.beam.trouble = len(w.returns)
		if _, got := w.proveDeadEnd(context.Background(), &from); got != c.want {
			t.Errorf("%s: refuted %v, want %v", c.history, got, c.want)
		}
	}
}

// With few values, many clients and many unknown outcomes, there are far too many
// configurations to keep all; the beam finds an order all the same.
func TestCrowdsAreDecided(t *testing.T) {
	sizes := []int{500, 1000}
	if scale.Full(t) {
		sizes = append(sizes, 10_000)
	}
	for _, operations := range sizes {
		for _, clients := range []int{5, 20, 60} {
			for _, unknown := range []int{0, 5, 20} {
				g := crowd{clients, operations, 5, unknown}
				t.Run(fmt.Sprintf("%d operations/%d clients/%d%% unknown", operations, clients, unknown), func(t *testing.T) {
					h, ops := g.history(rand.New(rand.NewPCG(1, 77)))
					s := model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
					p, err := model.Compile(h, ops, &s, 0)
					if err != nil {
						t.Fatal(err)
					}
					w := newWindow(&p, &searchBudget{memory: DefaultMemory}, allReductions, beamWidth)
					if got := certified(t, h, ops, &s, w); got != Holds {
						t.Error(got)
					}
				})
			}
		}
	}
}
