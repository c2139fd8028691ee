package model

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// KeyValue is a value that can be read, written, deleted and appended to.
var KeyValue = completeDefinition(&keyValue, Model{
	Erases: "delete", resets: []string{"write", "delete"}, Rewrite: AsRegister,
	Evidence: func(_ *histories.History, op *histories.Operation, _ bool) Evidence {
		return evidenceOf(op.F == histories.Read || op.F == histories.CAS, true)
	},
})

var keyValue = Definition[storedValue]{
	Name:  "key-value",
	Reads: functions.Names(functions.Read), Updates: functions.Names(functions.Write, functions.CAS, functions.Append, functions.Delete),
	Start: func(v histories.Value) (storedValue, error) { return storedValue{value: v}, nil },
	Step: func(s storedValue, op Op) (storedValue, bool) {
		switch op.F {
		case "read":
			return s, s.holdsValue(op.Output)
		case "cas":
			expected, replacement, _ := op.Input.AsPair()
			return storedValue{value: replacement}, s.holdsValue(expected)
		case "append":
			return s.withAppended(op.Input), true
		case "delete":
			return storedValue{}, true
		}
		return storedValue{value: op.Input}, true
	},
}

// storedValue is the value of a key. Strings that were appended where there was nothing may be
// one string or a list of them, depending on the store: then other is that list.
type storedValue struct {
	value, other histories.Value
	// garbled is set after an append that did not fit the type of the value. Whatever a store
	// makes of that, the model cannot confirm it, so no read fits.
	garbled bool
}

func (s storedValue) String() string {
	if s.garbled {
		return "an append of the wrong type"
	}
	return s.value.EDN()
}

func (s storedValue) holdsValue(v histories.Value) bool {
	isOther := v == s.other && !v.IsNil()
	return !s.garbled && (v == s.value || isOther)
}

// withAppended returns a value with another one added at its end.
func (s storedValue) withAppended(more histories.Value) storedValue {
	if s.garbled {
		return s
	}
	tail, text := more.AsString()
	head, ofText := s.value.AsString()
	if !text || (!ofText && !s.value.IsNil()) {
		elements, isList := cmp.Or(s.other, s.value).Elements()
		if !isList && !s.value.IsNil() {
			return storedValue{garbled: true}
		}
		return storedValue{value: histories.List(append(elements, more)...)}
	}
	next := storedValue{value: histories.String(head + tail)}
	if elements, _ := s.other.Elements(); s.value.IsNil() || len(elements) > 0 {
		next.other = histories.List(append(elements, more)...)
	}
	return next
}
