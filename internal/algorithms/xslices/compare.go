package xslices

// TrueFirst is a comparison function for sorting, like cmp.Compare. It orders true before false.
func TrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
