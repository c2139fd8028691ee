package script

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// parseValue reads EDN in which a bare word is a string.
func parseValue(word string) (histories.Value, error) {
	v, err := histories.ParseEDN(word)
	if err != nil {
		return histories.Nil, fmt.Errorf("%q is not a value: %w", word, err)
	}
	return symbolsToStrings(v), nil
}

func symbolsToStrings(v histories.Value) histories.Value {
	if v.Kind() == histories.SymbolKind {
		name, _ := v.Name()
		return histories.String(name)
	}
	if pairs, isMap := v.Pairs(); isMap {
		for i, pair := range pairs {
			pairs[i] = histories.Pair{Key: symbolsToStrings(pair.Key), Value: symbolsToStrings(pair.Value)}
		}
		return histories.Map(pairs...)
	}
	elements, isCollection := v.Elements()
	if !isCollection {
		return v
	}
	for i, element := range elements {
		elements[i] = symbolsToStrings(element)
	}
	if v.Kind() == histories.SetKind {
		return histories.Set(elements...)
	}
	return histories.List(elements...)
}

// parseTime reads a time or a duration, and returns its nanoseconds.
func parseTime(word string) (int64, error) {
	d, err := time.ParseDuration(word)
	// A bare 0 may be a client that lacks its colon.
	if err != nil || d < 0 || word == "0" {
		return 0, fmt.Errorf("%q is not a time such as 1.5s or 20ms", word)
	}
	return int64(d), nil
}
