package histories

import (
	"slices"
	"testing"
)

// Elements of every kind come back from lists and sets, whatever stands beside them.
func TestElementsComeBack(t *testing.T) {
	all := []Value{
		Int(0), Int(7), Int(-7), Int(123456789012345678), Int(1234567890123456789), Nil, Bool(true), Float(1.5),
		String("a b"), String("7"), Keyword("a"), symbol("b"), char(' '), List(Int(1), Int(2)), List(), Set(Int(3)), Map(Pair{Int(1), Int(2)}),
	}
	for _, a := range all {
		for _, b := range all {
			for _, want := range [][]Value{{}, {a}, {a, b}, {a, b, a}} {
				if got, ok := List(want...).Elements(); !ok || !slices.Equal(got, want) {
					t.Errorf("%v: %v %v", List(want...), got, ok)
				}
				got, ok := Set(want...).Elements()
				if !ok || Set(got...) != Set(want...) || slices.ContainsFunc(got, func(v Value) bool { return !slices.Contains(want, v) }) {
					t.Errorf("%v: %v %v", Set(want...), got, ok)
				}
			}
		}
		if got, ok := a.Elements(); ok != (a.Kind() == ListKind || a.Kind() == SetKind) {
			t.Errorf("%v: %v %v", a, got, ok)
		}
	}
}
