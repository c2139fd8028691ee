package conformance

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestPatienceFollowsTheSlowestServerAtItsBest(t *testing.T) {
	const ms = time.Millisecond
	const usual = 500 * ms
	c, err := new(systems.Access).Credentials()
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Patience(usual); got <= usual {
		t.Errorf("before any answer: %v", got)
	}
	for _, step := range []struct {
		address    string
		took, want time.Duration
	}{{"near", ms, usual}, {"far", 900 * ms, 2700 * ms}, {"far", 600 * ms, 1800 * ms}, {"near", time.Minute, 1800 * ms}} {
		c.Answered(step.address, step.took)
		if got := c.Patience(usual); got != step.want {
			t.Errorf("after %+v: %v", step, got)
		}
	}
}
