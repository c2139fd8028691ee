package judge_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// answerOfFlagsAndPolicy judges a story in both ways, and fails if they differ. The policy replaces the promises of the paths.
func answerOfFlagsAndPolicy(t *testing.T, story string, promises map[string]verdicts.Level, limit time.Duration, failOn ...verdicts.About) verdicts.Answer {
	t.Helper()
	text := "version: 1\nrequire: {'*': {'*': none}}\n"
	if limit > 0 {
		text = fmt.Sprintf("version: 1\nrequire: {'*': {'*': {level: none, max-staleness: %v}}}\n", limit)
	}
	if len(failOn) > 0 {
		text += fmt.Sprintf("fail-on: %v\n", failOn)
	}
	p, err := policy.Parse("stalemate.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	subject := judge.Subject{History: script.History(t, story)}
	byFlags := judge.Judge(t.Context(), subject, judge.Options{Check: checker.Options{Promise: verdicts.None, MaxStaleness: limit}, FailOn: failOn})
	byPolicy := judge.Judge(t.Context(), subject, judge.Options{Check: checker.Options{Promises: promises}, Policy: p})
	if byFlags.Err != nil || byPolicy.Err != nil {
		t.Fatalf("%v; %v\n%s", byFlags.Err, byPolicy.Err, story)
	}
	if byFlags.Answer() != byPolicy.Answer() {
		t.Fatalf("the flags give %+v\nand the policy %+v\n%s%v\n%s", byFlags.Verdict.Final, byPolicy.Verdict.Final, text, promises, story)
	}
	return byFlags.Answer()
}

func TestALimitOnStalenessIsDecidedForEveryKindOfRead(t *testing.T) {
	t.Parallel()
	// In each story, the stalest read is just under 28 s old.
	for name, story := range map[string]string{
		"register":            "1s write x 1; 2s write x 2; 30s read x 1",
		"set":                 "1s add x 1; 2s add x 2; 30s a read x [1]; 33s a read x [1 2]",
		"counter":             "1s add x 1; 2s add x 2; 30s a read x 1; 33s a read x 3",
		"appends":             "1s append x a; 2s append x b; 30s n read x a; 33s n read x ab",
		"overlapping appends": "1s..2s append x a; 1s..2s append x b; 30s n read x a; 33s n read x ab",
		"transactions":        "2s txn [[:append 1 5]]; 30s a txn [[:r 1 []]]; 33s a txn [[:r 1 [5]]]",
		"another path":        "1s write x 1; 1.5s write x 2 info; 2s a read x 2 path=p; 30s b read x 1 path=q; 33s b read x 2 path=q",
	} {
		for limit, want := range map[time.Duration]verdicts.Answer{27 * time.Second: verdicts.Violated, 29 * time.Second: verdicts.Holds} {
			if got := answerOfFlagsAndPolicy(t, story, nil, limit); got != want {
				t.Errorf("%s, within %v: got %s, want %s", name, limit, got, want)
			}
		}
	}
}

func TestALimitOnStalenessDoesNotHoldWithoutAnOrder(t *testing.T) {
	t.Parallel()
	const story = "0s..1s a write x 1; 0s..1s b write x 2; 2s a read x 1; 30s a read x 2; 60s a read x 1"
	if got := answerOfFlagsAndPolicy(t, story, nil, time.Second); got == verdicts.Holds {
		t.Error("the limit holds, although some read is 29 s old in either order")
	}
}

// randomPathsStory has pairs of overlapping writes, and reads on three paths that return any recent value.
func randomPathsStory(random *rand.Rand) string {
	var steps []string
	for round := range 1 + random.IntN(2) {
		at := 10 * round
		steps = append(steps, fmt.Sprintf("%ds..%ds write x %d", at, at+1, 2*round+1), fmt.Sprintf("%ds..%ds write x %d", at, at+1, 2*round+2))
		for second := range 2 + random.IntN(4) {
			path := []string{"p", "q", "r"}[random.IntN(3)]
			value := max(1, 2*round+2-random.IntN(5)/2)
			steps = append(steps, fmt.Sprintf("%ds n read x %d path=%s", at+2+second, value, path))
		}
	}
	return strings.Join(steps, "; ")
}

func TestFlagsAndPoliciesAgreeWhateverThePathsPromise(t *testing.T) {
	t.Parallel()
	levels := []verdicts.Level{verdicts.None, verdicts.OrderedLag, verdicts.Linearizable, verdicts.Linearizable, verdicts.Causal}
	answers := map[verdicts.Answer]int{}
	for seed := range uint64(scale.Count(t, 20_000)) {
		random := rand.New(rand.NewPCG(seed, 3))
		story := randomPathsStory(random)
		promises := map[string]verdicts.Level{}
		for _, path := range []string{"p", "q", "r"} {
			promises[path] = levels[random.IntN(len(levels))]
		}
		h := script.History(t, story)
		hasOrder := reference.Holds(h, reference.Question{Lag: true, Path: -1})
		if got := answerOfFlagsAndPolicy(t, story, promises, 0, verdicts.AboutDivergence); !hasOrder && got != verdicts.Violated {
			t.Fatalf("no order explains the reads, but the condition is %s: %v\n%s", got, promises, story)
		}
		limit := time.Duration(1+2*random.IntN(6)) * time.Second / 2
		got := answerOfFlagsAndPolicy(t, story, promises, limit)
		if got == verdicts.Violated && reference.Holds(h, reference.Question{Lag: true, MaxLag: limit.Nanoseconds(), Path: -1}) {
			t.Fatalf("an order keeps the limit of %v, but it is violated\n%s", limit, story)
		}
		answers[got]++
	}
	if len(answers) != 3 {
		t.Errorf("not every answer occurred: %v", answers)
	}
}
