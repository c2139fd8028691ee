package experiment

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// unpluggable is a system with a fault of its own, which runs commands.
type unpluggable struct{ systems.System }

func (unpluggable) Abilities() systems.SystemAbilities { return systems.SystemAbilities{} }

func (unpluggable) OwnFaults() []nemesis.Fault {
	plan := func(_ context.Context, c systems.Cluster, _ *rand.Rand) (nemesis.Disruption, error) {
		node := c.Nodes()[0]
		return nemesis.Disruption{Targets: []string{node}, Commands: []string{"off " + node, "on " + node}}, nil
	}
	return []nemesis.Fault{nemesis.New("unplug", func(systems.Shape) error { return nil }, plan)}
}

func TestRehearsePrintsTheCommandsOfAScheduleForASystemInGo(t *testing.T) {
	x := New(unpluggable{Named("etcd")})
	x.Schedule = filepath.Join(t.TempDir(), "schedule.txt")
	must(t, os.WriteFile(x.Schedule, []byte("at 1s for 2s unplug\n"), 0o666))
	var got strings.Builder
	must(t, x.Rehearse(t.Context(), []string{"a", "b", "c"}, &got))
	if want := "at 1s for 2s unplug\n  off a\n  on a\n"; got.String() != want {
		t.Errorf("got %q, want %q", &got, want)
	}
}
