package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// setValues gives the argument and the result of an operation the forms that the models take.
func (t *translator) setValues(r plan.Request, op *operation) error {
	if t.Returns["read"] == vocab.ReturnsText {
		op.argument = cell.WithNumbers(op.argument)
		op.result = cell.WithNumbers(op.result)
	}
	returned := op.result
	err := t.setArgument(r, op)
	if err == nil {
		t.setResult(r, op)
		t.amounts.scale(op)
		err = t.applyReturns(r, op, returned)
	}
	if err != nil {
		return t.errorAt(r, "%v", err)
	}
	t.values.normalize(op)
	return nil
}

func (t *translator) setArgument(r plan.Request, op *operation) (err error) {
	switch op.f {
	case "read":
		hasArgument := t.HasCalls && (t.HasOwnNames || op.argument.Kind() == histories.ListKind)
		if !hasArgument {
			op.argument = histories.Nil
		}
	case "write":
		op.argument = t.values.written(cmp.Or(op.argument, r.Asked(t.Fields[vocab.New])))
		t.applyCondition(r, op)
	case "cas":
		return t.setPair(r, op)
	case "transfer":
		op.argument, err = t.transferOf(r, op.argument)
	case "txn":
		if op.argument, err = t.withStepLists(op.argument); err == nil {
			op.result, err = t.withStepLists(op.result)
		}
		if r.Call == r.Return {
			op.argument = cmp.Or(cell.WithoutReadResults(cmp.Or(op.argument, op.result)), op.argument)
		}
	case "acquire":
		if r.Call == r.Return && cell.IsNumber(op.argument) && !cell.IsNumber(op.result) {
			op.argument, op.result = histories.Nil, op.argument
		}
		op.result = cmp.Or(t.Get(r, vocab.Token), op.result)
	case "release":
		op.argument = cmp.Or(t.Get(r, vocab.Token), op.argument)
	}
	return err
}

// setPair gives a cas the argument [expected new].
func (t *translator) setPair(r plan.Request, op *operation) error {
	isPair := op.argument.Kind() == histories.ListKind
	replacement := t.values.written(cmp.Or(r.Asked(t.Fields[vocab.New]), op.argument))
	expected := r.Asked(t.Fields[vocab.Expected])
	switch {
	case isPair && (t.HasCalls || !t.Has(vocab.Expected)):
	case t.Has(vocab.Expected):
		op.argument = histories.List(t.values.expected(expected), replacement)
	case t.Has(vocab.ExpectedVersion) || t.Has(vocab.Condition):
		op.f = "write"
		op.argument = replacement
		t.applyCondition(r, op)
	case !t.HasOwnNames:
		return fmt.Errorf("expected a cas to have the pair [expected new] as its value, or a field such as expected; name that with --field expected=NAME (candidates: %s)",
			newExtras(t.Plan, true).namesAt(int(r.Call)))
	}
	return nil
}

// applyCondition turns a write into a cas if its line says what it expected.
func (t *translator) applyCondition(r plan.Request, op *operation) {
	expected := r.Asked(t.Fields[vocab.Condition])
	role := vocab.Condition
	isConditional := cell.IsFilled(expected) || (!expected.IsNil() && t.values.wasWritten[expected])
	if version, ok := r.Asked(t.Fields[vocab.ExpectedVersion]).AsInt(); ok {
		role = vocab.ExpectedVersion
		expected, isConditional = t.values.withVersion(op.key, version)
	} else if expected == cell.Yes { // as in if_absent=true
		expected = histories.Nil
	}
	if isConditional {
		t.noteOnce("a write with " + t.Fields[role][0].Name + " counts as a cas")
		op.f = "cas"
		op.argument = histories.List(expected, op.argument)
	}
}

func (t *translator) setResult(r plan.Request, op *operation) {
	isRewritten := op.f == "cas" && op.argument != r.Argument.At(int(r.Call)) && op.result != cell.No && !t.isKeyed
	switch {
	case r.Declined && t.Has(vocab.Node):
		op.result = cell.No
	case op.f == "delete" && r.Outcome == vocab.Absent && t.returnsOf(r.Function) != vocab.None:
		op.f = "read"
		op.argument = histories.Nil
		op.result = histories.Nil
	case t.HasOwnNames && r.Outcome != vocab.Absent && !isRewritten:
	case op.outcome != histories.OK:
		op.result = histories.Nil
	case t.repeatsArgument(op.f):
		op.result = cmp.Or(op.argument, t.valueOfReturn(r))
	case r.Outcome == vocab.Absent:
		op.result = histories.Nil
	case op.f == "read":
		op.result = t.values.read(r, t.balancesOf(r, op.result))
	case op.f == "acquire" && !t.values.hasTokens:
		op.result = histories.Nil
	}
}

// repeatsArgument reports whether a function changes a key, and returns nothing that its model checks.
func repeatsArgument(name string) bool {
	function := functions.Named(name)
	return (function.Writes() && !function.Observes()) || function == functions.CAS || function == functions.Transfer || function == functions.Delete
}

// valueOfReturn returns the value of a change whose call has none.
func (t *translator) valueOfReturn(r plan.Request) histories.Value {
	if r.Return <= r.Call || !vocab.Stores(r.Name) {
		return histories.Nil
	}
	return r.Argument.At(r.Last())
}

// withStepLists turns steps such as {"f": "r", "key": "x", "value": 1} into the lists that the models take.
func (t *translator) withStepLists(v histories.Value) (histories.Value, error) {
	if !strings.HasPrefix(v.EDN(), "[{") { // this spares other transactions a second parsing
		return v, nil
	}
	steps, _ := v.Elements()
	for i, object := range steps {
		step, err := t.parseStep(object)
		if err != nil {
			return v, err
		}
		steps[i] = step
	}
	return histories.List(steps...), nil
}

// parseStep refuses a field without a standard name, since a read whose result is overlooked would count as finding nothing.
func (t *translator) parseStep(object histories.Value) (histories.Value, error) {
	parts := map[vocab.Role]histories.Value{}
	pairs, _ := object.Pairs()
	for _, p := range pairs {
		name := cell.Word(p.Key)
		if slices.Contains(t.Ignore, name) {
			continue
		}
		role := t.roleInStep(name)
		if role == vocab.RoleCount {
			return object, fmt.Errorf("expected a step with the fields f, key and value, found %s too; rename it, or set %s if it does not matter",
				name, mapping.Ignoring(name).FormatFlags())
		}
		parts[role] = cmp.Or(parts[role], p.Value)
	}
	word := cell.Word(parts[vocab.Function])
	function := cmp.Or(t.Functions[word], vocab.FunctionOf(vocab.Requests, word), word)
	name := cmp.Or(map[string]string{"read": "r", "write": "w"}[function], function)
	step := []histories.Value{histories.String(name), parts[vocab.Key], cmp.Or(parts[vocab.Value], parts[vocab.Output])}
	if version := parts[vocab.Version]; !version.IsNil() {
		step = append(step, version)
	}
	return histories.List(step...), nil
}

// roleInStep returns vocab.RoleCount for a name that is none of a step.
func roleInStep(name string) vocab.Role {
	if vocab.IsCalled(name, "values") {
		return vocab.Value
	}
	for _, role := range []vocab.Role{vocab.Function, vocab.Key, vocab.Value, vocab.Output, vocab.Version} {
		hasName := func(r vocab.Rule) bool { return r.Role == role && r.Kinds&vocab.Requests != 0 && r.Rank(name) >= 0 }
		if slices.ContainsFunc(vocab.Rules, hasName) {
			return role
		}
	}
	return vocab.RoleCount
}
