package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// convertStepObjects turns steps such as {"f": "r", "key": "x", "value": 1} into the lists that the models take.
func (f *file) convertStepObjects(it *timeline.Item) error {
	isCandidate := it.F == "txn" && strings.HasPrefix(it.Value.EDN(), "[{") // this spares other transactions a second parsing
	if !isCandidate {
		return nil
	}
	f.noteChange("the steps of transactions are objects")
	steps, _ := it.Value.Elements()
	for i, object := range steps {
		step, err := f.parseStep(object)
		if err != nil {
			return it.WithLocation(err)
		}
		steps[i] = step
	}
	it.Value = histories.List(steps...)
	return nil
}

// parseStep refuses a field without a usual name, since a read whose result is overlooked would count as finding nothing.
func (f *file) parseStep(object histories.Value) (histories.Value, error) {
	var function, key, value, version histories.Value
	pairs, _ := object.Pairs()
	for _, p := range pairs {
		switch name := cell.Word(p.Key); {
		case mapping.HasRelation(f.Ignore, name, mapping.Same):
		case vocab.IsCalled(name, vocab.Roles["f"]...) || vocab.IsCalled(name, vocab.Tags...):
			function = p.Value
		case vocab.IsCalled(name, vocab.Roles["key"]...):
			key = p.Value
		case vocab.IsCalled(name, slices.Concat(vocab.Roles["value"], vocab.Roles["output"], vocab.Results)...):
			value = cmp.Or(value, p.Value)
		case vocab.IsCalled(name, "version"):
			version = p.Value
		default:
			return object, fmt.Errorf("expected a step with the fields f, key and value, found %s too; rename it, or set %s if it does not matter",
				name, mapping.Mapping{Ignore: []string{name}}.FormatFlags())
		}
	}
	word := f.layout.ModelFunction(function)
	step := []histories.Value{histories.String(cmp.Or(map[string]string{"read": "r", "write": "w"}[word], word)), key, value}
	if !version.IsNil() {
		step = append(step, version)
	}
	return histories.List(step...), nil
}
