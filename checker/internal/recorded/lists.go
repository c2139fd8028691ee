package recorded

import (
	"cmp"
	"maps"
	"slices"
)

// This file has the functions on slices and maps that several checks need, and that the standard library lacks.

// Count returns how many elements of a slice match.
func Count[E any](all []E, matches func(E) bool) (count int) {
	for _, element := range all {
		if matches(element) {
			count++
		}
	}
	return count
}

// ConvertAll converts each element of a slice. A nil slice stays nil, since JSON tells it from an empty one.
func ConvertAll[From, To any](all []From, convert func(From) To) []To {
	if all == nil {
		return nil
	}
	converted := make([]To, len(all))
	for i, element := range all {
		converted[i] = convert(element)
	}
	return converted
}

// LookUpAll looks up each index in a table.
func LookUpAll[E any](indexes []int32, table []E) []E {
	elements := make([]E, len(indexes))
	for n, i := range indexes {
		elements[n] = table[i]
	}
	return elements
}

// ValuesByKey returns the values of a map in the order of their keys.
func ValuesByKey[K cmp.Ordered, V any](m map[K]V) (values []V) {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		values = append(values, m[key])
	}
	return values
}
