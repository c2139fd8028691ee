package words

import (
	"math"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A client that writes the number 7 and reads back the string "7" produces an anomaly whose two
// values look alike. This file lets the texts of a verdict recognize such values.

// WithoutType maps values that differ only in their type to one value. Examples are 7, 7.0 and "7",
// or the EDN keyword :red and "red". It also converts the parts of a list, a set or a map.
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

// parseName converts the text of a string or a keyword to the value that it spells exactly, such as
// a number. So "7" becomes 7. Any other text, such as "007" or "7 ", is returned as a string.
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
