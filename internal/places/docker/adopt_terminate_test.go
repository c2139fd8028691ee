package docker

import (
	"slices"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestAContainerKeepsItsOwnGracePeriod(t *testing.T) {
	for name, c := range map[string]struct {
		stopTimeout *int
		want        time.Duration
	}{
		"none":    {nil, systems.DefaultGracePeriod},
		"endless": {new(-1), systems.DefaultGracePeriod},
		"its own": {new(90), 90 * time.Second},
	} {
		seen := container.InspectResponse{Config: &container.Config{StopTimeout: c.stopTimeout}}
		if got := gracePeriodOf(seen); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestAStopIsInTheJournalUntilTheRestart(t *testing.T) {
	u, err := newUndoFile(t.TempDir(), "engine")
	if err != nil {
		t.Fatal(err)
	}
	defer u.file.Close()
	if err := u.noteStopping("a"); err != nil || !slices.Equal(u.Stopping, []string{"a"}) || !slices.Equal(u.Broken, []string{"a"}) {
		t.Errorf("during the stop: stopping %v, broken %v, %v", u.Stopping, u.Broken, err)
	}
	if err := u.setBroken("a", false); err != nil || len(u.Stopping)+len(u.Broken) > 0 {
		t.Errorf("after the restart: stopping %v, broken %v, %v", u.Stopping, u.Broken, err)
	}
}
