package checker_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// In each history, the operations follow each other, and the step with the star is the first whose result is impossible.
// No model is named, since users rarely name one.
func TestTheFirstImpossibleResultIsMarked(t *testing.T) {
	sum := func(amount, result string) string {
		return "0: invoke add-and-get x " + amount + "; 0: ok add-and-get x " + result
	}
	for name, steps := range map[string][]string{
		"a counter that returns its sum": {sum("1", "1"), sum("1", "2"), sum("5", "7"), "*" + sum("2", "8")},
		"a wrong sum before others":      {sum("1", "1"), "*" + sum("1", "1"), sum("5", "6")},
		"a sum and then a read":          {sum("1", "1"), sum("2", "3"), "*0: read x 2"},
		"a counter":                      {"0: add x 1", "0: read x 1", "0: add x 2", "*0: read x 1"},
		"a register":                     {"0: write x 1", "0: read x 1", "0: write x 2", "*0: read x 1"},
		"a compare-and-set":              {"0: write x 1", "0: cas x [1 2]", "*0: cas x [1 3]"},
		"a queue":                        {"0: enqueue x 1", "0: enqueue x 2", "0: enqueue x 3", "0: dequeue x 1", "*0: dequeue x 3"},
		"a stack":                        {"0: push x 1", "0: push x 2", "0: push x 3", "0: pop x 3", "*0: pop x 1"},
	} {
		t.Run(name, func(t *testing.T) {
			h := script.History(t, strings.ReplaceAll(strings.Join(steps, "; "), "*", ""))
			wrong := h.Operations[slices.IndexFunc(steps, func(step string) bool { return strings.HasPrefix(step, "*") })]
			v, err := checker.Check(t.Context(), h, checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			if end := v.Anomalies[0].DeadEnd; end == nil || end.Operation != int(wrong.Invoked) {
				t.Errorf("want the operation of event %d, got %+v", wrong.Invoked, end)
			}
		})
	}
}
