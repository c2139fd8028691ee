package fromporcupine

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file lets reports show operations in the words of the user's model.

func labelOf(m *porcupine.Model, op operation) string {
	if m.DescribeOperation != nil {
		return m.DescribeOperation(op.input, op.output)
	}
	return fmt.Sprintf("%v -> %v", op.input, op.output)
}

// labels describes an operation only when a report asks for it, since that takes longer than checking it.
type labels struct {
	model      *porcupine.Model
	operations []operation
	history    *histories.History
}

func (l labels) Of(invoked int32) histories.Origin {
	all := l.history.Operations
	i, exists := slices.BinarySearchFunc(all, invoked, func(op histories.Operation, invoked int32) int { return cmp.Compare(op.Invoked, invoked) })
	if !exists {
		return histories.Origin{}
	}
	return histories.Origin{Label: labelOf(l.model, l.operations[numberOf(l.history.Data.Unpack(all[i].Argument))])}
}

// variant is an operation with another output than it had. Its result in the history is then its label.
type variant struct{ operation, result histories.Value }

// otherResults describes the variants of an operation that fit a state. A porcupine model cannot compute an output, so
// this tries the outputs of all other operations, and the state itself.
func (a *adapter) otherResults(s state, op checker.Op) []histories.Value {
	own := a.operations[numberOf(op.Input)]
	outputs := []any{s.unboxed()}
	for _, other := range a.operations {
		outputs = append(outputs, other.output)
	}
	results := []histories.Value{}
	for _, output := range outputs {
		if label := a.labelIfFits(s, own, operation{input: own.input, output: output}); label != "" {
			label = strings.ToValidUTF8(label, "?") // so that its value is a string
			a.otherOutputs[variant{op.Input, histories.String(label)}] = output
			results = append(results, histories.String(label))
		}
	}
	return results
}

// labelIfFits returns the label of a changed operation if that fits a state, and can be told from the original.
func (a *adapter) labelIfFits(s state, original, changed operation) string {
	if reflect.TypeOf(changed.output) != reflect.TypeOf(original.output) {
		return ""
	}
	defer func() { _ = recover() }() // the model may not expect this output for this input
	if _, fits := a.callModel(s, changed.input, changed.output); !fits {
		return ""
	}
	if label := labelOf(a.model, changed); label != labelOf(a.model, original) {
		return label
	}
	return ""
}
