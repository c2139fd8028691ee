// Package median finds the middle of some values.
package median

import (
	"cmp"
	"slices"
)

// Of returns the middle value, the higher of two, or the zero value if there is none.
func Of[T cmp.Ordered](values []T) T { return By(values, cmp.Compare[T]) }

// By is like Of, in the order of a function.
func By[T any](values []T, compare func(a, b T) int) (middle T) {
	if len(values) == 0 {
		return middle
	}
	return slices.SortedFunc(slices.Values(values), compare)[len(values)/2]
}

// Lower is like Of, but returns the lower of two.
func Lower[T cmp.Ordered](values []T) T {
	return By(values, func(a, b T) int { return cmp.Compare(b, a) })
}
