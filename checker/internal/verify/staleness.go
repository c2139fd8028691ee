package verify

// StaleRead is a read that began when a newer state of its key was already known.
type StaleRead struct {
	// Missed is the first operation that showed a newer state: an acknowledged write, or another read.
	Read, Missed int32
}
