package fromporcupine

import (
	"compress/gzip"
	"encoding/base64"
	"html"
	"io"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/checker"
)

// laggingRegister returns writes by four clients that overlap, and reads by a fifth that are far behind from the middle on.
func laggingRegister(count int) (ops []porcupine.Operation) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range count {
		at := int64(i+5) * 10
		op := porcupine.Operation{ClientId: i % 5, Input: i + 1, Call: at - 1 - random.Int64N(23), Return: at + 1 + random.Int64N(23)}
		if op.ClientId == 4 {
			op.Input, op.Output = nil, min(i, count/2-1)
		}
		ops = append(ops, op)
	}
	return ops
}

func isRegisterRead(op porcupine.Operation) bool { return op.Input == nil }

func TestExplainingHasABudget(t *testing.T) {
	ops := laggingRegister(2000)
	steps := 0
	counted := register
	counted.Step = func(state, input, output any) (bool, any) {
		steps++
		return register.Step(state, input, output)
	}
	got, err := Judge(t.Context(), counted, ops, Options{ReadOnly: isRegisterRead})
	if err != nil || got.Answer != checker.Violated {
		t.Fatalf("got %v, %v", got, err)
	}
	if steps > 50*len(ops) {
		t.Errorf("%d operations took %d steps", len(ops), steps)
	}
}

func TestTheBudgetChangesNoAnswer(t *testing.T) {
	// With several partitions, lag needs a search of all of them, for which one step is too little.
	model := register
	model.Partition = func(all []porcupine.Operation) [][]porcupine.Operation {
		return [][]porcupine.Operation{all[:10], all[10:]}
	}
	ops := laggingRegister(10)
	ops[4].Output, ops[9].Output = 0, 0
	for i := range 100 {
		ops = append(ops, porcupine.Operation{ClientId: 5, Input: i, Call: int64(1000 + 2*i), Return: int64(1001 + 2*i)})
	}
	for _, c := range []struct {
		options Options
		answer  checker.Answer
		class   checker.Class
	}{
		{Options{ExplainSteps: 1}, checker.Violated, checker.ClassUndecided},
		{Options{ExplainSteps: math.MaxInt}, checker.Violated, checker.ClassOrderedLag},
		{Options{ExplainSteps: 1, Require: checker.OrderedLag}, checker.Holds, checker.ClassOrderedLag},
	} {
		c.options.ReadOnly = isRegisterRead
		got, err := Judge(t.Context(), model, ops, c.options)
		if err != nil || got.Answer != c.answer || got.Verdict.Class != c.class {
			t.Fatalf("%+v: got %v, %v", c.options, got, err)
		}
		if suggests := strings.Contains(got.String(), "ExplainSteps"); suggests != (c.class == checker.ClassUndecided) {
			t.Errorf("%+v: wrong advice in\n%s", c.options, got)
		}
	}
}

// Operations of one ClientId that overlap or touch have no order, so lag may swap them.
func TestOnlyASequentialClientMayNotGoBack(t *testing.T) {
	for secondCall, want := range map[int64]checker.Class{4: checker.ClassOrderedLag, 5: checker.ClassOrderedLag, 6: checker.ClassDivergent} {
		got, err := Judge(t.Context(), register, []porcupine.Operation{
			{ClientId: 0, Input: 1, Call: 0, Return: 1},
			{ClientId: 1, Output: 1, Call: 2, Return: 5},
			{ClientId: 1, Output: 0, Call: secondCall, Return: 7},
		}, Options{ReadOnly: isRegisterRead})
		if err != nil || got.Verdict.Class != want {
			t.Errorf("second call at %d: want %s, got %v, %v", secondCall, want, got, err)
		}
	}
}

func TestThePageNamesOperationsOutsideTheProof(t *testing.T) {
	var page strings.Builder
	if _, err := Judge(t.Context(), register, laggingRegister(200), Options{ReadOnly: isRegisterRead, Page: &page}); err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(page.String(), `id="data"`)
	_, rest, _ = strings.Cut(rest, ">")
	packed, _, _ := strings.Cut(rest, "<")
	unpacked, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(html.UnescapeString(packed))))
	if err != nil {
		t.Fatal(err)
	}
	if data, err := io.ReadAll(unpacked); err != nil || !strings.Contains(string(data), "put(11)") {
		t.Errorf("the timeline does not describe an early write: %v", err)
	}
}
