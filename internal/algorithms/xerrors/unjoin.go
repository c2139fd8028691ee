// Package xerrors has what package errors lacks.
package xerrors

// Unjoin is the inverse of errors.Join, also for nested joins. It returns nil if err is nil.
func Unjoin(err error) (parts []error) {
	if err == nil {
		return nil
	}
	joined, isJoined := err.(interface{ Unwrap() []error })
	if !isJoined {
		return []error{err}
	}
	for _, part := range joined.Unwrap() {
		parts = append(parts, Unjoin(part)...)
	}
	return parts
}
