package nats

import (
	"errors"
	"testing"

	"github.com/stalemate-io/stalemate/internal/driving/release"
)

func TestAReleaseWithoutJetStreamIsRefused(t *testing.T) {
	t.Setenv("GOPROXY", "off")
	if _, err := buildRelease(t.Context(), "1.0.0", func(string) {}); !errors.Is(err, release.ErrTooOld) {
		t.Errorf("got %v", err)
	}
}
