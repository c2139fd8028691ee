// Package nearlysorted sorts lists in which each element is close to its place, as the events of a log are.
package nearlysorted

// Sort is a stable insertion sort by a key. It gives up and returns false if the list is far from sorted. Elements with
// equal keys are then still in their order, so that another stable sort can take over.
func Sort[T any](list []T, key func(T) int64) bool {
	const maxMovesPerElement = 64
	moves := -len(list) // a few long moves at the beginning do no harm
	for i := 1; i < len(list); i++ {
		element := list[i]
		own := key(element)
		at := i
		for ; at > 0 && key(list[at-1]) > own; at-- {
			list[at] = list[at-1]
		}
		list[at] = element
		moves += i - at
		if moves > maxMovesPerElement*i {
			return false
		}
	}
	return true
}
