package own

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
	"github.com/stalemate-io/stalemate/systems"
)

// Lists returns the lists of a run. Clients receive transactions like other operations:
//
//	{"id":3,"type":"invoke","f":"txn","value":[["append","s41-k0",7],["r","s41-k1",null]]}
//
// and answer with the same steps, with the list that each read.
//
//	{"id":3,"type":"ok","f":"txn","value":[["append","s41-k0",7],["r","s41-k1",[3,5]]]}
func (c *cluster) Lists(run string) systems.Keys { return c.Registers(run, "list-append") }

// changes reports whether an operation may change something.
func (op operation) changes() bool {
	function := functions.Named(op.F)
	if function != functions.Txn {
		return function.Changes() || !function.Reads()
	}
	steps, _ := op.Value.AsTransaction()
	return slices.ContainsFunc(steps, histories.TxnStep.Changes)
}

// rename returns a transaction with other keys.
func rename(txn histories.Value, change func(key string) string) histories.Value {
	steps, _ := txn.AsTransaction()
	for i := range steps {
		steps[i].Key = histories.String(change(steps[i].Key.String()))
	}
	return histories.Transaction(steps...)
}

// answered returns what a transaction read, in the form that a history has. It returns an
// error if the steps of the answer are not those of the request.
func answered(asked, answer histories.Value) (histories.Value, error) {
	steps, _ := asked.AsTransaction()
	all, isList := answer.Elements()
	if !isList {
		return answer, fmt.Errorf("the client answered a transaction with the value %s: expected the list of its steps, with what each read", asJSON(answer))
	}
	if len(all) != len(steps) {
		return answer, fmt.Errorf("expected an answer with %d steps, as many as in the request, found %d: %s", len(steps), len(all), asJSON(answer))
	}
	for i := range steps {
		s := &steps[i]
		step := histories.List(histories.String(s.F), s.Key, s.Value)
		parts, _ := all[i].Elements()
		if len(parts) != 3 || parts[0] != histories.String(s.F) || parts[1] != s.Key || s.Changes() && (words{}).value(parts[2]) != s.Value {
			return answer, fmt.Errorf("the client answered %s to the step %s: expected the same step, and only the value of an r changed", asJSON(all[i]), asJSON(step))
		}
		if s.Changes() {
			continue
		}
		elements, isList := parts[2].Elements()
		if !isList && !parts[2].IsNil() {
			return answer, fmt.Errorf("the client answered %s to the step %s: expected a list of all elements, or null where there is none", asJSON(all[i]), asJSON(step))
		}
		for n := range elements {
			elements[n] = words{}.value(elements[n])
		}
		s.Value = histories.List(elements...)
	}
	return histories.Transaction(steps...), nil
}

func asJSON(v histories.Value) string {
	text, err := json.Marshal(v)
	if err != nil {
		return v.EDN()
	}
	return string(text)
}
