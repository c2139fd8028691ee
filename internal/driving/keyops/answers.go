package keyops

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Normal converts what was read to the form that a history has: numbers as numbers, the
// elements of a set in order, and for a key that does not exist, what a new one holds.
// Anything else stays as it is: nobody wrote it, and the verdict has to say so.
func (w Words) Normal(v histories.Value) histories.Value {
	if text, ok := v.AsString(); ok {
		v = Number(text)
	}
	switch {
	case w.Model == "counter" && v.IsNil():
		return histories.Int(0)
	case (w.Model == "set" || w.Model == "log") && v.IsNil():
		return histories.List()
	case w.Model != "set":
		return v
	}
	elements, _ := v.Elements()
	for i := range elements {
		elements[i] = Words{}.Normal(elements[i])
	}
	slices.SortFunc(elements, func(a, b histories.Value) int {
		x, _ := a.AsInt()
		y, _ := b.AsInt()
		return cmp.Compare(x, y)
	})
	if v.Kind() == histories.ListKind {
		v = histories.List(elements...)
	}
	return v
}

// Impossible returns what is wrong with a value that no system should return. It is used for
// the first read, in which such a value means that the client is wrong.
func (w Words) Impossible(v histories.Value) error {
	_, isNumber := v.AsInt()
	switch {
	case w.Model == "set" && v.Kind() != histories.ListKind:
		return fmt.Errorf("the client read %s: expected a list of the set's elements", v.EDN())
	case w.Model == "set", w.Model == "list-append", w.Model == "log", isNumber, v.IsNil():
		return nil
	}
	return fmt.Errorf("the client read %s: expected a number, or null where there is no such key", v.EDN())
}

// Number parses a number, with or without quotes. An empty text is nil, any other text
// stays a text.
func Number(text string) histories.Value {
	text = strings.Trim(strings.TrimSpace(text), `"`)
	if text == "" || text == "null" {
		return histories.Nil
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return histories.Int(n)
	}
	return histories.String(text)
}

// Answered returns what a transaction read, in the form that a history has. It returns an
// error if the steps of the answer do not match the request.
func Answered(asked, answer histories.Value) (histories.Value, error) {
	steps, _ := asked.AsTransaction()
	all, isList := answer.Elements()
	if !isList {
		return answer, fmt.Errorf("the client answered a transaction with the value %s: expected the list of its steps, with what each read", AsJSON(answer))
	}
	if len(all) != len(steps) {
		return answer, fmt.Errorf("expected an answer with %d steps, as many as in the request, found %d: %s", len(steps), len(all), AsJSON(answer))
	}
	for i := range steps {
		s := &steps[i]
		step := histories.List(histories.String(s.F), s.Key, s.Value)
		parts, _ := all[i].Elements()
		if len(parts) != 3 || parts[0] != histories.String(s.F) || parts[1] != s.Key || (s.Changes() && (Words{}).Normal(parts[2]) != s.Value) {
			return answer, fmt.Errorf("the client answered %s to the step %s: expected the same step, and only the value of an r changed", AsJSON(all[i]), AsJSON(step))
		}
		if s.Changes() {
			continue
		}
		elements, isList := parts[2].Elements()
		if !isList && !parts[2].IsNil() {
			return answer, fmt.Errorf("the client answered %s to the step %s: expected a list of all elements, or null where there is none", AsJSON(all[i]), AsJSON(step))
		}
		for n := range elements {
			elements[n] = Words{}.Normal(elements[n])
		}
		s.Value = histories.List(elements...)
	}
	return histories.Transaction(steps...), nil
}

// AsJSON returns a value as clients write it.
func AsJSON(v histories.Value) string {
	text, err := json.Marshal(v)
	if err != nil {
		return v.EDN()
	}
	return string(text)
}
