package cli

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestWorkThatIgnoresItsContextIsAbandoned(t *testing.T) {
	for _, c := range []struct {
		name  string
		takes time.Duration
		want  error
	}{
		{"in time", time.Second / 2, nil},
		{"just after the limit", time.Second + gracePeriod/2, nil},
		{"long after it", time.Hour, errTimeLimit},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			start := time.Now()
			isDone, err := UnlessInterrupted(ctx, func() (bool, error) {
				time.Sleep(c.takes)
				return true, nil
			})
			if !errors.Is(err, c.want) || isDone != (c.want == nil) || time.Since(start) >= 2*time.Second {
				t.Errorf("%s: got %v and %v after %v", c.name, isDone, err, time.Since(start))
			}
			time.Sleep(c.takes) // so that the work ends
		})
	}
}
