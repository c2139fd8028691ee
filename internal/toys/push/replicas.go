package push

import "slices"

// A set of brokers is a short slice of ids. Their order matters only in an assignment. Sets
// are shared, so nothing here changes one in place.

func contains(ids []int32, id int32) bool { return slices.Contains(ids, id) }

// without returns a copy of ids without id.
func without(ids []int32, id int32) []int32 { return minus(ids, []int32{id}) }

// minus returns a copy of ids without those in drop.
func minus(ids, drop []int32) []int32 {
	out := make([]int32, 0, len(ids))
	for _, x := range ids {
		if !contains(drop, x) {
			out = append(out, x)
		}
	}
	return out
}

// union returns a followed by those of b that are not in a, as a new slice.
func union(a, b []int32) []int32 {
	out := slices.Clone(a)
	for _, x := range b {
		if !contains(out, x) {
			out = append(out, x)
		}
	}
	return out
}

// subset reports whether b contains all of a.
func subset(a, b []int32) bool {
	return !slices.ContainsFunc(a, func(x int32) bool { return !contains(b, x) })
}

// sameSet reports whether a and b have the same members. Neither has
// duplicates.
func sameSet(a, b []int32) bool { return len(a) == len(b) && subset(a, b) }
