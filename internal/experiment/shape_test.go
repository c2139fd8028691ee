package experiment

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// Faults are refused by the shape that a system says it has: it has to be the one that it
// has when it runs.
func TestSystemsHaveTheShapeThatTheySay(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	haveTheirShape(t, systems.Processes)
}

func TestSystemsInContainersHaveTheShapeThatTheySay(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	haveTheirShape(t, systems.Containers)
}

func haveTheirShape(t *testing.T, p systems.Place) {
	for _, s := range Systems() {
		if !slices.Contains(s.Describe().Places, p) {
			continue
		}
		t.Run(s.Describe().Name, func(t *testing.T) {
			if _, isKafka := s.(*kafka.System); isKafka {
				needs.Declare(t, needs.Kafka)
			}
			if err := s.Find(t.Context(), p, systems.NoHardware); err != nil {
				t.Skip("nothing to run: ", err)
			}
			running, err := s.Start(t.Context(), p, t.TempDir(), systems.Needs{})
			must(t, err)
			defer running.Close()
			got, want := systems.ShapeOf(running), systems.ShapeIn(s, p)
			got.Equipment = want.Equipment           // it describes the machine, not the cluster
			got.FixedLeader = want.FixedLeader       // only a failover would show it
			got.Reconfigurable = want.Reconfigurable // it depends on settings, which a cluster does not show
			if got != want {
				t.Errorf("it runs with %+v, and says %+v", got, want)
			}
			must(t, running.Died())
		})
	}
}
