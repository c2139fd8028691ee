package systems

import (
	"context"
	"errors"
	"testing"
)

func TestATryThatWasCutShortDoesNotHideTheCause(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	noQuorum := errors.New("no quorum")
	tries := 0
	err := Await(ctx, Foreign{}, "a leader", func() error {
		if tries++; tries == 1 {
			return noQuorum
		}
		cancel()
		return ctx.Err()
	})
	if !errors.Is(err, noQuorum) || !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
