package fromporcupine

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/checker"
)

// request appends a number to a list, or reads its last one if that is 0.
type request struct{ key, number int }

var lists = porcupine.Model{
	Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, 2)
		for _, op := range all {
			key := op.Input.(request).key
			parts[key] = append(parts[key], op)
		}
		return parts
	},
	Init: func() any { return []int{0} },
	Step: func(state, input, output any) (bool, any) {
		list := state.([]int)
		if n := input.(request).number; n > 0 {
			return true, append(slices.Clip(list), n)
		}
		return output == list[len(list)-1], list
	},
	Equal:             func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
	DescribeOperation: func(input, _ any) string { return fmt.Sprintf("ask(%d)", input.(request).number) },
}

func reads(op porcupine.Operation) bool { return op.Input.(request).number == 0 }

func TestAgreesWithPorcupine(t *testing.T) {
	seen := map[bool]int{}
	untested := 0 // linearizable histories that could not have failed
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		ops := make([]porcupine.Operation, 1+random.IntN(9))
		for i := range ops {
			call := random.Int64N(10) - 3
			ops[i] = porcupine.Operation{ClientId: random.IntN(3), Input: request{random.IntN(2), random.IntN(3)}, Output: random.IntN(3), Call: call, Return: call + random.Int64N(4)}
			if random.IntN(8) == 0 {
				ops[i].Return = math.MaxInt64
			}
		}
		want := porcupine.CheckOperations(lists, ops)
		seen[want]++
		for _, o := range []Options{{}, {ReadOnly: reads}} {
			got, err := Judge(t.Context(), lists, ops, o)
			if err == nil && want && got.Verdict.Facts.NothingTested != "" && got.Answer == checker.Undecided {
				untested++
				continue
			}
			if err != nil || got.Verdict.Kept != map[bool]checker.Answer{true: checker.Holds, false: checker.Violated}[want] {
				t.Fatalf("seed %d: porcupine says %v, got %v, %v", seed, want, got, err)
			}
			if got.Answer != got.Verdict.Kept {
				t.Fatalf("seed %d: the answer for Require is not porcupine's:\n%s", seed, got)
			}
		}
	}
	if min(seen[true]-untested/2, seen[false]) < 25 {
		t.Errorf("answers: %v, of which %d were untested", seen, untested/2)
	}
}

func TestAStaleReadIsReported(t *testing.T) {
	var page strings.Builder
	got, err := Judge(t.Context(), lists, []porcupine.Operation{
		{ClientId: 0, Input: request{0, 7}, Call: 0, Return: 1e6},
		{ClientId: 1, Input: request{0, 0}, Output: 0, Call: 2e6, Return: 3e6},
	}, Options{ReadOnly: reads, Page: &page})
	if err != nil {
		t.Fatal(err)
	}
	t.Log(got.String())
	if got.Verdict.Class != checker.ClassOrderedLag || !strings.Contains(got.String(), "ask(7)") || !strings.Contains(page.String(), "ask(7)") {
		t.Errorf("%s, or a report lacks the write", got.Verdict.Class)
	}
}

var register = porcupine.Model{
	Init: func() any { return 0 },
	Step: func(state, input, output any) (bool, any) {
		if input != nil {
			return true, input
		}
		return output.(int) == state.(int), state
	},
	DescribeOperation: func(input, output any) string {
		if input != nil {
			return fmt.Sprintf("put(%d)", input)
		}
		return fmt.Sprintf("get() -> %d", output)
	},
}

var withStaleRead = []porcupine.Operation{
	{ClientId: 0, Input: 1, Call: 0, Return: 1},
	{ClientId: 1, Output: 1, Call: 2, Return: 3},
	{ClientId: 0, Input: 2, Call: 4, Return: 5},
	{ClientId: 2, Output: 1, Call: 6, Return: 7},
}

func TestTheWrongOperationIsNamedInTheModelsWords(t *testing.T) {
	for _, readOnly := range []func(porcupine.Operation) bool{nil, func(op porcupine.Operation) bool { return op.Input == nil }} {
		var page strings.Builder
		got, err := Judge(t.Context(), register, withStaleRead, Options{ReadOnly: readOnly, Page: &page})
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Join(strings.Fields(got.String()), " ")
		for _, want := range []string{"FAIL: get() -> 1 by client 2 missed put(2) by client 0.", "ends in the state 2. The operation could have been get() -> 2."} {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in\n%s", want, got.String())
			}
		}
		if strings.Contains(text, "#") || !strings.Contains(page.String(), ">get() -&gt; 1</text>") || strings.Contains(page.String(), "0 stale reads") {
			t.Errorf("an operation has a number, or the page lacks its bar or counts what it did not measure:\n%s", got.String())
		}
	}
}

// failures records what Require reports.
type failures struct {
	testing.TB
	text string
}

func (f *failures) Errorf(format string, args ...any) { f.text += fmt.Sprintf(format, args...) }

func TestRequireAcceptsTheResult(t *testing.T) {
	t.Setenv("STALEMATE_REPORTS", t.TempDir())
	valid, err := Judge(t.Context(), register, withStaleRead[:3], Options{})
	stalemate.Require(t, valid, err)

	stale, err := Judge(t.Context(), register, withStaleRead, Options{})
	failed := &failures{TB: t}
	stalemate.Require(failed, stale, err)
	if !strings.Contains(failed.text, "missed put(2)") || !strings.Contains(failed.text, "report.html") {
		t.Errorf("Require said %q", failed.text)
	}
}

func TestACancelledCheckStillHasAVerdict(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got, err := Judge(ctx, register, withStaleRead, Options{}); err != nil || got.Answer == checker.Holds {
		t.Errorf("got %v, %v", got, err)
	}
}
