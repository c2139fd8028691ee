// Package radix sorts long lists by an integer, such as events by their times, several times faster than by comparisons.
package radix

import (
	"math/bits"

	"github.com/stalemate-io/stalemate/internal/algorithms/nearlysorted"
)

// Sorted is a stable sort by a key. It overwrites list, and may return another slice.
func Sorted[T any](list []T, key func(T) int64) []T {
	if nearlysorted.Sort(list, key) {
		return list
	}
	first, last := key(list[0]), key(list[0])
	for _, e := range list {
		first, last = min(first, key(e)), max(last, key(e))
	}
	const width = 11
	from, to := list, make([]T, len(list))
	for shift := 0; shift < bits.Len64(uint64(last-first)); shift += width {
		digit := func(e T) uint64 { return uint64(key(e)-first) >> shift % (1 << width) }
		var next [1<<width + 1]int
		for _, e := range from {
			next[digit(e)+1]++
		}
		for d := range 1 << width {
			next[d+1] += next[d]
		}
		for _, e := range from {
			d := digit(e)
			to[next[d]] = e
			next[d]++
		}
		from, to = to, from
	}
	return from
}
