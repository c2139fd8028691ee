package translate

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// splitKey takes the key out of values of the form [key value].
func (op *operation) splitKey() error {
	call := histories.Event{Type: histories.Invoke, F: op.f, Key: op.key, Value: op.argument}
	done := histories.Event{Type: op.outcome, F: op.f, Key: op.key, Value: op.result}
	for _, e := range []*histories.Event{&call, &done} {
		if e.Value.IsNil() {
			continue
		}
		if err := e.SplitKey(); err != nil {
			return err
		}
	}
	op.key = cmp.Or(call.Key, done.Key)
	op.argument = call.Value
	op.result = done.Value
	if !done.Key.IsNil() && done.Key != op.key {
		return fmt.Errorf("expected a completion on the key %.40q, found one on %.40q", op.key, done.Key)
	}
	return nil
}

// areValuesKeyed reports whether all values are [key value]. A register may hold pairs, so the proof is a read of
// [key nil], a cas of [key [old new]], or [key steps]. Without invokes a proof is rare, so the user is asked.
func (t *translator) areValuesKeyed(requests []plan.Request) bool {
	if t.Keyed != nil {
		return *t.Keyed
	}
	isProven := false
	hasKeys := false
	for _, r := range requests {
		op := t.rawOperation(r)
		if op.outcome != histories.OK {
			continue
		}
		err := op.splitKey()
		_, _, isPair := op.argument.AsPair()
		if err != nil || op.key.IsNil() || op.key.Kind() == histories.ListKind || (op.f == "cas" && !isPair) {
			return false
		}
		hasKeys = true
		readsNil := op.f == "read" && (op.result.IsNil() || (t.HasCalls && !r.Argument.At(int(r.Call)).IsNil() && op.argument.IsNil()))
		isProven = isProven || readsNil || op.f == "cas" || cell.IsSteps(op.argument)
	}
	if t.Has(vocab.Key) || !hasKeys || (!isProven && !t.IsUntimed) {
		return false
	}
	if !isProven {
		t.Ask(&mapping.Question{ID: "pairs", Text: "it is not clear what the pairs are", Row: int(requests[0].Call), Choices: []mapping.Choice{
			{Text: "they are [key value]", Mapping: mapping.Mapping{ChosenKeyed: new(true)}},
			{Text: "one register holds them", Mapping: mapping.Mapping{ChosenKeyed: new(false)}, Support: mapping.Possible},
		}})
	}
	t.Note("values are [key value]; if not, set --keyed=false")
	return true
}
