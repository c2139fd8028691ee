package checker_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// laggingObject is a kind of object whose state follows from a list of numbers, one for each update.
type laggingObject struct {
	model checker.Model
	// number chooses the number of the nth update. update and read return steps of a story without their keys.
	number func(r *rand.Rand, n int) int
	update func(numbers []int, isAnswered bool) (function, value string)
	read   func(numbers []int) (function, value string)
}

func sumOf(numbers []int) (sum int) {
	for _, n := range numbers {
		sum += n
	}
	return sum
}

func lastOf(numbers []int) int { return slices.Concat([]int{0}, numbers)[len(numbers)] }

// userCell is a user's model of a register, whose read is not called "read".
var userCell = checker.NewModel(checker.Definition[int64]{
	Name: "cell", Reads: []string{"look"}, Updates: []string{"store"},
	Step: func(held int64, op checker.Op) (int64, bool) {
		if op.F == "store" {
			stored, _ := op.Input.AsInt()
			return stored, true
		}
		seen, _ := op.Output.AsInt()
		return held, seen == held
	},
})

func laggingObjects() map[string]laggingObject {
	one := func(*rand.Rand, int) int { return 1 }
	unique := func(_ *rand.Rand, n int) int { return n + 1 }
	signed := func(r *rand.Rand, _ int) int { return []int{-2, -1, 1, 2, 3}[r.IntN(5)] }
	add := func(numbers []int, _ bool) (string, string) { return "add", fmt.Sprint(lastOf(numbers)) }
	readSum := func(numbers []int) (string, string) { return "read", fmt.Sprint(sumOf(numbers)) }
	addAndGet := func(numbers []int, isAnswered bool) (string, string) {
		if !isAnswered {
			return `"add-and-get"`, fmt.Sprint(lastOf(numbers))
		}
		return `"add-and-get"`, fmt.Sprint(lastOf(numbers), " -> ", sumOf(numbers))
	}
	return map[string]laggingObject{
		"counter":        {checker.Counter, one, add, readSum},
		"signed counter": {checker.Counter, signed, add, readSum},
		"add-and-get":    {checker.Counter, signed, addAndGet, readSum},
		"set":            {checker.Set, unique, add, func(numbers []int) (string, string) { return "read", fmt.Sprint(numbers) }},
		"user's model": {
			userCell, unique,
			func(numbers []int, _ bool) (string, string) { return `"store"`, fmt.Sprint(lastOf(numbers)) },
			func(numbers []int) (string, string) { return `"look"`, fmt.Sprint("nil -> ", lastOf(numbers)) },
		},
		"bank": {
			checker.Bank, signed,
			func(numbers []int, _ bool) (string, string) {
				return "transfer", fmt.Sprintf("{:from 0 :to 1 :amount %d}", lastOf(numbers))
			},
			func(numbers []int) (string, string) {
				return "read", fmt.Sprintf("{0 %d 1 %d}", 500-sumOf(numbers), 500+sumOf(numbers))
			},
		},
	}
}

// healthyStory has a leader a, and a follower b that is up to 80 ms behind. Operations overlap, and some updates time out.
func (o laggingObject) healthyStory(r *rand.Rand, operations int) string {
	const stepMS, maxStepsBehind = 10, 8
	keys := []string{"x", "y"}[:1+r.IntN(2)]
	story := []string{"0s a leads epoch=1"}
	numbers := map[string][]int{}
	var sizes []map[string]int // by step: how many updates each key had before it
	applied := 0
	read := func(when, node, key string, size int) {
		function, value := o.read(numbers[key][:size])
		story = append(story, strings.Join([]string{when, node, function, key, value}, " "))
	}
	for n := range operations {
		sizes = append(sizes, map[string]int{"x": len(numbers["x"]), "y": len(numbers["y"])})
		applied = max(applied, n-r.IntN(maxStepsBehind))
		at := 100 + stepMS*n
		when := fmt.Sprintf("%dms..%dms", at-1-r.IntN(2*stepMS), at+1+r.IntN(2*stepMS))
		key := keys[r.IntN(len(keys))]
		switch r.IntN(4) {
		case 0:
			read(when, "a", key, len(numbers[key]))
		case 1:
			read(when, "b", key, sizes[applied][key])
		default:
			with := append(slices.Clone(numbers[key]), o.number(r, n))
			isAnswered := r.IntN(10) > 0
			function, value := o.update(with, isAnswered)
			story = append(story, strings.Join([]string{when, "a", function, key, value, map[bool]string{true: "ok", false: "info"}[isAnswered]}, " "))
			if isAnswered || r.IntN(2) == 0 {
				numbers[key] = with
			}
		}
	}
	story = append(story, fmt.Sprintf("%dms final-reads", 200+stepMS*operations))
	for _, key := range keys {
		read("", "a", key, len(numbers[key]))
		read("", "b", key, len(numbers[key]))
	}
	return strings.Join(story, "\n")
}

