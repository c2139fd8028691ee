package order

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestALeapLeavesNoOrder(t *testing.T) {
	leaps := 0
	for seed := range scale.Count(t, 1500) {
		r := rand.New(rand.NewPCG(uint64(seed), 97))
		h := modeltest.LagHistory{Clients: 3, Nodes: 1 + seed%2, Keys: 1, Operations: 8, CAS: seed%3 == 0, Repeat: true, Trouble: 2}.Make(r)
		v := NewView(h, EveryPath)
		p, err := model.Compile(h, v.Keys[0], &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}, 0)
		if err != nil {
			t.Fatal(err)
		}
		l := findLeap(p.Calls, 0, func(c *model.Call) Observer { return ObserverOf(h, &h.Operations[c.Op]) })
		if l == nil {
			continue
		}
		leaps++
		read, floor, earlier := &h.Operations[l.Read], &h.Operations[l.Floor], &h.Operations[l.Earlier]
		wrong := modeltest.EveryLaggingOrder(h, &p) || !earlier.Precedes(read) || model.Written(floor) != earlier.Result || ObserverOf(h, earlier) != l.Observer
		for i := range h.Operations {
			if w := &h.Operations[i]; Writes(w) && model.Written(w) == read.Result && !read.Precedes(w) {
				wrong = wrong || !w.Precedes(floor) || l.Last == noOp || w.Completed > h.Operations[l.Last].Completed
			}
		}
		if wrong {
			t.Fatalf("seed %d: %+v is not true of\n%s", seed, l, modeltest.Show(h))
		}
	}
	if leaps < scale.Floor(t, 20) {
		t.Errorf("only %d leaps", leaps)
	}
}

func TestProofsOfNoOrderAreShortWhereValuesRepeat(t *testing.T) {
	following := modeltest.InTurn(30, "write 1; 7: read 1; write 2; 7: read 2")
	for name, c := range map[string]struct {
		history string
		want    []int32
		reads   int
	}{
		"a phantom":     {following + "; write 3; 7: read 3; 7: read 4; write 4", nil, 0},
		"a late leap":   {following + "; 7: read 1; write 1", []int32{116, 118, 119, 120}, 60},
		"among updates": {following + "; cas [1 3]; write 1", []int32{118, 120}, 0},
	} {
		v := NewView(script.History(t, script.Untimed, c.history), EveryPath)
		s := &model.Spec{Model: model.CASRegister, NilReads: model.NilAbsent}
		res := Find(&v, s, histories.Open)
		if len(res.Flaws) != 1 {
			t.Fatalf("%s: flaws %+v, want one", name, res.Flaws)
		}
		f := res.Flaws[0]
		if len(f.Ops) > 4 || (c.want != nil && !slices.Equal(f.Ops, c.want)) || (f.Leap != nil) != (c.reads > 0) || (f.Leap != nil && f.Leap.Reads != c.reads) {
			t.Errorf("%s: %+v with %+v, want %v after %d reads", name, f, f.Leap, c.want, c.reads)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		want := linear.Undecided
		if f.Kind == verdicts.KindPhantom { // it needs no search
			want = linear.Violated
		}
		if got := FindContext(ended, &v, s, histories.Open).Answer; got != want {
			t.Errorf("%s: %s without time to search", name, got)
		}
	}
}

func TestTheInitialValueIsInReachUntilAWriteWasSeen(t *testing.T) {
	for history, want := range map[string]bool{"write 1; 7: read 1; 7: read nil": true, "write 1; write nil; 7: read nil; 7: read 1": false} {
		v := NewView(script.History(t, script.Untimed, history), EveryPath)
		r := newResolver(&v, &model.Spec{Model: model.Register, NilReads: model.NilAbsent})
		if l := findLeap(r.callsOf(&registerOrder{}), 0, r.observerOf); (l != nil) != want {
			t.Errorf("%s: %+v", history, l)
		}
	}
}

func TestAProofEndsWhereTheSearchWasStuck(t *testing.T) {
	v := NewView(script.History(t, script.Untimed, "0s..1s write 1; 2s..6s read 1; 3s..7s write 3; 4s..5s read 2; 8s..9s write 2"), EveryPath)
	r, reg := newResolver(&v, &model.Spec{Model: model.Register, NilReads: model.NilAbsent}), &registerOrder{}
	s := r.orderSearch(reg, r.callsOf(reg))
	s.Run(Steps)
	if got := r.failingPrefix(reg, s); len(got) != 3 || got[1].Op != 2 || got[1].Known || got[2].Op != 3 {
		t.Errorf("%+v, want the first write, the second without its outcome, and the wrong read", got)
	}
	// A search that has not run is stuck at the first call, which is no violation.
	if got := r.failingPrefix(reg, r.orderSearch(reg, s.calls)); len(got) != 5 {
		t.Errorf("%+v, want all calls", got)
	}
}
