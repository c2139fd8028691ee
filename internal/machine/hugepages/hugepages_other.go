//go:build !linux

package hugepages

// Prefer does nothing, because only Linux takes such advice.
func Prefer[T any]([]T) {}
