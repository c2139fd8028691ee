package verify_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func objectsOf(h *histories.History) verify.Objects {
	isAdd := func(op histories.Operation) bool { return op.F == histories.Add }
	return verify.Objects{
		AreSets: slices.ContainsFunc(h.Operations, isAdd), Path: verify.AllPaths,
		Initial: func(int32) histories.Datum { return h.Data.Pack(histories.Nil) },
	}
}

// eachOrder visits every order of the operations that succeeded, with any of the writes of unknown outcome.
func eachOrder(h *histories.History, visit func([]int32)) {
	var extend func(order []int32)
	extend = func(order []int32) {
		isComplete := true
		for i := range int32(len(h.Operations)) {
			op := &h.Operations[i]
			mayHaveHappened := op.Outcome == histories.Happened || (op.Outcome == histories.Unknown && op.F != histories.Read)
			if mayHaveHappened && !slices.Contains(order, i) {
				isComplete = isComplete && op.Outcome == histories.Unknown
				extend(append(order, i))
			}
		}
		if isComplete {
			visit(order)
		}
	}
	extend(nil)
}

// lowestStaleness offers the verifier every order. It returns verify.UnknownStaleness if the verifier refuses them all.
func lowestStaleness(h *histories.History) time.Duration {
	lowest := verify.UnknownStaleness
	eachOrder(h, func(order []int32) {
		staleness, _ := verify.OrderedLag(h, objectsOf(h), order)
		lowest = min(lowest, staleness)
	})
	return lowest
}

func TestSomeOrderIsAcceptedExactlyIfOrderedLagHolds(t *testing.T) {
	t.Parallel()
	counts := map[bool]int{}
	for seed := range uint64(scale.Count(t, 20_000)) {
		random := rand.New(rand.NewPCG(seed, 1))
		mixture := reference.RandomMixture(random)
		mixture.Operations = 5
		mixture.Wrong = 0.3
		events, _ := mixture.Events(random)
		h, err := reference.Build(events)
		if err != nil {
			t.Fatal(err)
		}
		holds := reference.Holds(h, reference.Question{Lag: true, Path: -1})
		counts[holds]++
		if isAccepted := lowestStaleness(h) != verify.UnknownStaleness; isAccepted != holds {
			t.Fatalf("seed %d: ordered lag holds: %v, but some order is accepted: %v\n%v", seed, holds, isAccepted, events)
		}
	}
	if 5*min(counts[true], counts[false]) < max(counts[true], counts[false]) {
		t.Errorf("the histories are too one-sided: %v", counts)
	}
}

func TestTheLowestStalenessOfAnyOrder(t *testing.T) {
	t.Parallel()
	const refused = verify.UnknownStaleness
	for story, want := range map[string]time.Duration{
		"1s a write x 1; 2s a write x 2; 5s b read x 1":                           3 * time.Second,
		"1s..3s a write x 1; 2s..3s a write x 2; 5s b read x 1":                   0,
		"1s a write x 1; 2s a write x 2 info; 3s a read x 2; 5s b read x 1":       2 * time.Second,
		"1s a write x 1; 2s a write x 2; 3s final-reads; 5s b read x 1":           refused,
		"1s a write x 1; 2s a write y 1; 3s b read y 1; 4s b read x nil":          refused,
		"1s a write x 1; 2s a delete x nil; 6s b read x 1":                        4 * time.Second,
		`1s a append x "p"; 2s a append x "q"; 3s b read x "p"`:                   time.Second,
		`1s a append x "p"; 2s a append x "q"; 3s b read x "q"`:                   refused,
		`1s a append x 1; 2s a append x 2; 3s b read x [1 2]`:                     0,
		`1s a append x 1; 2s a append x 2; 3s b read x [2 1]`:                     refused,
		"1s a add x 1; 2s a add x 2; 4s b read x [1]":                             2 * time.Second,
		"1s a add x 1; 2s a add x 2; 4s b read x [2]":                             refused,
		"1s a add x 1; 2s a add x 2; 4s b read x [1 1]; 5s b read x [1 2 3]":      refused,
		"1s a add x 1; 2s a add x 1; 3s final-reads; 4s b read x [1]":             0,
		"1s a write x 1 version=2; 2s a write x 2 version=1; 3s b read x 2":       refused,
		"1s a write x 1; 2s a cas x [2 3]; 3s b read x 3":                         refused,
		"1s a write x 1; 2s a write x 2 fail; 3s b read x 2":                      refused,
		"1s a write x 1; 2s a write x 2; 3s b read x 2; 4s c read x 1 path=cache": 2 * time.Second,
	} {
		if got := lowestStaleness(script.History(t, "default lasts=0s", story)); got != want {
			t.Errorf("%s: got %v, want %v", story, got, want)
		}
	}
}

