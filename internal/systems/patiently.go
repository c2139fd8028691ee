package systems

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

const (
	// electionTimeout is how long Patiently waits for an election, and electionRetryInterval how long between two tries.
	electionTimeout       = 20 * time.Second
	electionRetryInterval = 200 * time.Millisecond
)

// Patiently repeats a step of a run's start-up until it succeeds, since a cluster may elect a leader
// at any moment. It returns the last error once an election would be over. It does not repeat what no
// election mends: a refused login or connection, what is not supported, and a Lasting error.
func Patiently(ctx context.Context, step func() error) error {
	for start := time.Now(); ; {
		err := step()
		if err == nil || time.Since(start) >= electionTimeout || errors.As(err, new(*DeniedError)) || errors.As(err, new(lastingError)) ||
			errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.ECONNREFUSED) {
			return err
		}
		if !sleep.For(ctx, electionRetryInterval) {
			return err
		}
	}
}

// Lasting marks an error that Patiently must not wait out. It returns nil for nil.
func Lasting(err error) error {
	if err == nil {
		return nil
	}
	return lastingError{err}
}

type lastingError struct{ error }

func (e lastingError) Unwrap() error { return e.error }
