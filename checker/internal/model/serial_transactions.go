package model

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// SerialTransactions executes transactions on registers and lists one at a time. Its state is a map of all keys.
// It only explains anomalies that package isolation has found.
var SerialTransactions = completeDefinition(&Definition[histories.Value]{
	Name:    "serial transactions",
	Updates: functions.Names(functions.Txn),
	Start: func(initial histories.Value) (histories.Value, error) {
		pairs, _ := initial.Pairs()
		return histories.Map(pairs...), nil
	},
	Step: func(store histories.Value, op Op) (histories.Value, bool) {
		next, _, fits := executeTransaction(store, op)
		return next, fits
	},
	Results: transactionResults,
}, Model{})

func transactionResults(store histories.Value, op Op) []histories.Value {
	_, result, _ := executeTransaction(store, op)
	return []histories.Value{result}
}

// executeTransaction returns the store after a transaction, its steps with what each read finds in that store, and
// whether the transaction returned just that.
func executeTransaction(store histories.Value, op Op) (next, result histories.Value, fits bool) {
	held := map[histories.Value]histories.Value{}
	pairs, _ := store.Pairs()
	for _, p := range pairs {
		held[p.Key] = p.Value
	}
	hasResult := !op.Output.IsNil()
	steps, _ := op.Input.Elements()
	if hasResult {
		steps, _ = op.Output.Elements()
	}
	fits = true
	for n, step := range steps {
		parts, _ := step.Elements()
		key := parts[1]
		switch name, _ := parts[0].Name(); name {
		case "r", "read":
			isMissingList := held[key].IsNil() && parts[2] == histories.List()
			if hasResult && held[key] != parts[2] && !isMissingList {
				fits = false
				steps[n] = histories.List(parts[0], key, held[key])
			}
		case "append":
			elements, _ := held[key].Elements()
			held[key] = histories.List(append(elements, parts[2])...)
		default:
			held[key] = parts[2]
		}
	}
	pairs = nil
	for key, value := range held {
		pairs = append(pairs, histories.Pair{Key: key, Value: value})
	}
	return histories.Map(pairs...), histories.List(steps...), fits
}
