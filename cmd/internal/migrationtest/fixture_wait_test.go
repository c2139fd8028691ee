package migrationtest

import (
	"context"
	"fmt"
	"time"
)

const (
	// waitTimeout is far longer than any wait should take, since the machine may be very busy.
	waitTimeout = 3 * time.Minute
	// requestTimeout limits one attempt, so that a request to a node that went down is soon repeated.
	requestTimeout = 20 * time.Second
	pollInterval   = 250 * time.Millisecond
)

// await repeats an attempt until it returns nil. It fails the test after waitTimeout, with the last error.
func (c *cluster) await(goal string, attempt func(ctx context.Context) error) {
	c.t.Helper()
	c.must("wait for "+goal, c.poll(waitTimeout, attempt))
}

// poll is like await, but returns the last error when the timeout has passed.
func (c *cluster) poll(timeout time.Duration, attempt func(ctx context.Context) error) error {
	c.t.Helper()
	deadline := time.Now().Add(timeout)
	for {
		c.failIfNodeCrashed()
		ctx, cancel := context.WithTimeout(c.t.Context(), requestTimeout)
		err := attempt(ctx)
		cancel()
		if err == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("after %s: %w", timeout, err)
		}
		time.Sleep(pollInterval)
	}
}
