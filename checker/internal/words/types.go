package words

import (
	"math"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// WithoutType returns the same value for values that differ only in their type, such as 7, 7.0 and "7", or :red and "red".
// It does so for the parts of a list, a set or a map too.
func WithoutType(v histories.Value) histories.Value {
	if name, isName := v.Name(); isName {
		return parseName(name)
	}
	if f, isFloat := v.AsFloat(); isFloat && f == math.Trunc(f) && math.Abs(f) < 1<<53 {
		return histories.Int(int64(f))
	}
	if pairs, isMap := v.Pairs(); isMap {
		for n, p := range pairs {
			pairs[n] = histories.Pair{Key: WithoutType(p.Key), Value: WithoutType(p.Value)}
		}
		return histories.Map(pairs...)
	}
	elements, isCollection := v.Elements()
	if !isCollection {
		return v
	}
	for n, e := range elements {
		elements[n] = WithoutType(e)
	}
	if v.Kind() == histories.SetKind {
		return histories.Set(elements...)
	}
	return histories.List(elements...)
}

// parseName returns the value of another type that a text spells exactly, or else the text as a string. So "7" is 7, but
// "007" and "7 " stay what they are.
func parseName(text string) histories.Value {
	asString := histories.String(text)
	if text == "null" {
		return histories.Nil
	}
	v, err := histories.ParseEDN(text)
	if err != nil || v.Kind() == histories.SymbolKind || v.Kind() == histories.StringKind {
		return asString
	}
	spelling := v.EDN()
	if v.Kind() == histories.NumberKind {
		spelling = strings.TrimRight(spelling, "NM") // EDN's marks of large integers and decimals
	}
	if spelling != text {
		return asString
	}
	return WithoutType(v)
}
