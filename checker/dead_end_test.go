package checker_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// maximum is a user's model that keeps the largest number written.
func maximum(results func(int64, checker.Op) []histories.Value) checker.Model {
	return checker.NewModel(checker.Definition[int64]{
		Name: "maximum", Reads: []string{"read"}, Updates: []string{"write"}, Results: results,
		Step: func(largest int64, op checker.Op) (int64, bool) {
			written, _ := op.Input.AsInt()
			return max(largest, written), op.F == "write" || op.Output == histories.Int(largest)
		},
	})
}

func TestADeadEndSaysWhatTheOperationCouldHaveReturned(t *testing.T) {
	const ofMaximum = "0: write x 5; 0: write x 3; 1: read x 3"
	for _, test := range []struct {
		history string
		model   checker.Model
		want    string
	}{
		{
			"0: write x 1; 0: invoke write x 2; 1: read x 7; 0: ok write x 2", checker.Model{},
			"The longest valid order has 2 operations, and ends in the state 2. The operation could have returned 1 or 2.",
		},
		{
			"0: txn [[:append :x 1]]; 1: txn [[:r :y []] [:r :x []]]", checker.Model{},
			"The longest valid order has 1 operation, and ends in the state {:x [1]}. The operation could have returned [1] for key :x.",
		},
		{ofMaximum, maximum(nil), "The longest valid order has 2 operations, and ends in the state 5."},
		{
			ofMaximum, maximum(func(n int64, _ checker.Op) []histories.Value {
				return []histories.Value{histories.Int(n), histories.Int(n + 1)}
			}),
			"The longest valid order has 2 operations, and ends in the state 5. The operation could have returned 5.",
		},
	} {
		v, err := checker.Check(t.Context(), script.History(t, test.history), checker.Options{Model: test.model})
		if err != nil {
			t.Fatal(err)
		}
		if end := v.Anomalies[0].DeadEnd; end == nil || end.Ending != test.want {
			t.Errorf("%s:\ngot  %+v\nwant %s", test.history, end, test.want)
		}
	}
}

func TestAPanicWhileExplainingAUsersModelChangesNoAnswer(t *testing.T) {
	panics := maximum(func(int64, checker.Op) []histories.Value { panic("not expected") })
	v, err := checker.Check(t.Context(), script.History(t, "0: write x 5; 1: read x 3"), checker.Options{Model: panics})
	if err != nil || v.Answer() != checker.Violated || v.Warns(verdicts.CodeInternalError) {
		t.Errorf("got %+v, %v", v, err)
	}
}
