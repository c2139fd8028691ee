package xslices

// Indexes returns the numbers from 0 to count - 1, in order.
func Indexes(count int) []int {
	all := make([]int, count)
	for i := range all {
		all[i] = i
	}
	return all
}

// Permute moves the element at order[i] to i, without a second list of elements. order must have each index once,
// and is overwritten.
func Permute[E any](list []E, order []int) {
	for start := range order {
		if order[start] == start {
			continue
		}
		first := list[start]
		to := start
		for order[to] != start {
			from := order[to]
			list[to] = list[from]
			order[to] = to
			to = from
		}
		list[to] = first
		order[to] = to
	}
}
