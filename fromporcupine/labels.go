package fromporcupine

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file lets reports show operations in the words of the user's model.

func (a *adapter) label(op porcupine.Operation) string {
	if a.model.DescribeOperation != nil {
		return a.model.DescribeOperation(op.Input, op.Output)
	}
	return fmt.Sprintf("%v -> %v", op.Input, op.Output)
}

// labels has the label of each operation by the position of its invocation.
type labels map[int32]string

func (l labels) Of(invoked int32) histories.Origin { return histories.Origin{Label: l[invoked]} }

func (a *adapter) labelsOf(h *histories.History) labels {
	all := labels{}
	for _, op := range h.Operations {
		all[op.Invoked] = a.label(a.operations[h.Data.Unpack(op.Argument)])
	}
	return all
}

// variant is an operation with another output than it had. Both parts are descriptions.
type variant struct{ operation, result histories.Value }

// operationOf returns the operation that the checker means, which may be a variant.
func (a *adapter) operationOf(op checker.Op) porcupine.Operation {
	found := a.operations[op.Input]
	if output, isVariant := a.otherOutputs[variant{op.Input, op.Output}]; isVariant {
		found.Output = output
	}
	return found
}

// otherResults describes the variants of an operation that fit a state. A porcupine model cannot compute an output, so
// this tries the outputs of all other operations, and the state itself.
func (a *adapter) otherResults(ctx context.Context, s *state, operation histories.Value) []histories.Value {
	own := a.operations[operation]
	outputs := []any{s.value}
	for _, other := range slices.SortedFunc(maps.Keys(a.operations), func(x, y histories.Value) int { return strings.Compare(x.String(), y.String()) }) {
		outputs = append(outputs, a.operations[other].Output)
	}
	results := []histories.Value{}
	for _, output := range outputs {
		changed := own
		changed.Output = output
		if label := a.labelIfFits(ctx, s, own, changed); label != "" {
			a.otherOutputs[variant{operation, histories.String(label)}] = output
			results = append(results, histories.String(label))
		}
	}
	return results
}

// labelIfFits returns the label of a changed operation if that fits a state, and can be told from the original.
func (a *adapter) labelIfFits(ctx context.Context, s *state, original, changed porcupine.Operation) (label string) {
	if reflect.TypeOf(changed.Output) != reflect.TypeOf(original.Output) {
		return ""
	}
	defer func() { _ = recover() }() // the model may not expect this output for this input
	if _, fits := a.step(ctx, s, changed); !fits || a.label(changed) == a.label(original) {
		return ""
	}
	return a.label(changed)
}
