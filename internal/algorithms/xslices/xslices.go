// Package xslices has the functions on slices that several packages need, and that the standard library lacks.
package xslices

import (
	"cmp"
	"maps"
	"slices"
)

// Count returns how many elements of a slice match.
func Count[E any](all []E, matches func(E) bool) (count int) {
	for _, element := range all {
		if matches(element) {
			count++
		}
	}
	return count
}

// Find returns the first element that matches, or the zero value if none does.
func Find[E any](all []E, matches func(E) bool) (found E) {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i]
	}
	return found
}

// Filter returns the elements that match in a new slice, or nil if none does.
func Filter[E any](all []E, matches func(E) bool) (some []E) {
	for _, element := range all {
		if matches(element) {
			some = append(some, element)
		}
	}
	return some
}

// AppendNew appends an element to a slice, unless the slice already contains it.
func AppendNew[E comparable](all []E, element E) []E {
	if slices.Contains(all, element) {
		return all
	}
	return append(all, element)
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
