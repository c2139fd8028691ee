package cell

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// WithNumbers returns a value in which each text that spells a number is that number.
func WithNumbers(v histories.Value) histories.Value { return MapLeaves(v, AsNumber) }

// AsNumber converts only the usual spelling of a number, so "007" stays text.
func AsNumber(v histories.Value) histories.Value {
	text, _ := v.AsString()
	var number histories.Value
	if text == "" || !strings.ContainsAny(text[:1], "-0123456789") || number.UnmarshalJSON([]byte(text)) != nil {
		return v
	}
	if strings.TrimRight(number.EDN(), "N") != text {
		return v
	}
	return number
}

// MapLeaves converts a plain value, or the elements of a list or a set, or the values of a map.
func MapLeaves(v histories.Value, convert func(histories.Value) histories.Value) histories.Value {
	if pairs, isMap := v.Pairs(); isMap {
		for i, p := range pairs {
			pairs[i].Value = MapLeaves(p.Value, convert)
		}
		return histories.Map(pairs...)
	}
	elements, hasElements := v.Elements()
	if !hasElements {
		return convert(v)
	}
	for i, e := range elements {
		elements[i] = MapLeaves(e, convert)
	}
	if v.Kind() == histories.SetKind {
		return histories.Set(elements...)
	}
	return histories.List(elements...)
}
