package linear

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestWitnessesOfAMutex(t *testing.T) {
	inTurn := func(first string, times int, last string) string {
		return first + strings.Repeat("; release nil; acquire nil", times) + last
	}
	for _, c := range []struct {
		name, history, kind string
		held                bool
		witness             []int32
		omitted             int
	}{
		{"held at first", "0s..1s acquire nil", "lock acquired while it was held", true, []int32{0}, 0},
		{"free at first", "0s..1s release nil", "lock released while it was free", false, []int32{0}, 0},
		{"two holders, late", inTurn("acquire nil", 500, "; acquire nil"), "lock acquired while it was held", false, []int32{1000, 1001}, 0},
		{"two releases, late", inTurn("acquire nil", 500, "; release nil; release nil"), "lock released while it was free", false, []int32{1001, 1002}, 0},
		{
			"an unknown release is used twice",
			inTurn("acquire nil; release nil pending; acquire nil", 50, "; acquire nil"),
			"lock acquired while it was held (53 acquires completed, and only 51 releases can have come among them)", false, []int32{98, 99, 100, 101, 102, 103}, 98,
		},
		{
			"a pending acquire is needed before it completes",
			"0s..1s acquire nil; 2s release nil pending; 3s..4s acquire nil; 5s..14s acquire nil; 6s..7s release nil; 8s..9s release nil; 10s..11s acquire nil; 12s..13s acquire nil",
			model.ViolationOrder, false, nil, 0,
		},
	} {
		h := script.History(t, script.Untimed, c.history)
		r := Check(context.Background(), h, oneKey(h), model.Spec{Model: model.Mutex, Fallback: h.Data.Pack(histories.Bool(c.held))}, Options{})
		if r.Answer != Violated || (r.ConfirmedBy == verdicts.EnginePorcupine) != (c.omitted == 0) {
			t.Fatalf("%s: %v %s, confirmed by %q", c.name, r.Answer, r.Reason, r.ConfirmedBy)
		}
		if f := r.Failures[0]; f.Kind != c.kind || (c.witness != nil && !slices.Equal(f.Witness, c.witness)) || f.Omitted != c.omitted {
			t.Errorf("%s: %s: %v and %d others", c.name, f.Kind, f.Witness, f.Omitted)
		}
	}
}

// The system's log can show that calls happened which never returned. They all end together.
func TestAMutexWithCallsThatNeverReturned(t *testing.T) {
	h, ops := register(
		move{f: histories.Release, invoked: 0, completed: never, outcome: histories.Happened},
		move{f: histories.Release, invoked: 1, completed: never, outcome: histories.Happened},
		move{f: histories.Acquire, invoked: 2, completed: never, outcome: histories.Happened},
		move{f: histories.Acquire, invoked: 3, completed: never, outcome: histories.Happened},
	)
	for n, want := range map[int]Answer{3: Violated, 4: Holds} {
		if r := Check(context.Background(), h, [][]int32{ops[:n]}, model.Spec{Model: model.Mutex}, Options{}); r.Answer != want {
			t.Errorf("%d calls: %v %s", n, r.Answer, r.Reason)
		}
	}
}

func TestAMutexWithThousandsOfWaiters(t *testing.T) {
	for stolen, want := range map[int]Answer{-1: Holds, 4000: Violated} {
		h, ops := queueAtLock(5000, stolen)
		r := Check(context.Background(), h, [][]int32{ops}, model.Spec{Model: model.Mutex}, Options{})
		if r.Answer != want || r.Engine != verdicts.EngineFast || (want == Violated && len(r.Failures[0].Witness) > 24) {
			t.Errorf("stolen by %d: %v %s by %s, %+v", stolen, r.Answer, r.Reason, r.Engine, r.Failures)
		}
	}
}

// Acquires and releases at random times have more kinds of trouble than a lock with one fault.
func TestTheRuleOfAMutexAgreesWithTheSearch(t *testing.T) {
	answers := map[Answer]int{}
	for seed := range modeltest.Histories(t) * 4 {
		r := rand.New(rand.NewPCG(uint64(seed), 36))
		moves, positions := make([]move, 2+r.IntN(30)), r.Perm(64)
		for i := range moves {
			m := move{f: histories.Acquire + histories.Func(i%2), outcome: histories.Happened}
			at := 3*i + r.IntN(8)
			m.invoked, m.completed = int32(64*at+positions[2*i]), int32(64*(at+1+r.IntN(1+r.IntN(9)))+positions[2*i+1])
			if r.IntN(15) == 0 {
				m.outcome, m.completed = histories.Unknown, never
			}
			moves[i] = m
		}
		slices.SortFunc(moves, func(a, b move) int { return int(a.invoked - b.invoked) })
		h, ops := register(moves...)
		s := model.Spec{Model: model.Mutex, Fallback: h.Data.Pack(histories.Bool(r.IntN(8) == 0))}
		got := Check(context.Background(), h, [][]int32{ops}, s, Options{Engine: verdicts.EngineFast})
		if want := Check(context.Background(), h, [][]int32{ops}, s, Options{Engine: verdicts.EngineWindowed}); got.Answer != want.Answer {
			t.Fatalf("seed %d: the rule says %v %s, the search %v", seed, got.Answer, got.Reason, want.Answer)
		}
		answers[got.Answer]++
	}
	if 5*min(answers[Holds], answers[Violated]) < max(answers[Holds], answers[Violated]) {
		t.Errorf("one answer was hardly tried: %v", answers)
	}
}
