// Package patience limits how long a test waits for something that has to happen. Without a limit, a bug makes the test hang
// until go test ends the whole package, which takes up to 90 minutes and does not say what the test waited for.
//
// Call these functions only in the test's own goroutine.
package patience

import (
	"context"
	"testing"
	"time"
)

// waitTimeout is far more than any such wait takes on an idle machine, so that tests also pass on an overloaded one.
const waitTimeout = 2 * time.Minute

// pollInterval is how long Until sleeps between two calls of its condition.
const pollInterval = 5 * time.Millisecond

// Context returns the test's context with a deadline.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	t.Cleanup(cancel)
	return ctx
}

// Until waits until condition returns true. what completes the sentence "timed out waiting for".
func Until(t testing.TB, what string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(waitTimeout)
	for !condition() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for %s", what)
		}
		time.Sleep(pollInterval)
	}
}

// Receive returns the next value of a channel, or the zero value if the channel is closed.
func Receive[T any](t testing.TB, channel <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-channel:
	case <-time.After(waitTimeout):
		t.Fatal("timed out waiting for a value from a channel")
	}
	return value
}