func TestWhatPassesInAHealthyLaggingStoreIsVerified(t *testing.T) {
	t.Parallel()
	for name, object := range laggingObjects() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lagging := 0
			for seed := range uint64(scale.Count(t, 600)) {
				story := object.healthyStory(rand.New(rand.NewPCG(seed, 3)), 40)
				v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{Model: object.model, Promise: checker.None, MaxStaleness: 200 * time.Millisecond})
				if err != nil {
					t.Fatal(err)
				}
				if v.Levels[checker.Linearizable] == checker.Holds {
					continue
				}
				lagging++
				wanted := []verdicts.About{verdicts.AboutStaleness}
				if object.model != checker.Bank { // for which ordered lag is not decided
					wanted = append(wanted, verdicts.AboutLevel)
				}
				if v.JudgeLoss().Status == verdicts.LossNone {
					wanted = append(wanted, verdicts.AboutLostWrites)
				}
				for _, about := range wanted {
					if verification, exists := v.Verification(about); !exists || verification.Refusal != "" {
						t.Errorf("seed %d: %s is not verified: %s", seed, about, verification.Refusal)
					}
				}
				for _, verification := range v.Facts.Verifications {
					if verification.Refusal != "" && !slices.Contains(wanted, verification.About) {
						t.Errorf("seed %d: %s: %s", seed, verification.About, verification.Refusal)
					}
				}
			}
			if lagging == 0 {
				t.Error("no history has a stale read")
			}
		})
	}
}

func TestOrderedLagIsVerifiedDespiteAllowedAnomalies(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		allowed verdicts.Kind
		model   checker.Model
		story   string
	}{
		{verdicts.KindRegress, checker.Register, "a write x 1; a write x 2; c read x 1; b read x 2; b read x 1"},
		{verdicts.KindFork, checker.Register, "a write x 1; a write y 1; b read y 1; b read x nil; b read x 1"},
		{verdicts.KindStuck, checker.Register, "a write x 1; a write x 2; final-reads; a read x 2; b read x 1"},
		{verdicts.KindStuck, checker.Counter, "a add x 1; a add x 1; final-reads; a read x 2; b read x 1"},
		{verdicts.KindLost, checker.Set, "a add x 1; a add x 2; a add x 3; b read x [1]; final-reads; b read x [1 3]"},
	} {
		o := checker.Options{Model: test.model, Promise: checker.OrderedLag, Allowed: []verdicts.Kind{test.allowed}}
		v, err := checker.Check(t.Context(), script.History(t, test.story), o)
		if err != nil {
			t.Fatal(err)
		}
		if verification, exists := v.Verification(verdicts.AboutLevel); v.Kept != checker.Holds || !exists || verification.Refusal != "" {
			t.Errorf("%s: the promise is %s, with the verifications %v", test.story, v.Kept, v.Facts.Verifications)
		}
	}
}