func TestAnOrderMustKeepTheOrderOfAClientWhoseOperationsSeemToOverlap(t *testing.T) {
	t.Parallel()
	h := script.History(t, "1s..3s a write x 1; 2s..3s a write x 2; 5s b read x 1")
	h.Operations[1].Process = h.Operations[0].Process
	h.ClientsOverlap = true
	if got := lowestStaleness(h); got != 2*time.Second {
		t.Errorf("got %v, want 2 s", got)
	}
}

func TestAnOrderMustHaveEachOperationOnce(t *testing.T) {
	t.Parallel()
	h := script.History(t, "write x 1; read x 1; read y nil")
	for _, order := range [][]int32{nil, {0, 1}, {0, 1, 1, 2}, {0, 1, 2, 3}} {
		if _, err := verify.OrderedLag(h, objectsOf(h), order); err == nil {
			t.Errorf("the order %v is accepted", order)
		}
	}
	if err := verify.StalenessWithin(h, objectsOf(h), [][]int32{{0, 1, 2}, nil}, time.Hour); err == nil {
		t.Error("the order of a key may have operations of another key")
	}
}

func TestALimitOnStalenessIsConfirmedOnlyIfTheOrderKeepsIt(t *testing.T) {
	t.Parallel()
	h := script.History(t, "default lasts=0s; 1s a write x 1; 2s a write x 2; 3s b read x 2; 5s b read x 1")
	for limit, isKept := range map[time.Duration]bool{3 * time.Second: true, 3*time.Second - 1: false} {
		if err := verify.StalenessWithin(h, objectsOf(h), [][]int32{{0, 3, 1, 2}}, limit); (err == nil) != isKept {
			t.Errorf("limit %v: got %v", limit, err)
		}
	}
}

func TestOnlyTheFirstOperationThatAReadMissedNeedsATime(t *testing.T) {
	t.Parallel()
	const unknown = verify.UnknownStaleness
	for _, test := range []struct {
		story   string
		untimed int // the index of the operation without times
		order   []int32
		want    time.Duration
	}{
		{"1s a write x 1; 2s a write x 2; 3s a write x 3; 5s b read x 1", 2, []int32{0, 3, 1, 2}, 3 * time.Second},
		{"1s a write x 1; 2s a write x 2; 3s a write x 3; 5s b read x 1", 1, []int32{0, 3, 1, 2}, unknown},
		{"1s a write x 1; 2s..4s a write x 2; 3s c read x 2; 5s b read x 1", 1, []int32{0, 3, 1, 2}, 2 * time.Second},
		{"1s a write x 1; 2s a write x 2; 3s c read x 2; 5s b read x 1", 1, []int32{0, 3, 1, 2}, unknown},
		{"1s a write x 1; 2s a write x 2; 3s a write x 3; 4s b read x 1; 5s b read x 2", 2, []int32{0, 3, 1, 4, 2}, unknown},
	} {
		h := script.History(t, "default lasts=0s", test.story)
		h.Operations[test.untimed].Call = histories.UnknownTime
		h.Operations[test.untimed].Return = histories.UnknownTime
		got, err := verify.OrderedLag(h, objectsOf(h), test.order)
		if err != nil || got != test.want {
			t.Errorf("%s, without times of operation %d: got %v and %v, want %v", test.story, test.untimed, got, err, test.want)
		}
	}
}

func TestNoClaimAboutARandomHistoryIsRefused(t *testing.T) {
	t.Parallel()
	histories := scale.Count(t, 50_000)
	confirmed := map[verdicts.About]int{}
	for seed := range uint64(histories) {
		random := rand.New(rand.NewPCG(seed, 2))
		events, log := reference.LaggingMixture(random).Events(random)
		h, err := reference.Build(events)
		if err != nil {
			t.Fatal(err)
		}
		if seed%4 > 0 {
			log = nil
		}
		v, err := checker.CheckWithLog(t.Context(), h, log, checker.Options{Promise: checker.OrderedLag})
		if err != nil {
			continue // the history has nothing to check
		}
		for _, verification := range v.Facts.Verifications {
			confirmed[verification.About]++
			if verification.Refusal != "" {
				t.Errorf("seed %d: %s: %s\n%v", seed, verification.About, verification.Refusal, events)
			}
		}
	}
	for _, about := range []verdicts.About{verdicts.AboutLevel, verdicts.AboutStaleness, verdicts.AboutLostWrites, verdicts.AboutDivergence} {
		if 20*confirmed[about] < histories {
			t.Errorf("only %d of %d histories have a claim about %s", confirmed[about], histories, about)
		}
	}
}
