package background

import "sync"

// Each calls do for all items at the same time, and waits until all calls have returned.
func Each[T any](items []T, do func(T)) {
	var running sync.WaitGroup
	for _, item := range items {
		running.Go(func() { do(item) })
	}
	running.Wait()
}

// Map is like Each, and returns the results in the order of the items.
func Map[T, R any](items []T, do func(T) R) []R {
	results, _ := Try(items, func(item T) (R, error) { return do(item), nil })
	return results
}

// Try is like Map for calls that can fail. It returns a result and an error for each item.
func Try[T, R any](items []T, do func(T) (R, error)) ([]R, []error) {
	results := make([]R, len(items))
	errs := make([]error, len(items))
	var running sync.WaitGroup
	for i, item := range items {
		running.Go(func() { results[i], errs[i] = do(item) })
	}
	running.Wait()
	return results, errs
}