func TestAKeyThatOnlyAnotherPathReadsLeavesTheOrderOfAPathWhole(t *testing.T) {
	t.Parallel()
	h := script.History(t, "default path=local; a add x 2; a add x -1; b read x 2; b read x 1; a read y 0 path=quorum")
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Counter, Promise: checker.OrderedLag})
	if err != nil {
		t.Fatal(err)
	}
	if verification, exists := v.Verification(verdicts.AboutLevel); !exists || verification.Refusal != "" {
		t.Errorf("got the verifications %v", v.Facts.Verifications)
	}
}

func TestLossesAreVerifiedIfEachKeyHasItsOwnOrder(t *testing.T) {
	t.Parallel()
	h := script.History(t, "a leads; a add x 1; a add y 1; b read y 1; b read x 0; final-reads; b read x 1; b read y 1")
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Counter, Promise: checker.None})
	if err != nil {
		t.Fatal(err)
	}
	if verification, exists := v.Verification(verdicts.AboutLostWrites); v.Levels[checker.OrderedLag] != checker.Violated || !exists || verification.Refusal != "" {
		t.Errorf("ordered lag is %s, with the verifications %v", v.Levels[checker.OrderedLag], v.Facts.Verifications)
	}
}

func TestAnAdditionThatTimedOutCountsOnceItWasRead(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		model checker.Model
		story string
		want  time.Duration
	}{
		{checker.Counter, "1s a add x 1 info; 2s a read x 1; 3s a add x 1; 9s b read x 1", 6 * time.Second},
		{checker.Counter, "1s a add x -1 info; 2s a read x -1; 3s a add x -1; 9s b read x -1", 6 * time.Second},
		{checker.Counter, `1s a add x 1 info; 2s a "add-and-get" x 1 -> 2; 9s b read x 1`, 7 * time.Second},
		{checker.Counter, "1s a add x 2 info; 2s..5s a add x 1; 3s a read x 2; 4s a add x 1; 9s b read x 2", 5 * time.Second},
		{checker.Counter, "1s a add x 1 info; 2s..4s a add x 1; 3s a read x 1; 9s b read x 1", 0}, // the read may have the second addition
		{checker.Set, "1s a add x 1 info; 2s a read x [1]; 3s a add x 2; 9s b read x []", 7 * time.Second},
	} {
		h := script.History(t, script.Instant, test.story)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: test.model, Promise: checker.None, MaxStaleness: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		if got := v.StalenessBounds.AtLeast; got != test.want {
			t.Errorf("%s: a read is at least %v stale, want %v", test.story, got, test.want)
		}
	}
}

// A search would try all orders of the appends that timed out.
func TestAppendsThatTimedOutNeedNoSearch(t *testing.T) {
	t.Parallel()
	var story []string
	for n := range 30 {
		story = append(story, fmt.Sprintf(`a write x "w%[1]d."; a append x "p%[1]d." info; a append x "q%[1]d." info; a cas x ["w%[1]d.p%[1]d." "c%[1]d."] info`, n))
		if n%2 == 0 {
			story = append(story, fmt.Sprintf(`a read x "c%d."`, n))
		}
	}
	h := script.History(t, append(story, `b read x "w3."`)...)
	v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.OrderedLag})
	if err != nil {
		t.Fatal(err)
	}
	if v.Levels[checker.Linearizable] != checker.Violated || v.Kept != checker.Holds {
		t.Errorf("got %v", v.Levels)
	}
}

func TestALinearizableHistoryKeepsEveryLimitOnStaleness(t *testing.T) {
	t.Parallel()
	for story, model := range map[string]checker.Model{
		`"store" x 1; "look" x nil -> 1`: userCell,
		"add x 1; read x 1":              checker.Counter,
		"read x {0 2 1 0}; transfer x {:from 0 :to 1 :amount 2}; read x {0 0 1 2}": checker.Bank,
		"txn [[:w 0 1]]; txn [[:w 0 1]]; txn [[:r 0 1]]":                           checker.Registers,
	} {
		v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{Model: model, MaxStaleness: time.Nanosecond})
		if err != nil {
			t.Fatal(err)
		}
		if v.Kept != checker.Holds {
			t.Errorf("%s: got %s: %v", story, v.Kept, v.Warnings())
		}
	}
}
