package model

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// CounterWithSums is a counter whose additions may return the new sum.
var CounterWithSums = completeDefinition(&counterWithSums, Model{rule: ruleSums})

var counterWithSums = Definition[int64]{
	Name:    Counter.Name,
	Reads:   functions.Names(functions.Read),
	Updates: functions.Names(functions.Add, functions.AddAndGet),
	Start: func(v histories.Value) (int64, error) {
		sum, ok := v.AsInt()
		if !ok && !v.IsNil() {
			return 0, fmt.Errorf("expected an integer, found %v", v)
		}
		return sum, nil
	},
	Refuse: func(op Op) error {
		if op.F != functions.Read.Name() && op.Input.Kind() != histories.IntKind {
			return fmt.Errorf("expected the amount to be an integer, found %v", op.Input)
		}
		return nil
	},
	Step: func(sum int64, op Op) (int64, bool) {
		told, isTold := op.Output.AsInt()
		if op.F == functions.Read.Name() {
			return sum, told == sum // an absent counter is 0
		}
		amount, _ := op.Input.AsInt()
		next := sum + amount
		overflows := (next > sum) != (amount > 0)
		return next, !overflows && (!isTold || told == next)
	},
	Results: func(sum int64, op Op) []histories.Value {
		amount, _ := op.Input.AsInt()
		return []histories.Value{histories.Int(sum + amount)}
	},
}
