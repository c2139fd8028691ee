package processes

import (
	"errors"
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// openFiles returns the number of open files of this process, if the system shows it.
func openFiles(t *testing.T) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip("no /proc to count descriptors in")
	}
	return len(entries)
}

func TestStartingAndStoppingLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	goThrough(t, func(i int) {
		c, err := Launch(t.Context(), Options{Settings: small, Dir: dir})
		must(t, err)
		end(t, i, c)
		if left := nodesIn(t, dir); len(left) > 0 {
			t.Fatalf("cycle %d left processes behind: %v", i, left)
		}
	})
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != small.Controllers+small.Brokers {
		t.Errorf("%d entries in the folder, %v", len(entries), err)
	}
}

func TestStartingAndStoppingContainersLeavesNothing(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	dir := t.TempDir()
	goThrough(t, func(i int) {
		c, err := Launch(t.Context(), Options{Settings: small, Dir: dir, Containers: true})
		must(t, err)
		end(t, i, c)
		engine, err := docker.Connect(t.Context())
		must(t, err)
		left, err := engine.Leftovers(t.Context())
		must(t, errors.Join(err, engine.Close()))
		for _, l := range left {
			if l.Run == c.place.Name() {
				t.Fatalf("cycle %d left %+v", i, l)
			}
		}
	})
}

// goThrough runs all cycles, and checks that none of them leaves a goroutine or an open
// file behind.
func goThrough(t *testing.T, cycle func(i int)) {
	needs.Declare(t, needs.Servers, needs.Long)
	n := scale.Count(t, 100)
	before := 0
	for i := range n {
		cycle(i)
		if err := goleak.Find(); err != nil {
			t.Fatalf("cycle %d: %v", i, err)
		}
		switch open := openFiles(t); {
		case i == 0:
			before = open
		case open > before:
			t.Fatalf("%d descriptors are open after cycle %d, %d after the first", open, i, before)
		}
	}
}

// end ends a cluster in one of the states that it may have at the end of a run.
func end(t *testing.T, i int, c *Cluster) {
	t.Helper()
	switch i % 3 {
	case 1:
		must(t, c.Pause(t.Context(), "c1"))
	case 2:
		must(t, c.Kill(t.Context(), "b1"))
	}
	if i%2 == 0 {
		must(t, c.Resume(t.Context(), "c1"))
		must(t, c.Stop(t.Context()))
	}
	must(t, c.Close())
}
