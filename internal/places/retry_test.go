package places

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/local"
)

func TestALaunchIsTriedAgainWhereAPortWasTaken(t *testing.T) {
	taken := fmt.Errorf("launch: %w", &DiedError{Node: "n1", Tail: "listen tcp 127.0.0.1:2379: bind: Address already in use"})
	other := fmt.Errorf("launch: %w", &DiedError{Node: "n1", Tail: "out of memory"})
	for _, c := range []struct {
		name     string
		outcomes []error
		want     error
	}{
		{"it succeeds at once", []error{nil}, nil},
		{"it succeeds with other ports", []error{taken, nil}, nil},
		{"another error is no reason", []error{other}, other},
		{"ports are taken every time", []error{taken, errors.Join(taken, local.ErrPaused), taken}, taken},
	} {
		t.Run(c.name, func(t *testing.T) {
			tried := 0
			err := Retry(func() error { tried++; return c.outcomes[tried-1] })
			if err != c.want || tried != len(c.outcomes) {
				t.Errorf("%d launches, %v; want %d, %v", tried, err, len(c.outcomes), c.want)
			}
		})
	}
}
