// Package ddmin shrinks the lists that make a test fail.
package ddmin

// Reduce returns a part of items that still passes the test, and of which no single item can
// be removed. It uses delta debugging (Zeller & Hildebrandt, Simplifying and Isolating
// Failure-Inducing Input, 2002), which first tries to remove many items at once, and then
// fewer. After a successful removal, it continues from there instead of starting again,
// which takes far fewer tests of long lists. The items must pass the test as they are.
func Reduce[T any](items []T, test func([]T) bool) []T {
	if len(items) == 0 || test(nil) {
		return nil
	}
	for size := (len(items) + 1) / 2; ; {
		before := len(items)
		for from := 0; from < len(items) && len(items) > 1; {
			to := min(from+size, len(items))
			rest := append(append([]T(nil), items[:from]...), items[to:]...)
			if len(rest) > 0 && test(rest) {
				items = rest
			} else {
				from = to
			}
		}
		switch {
		case size > 1:
			size = (size + 1) / 2
		case len(items) == before:
			return items
		}
	}
}
