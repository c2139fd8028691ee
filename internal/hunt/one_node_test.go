package hunt

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

func TestOneNodeHasNoFollower(t *testing.T) {
	x := experiment.New(experiment.Named("etcd"))
	shape := systems.ShapeIn(x.System, systems.Processes)
	shape.Nodes = 1
	for seed := range uint64(30) {
		d := scheduleGenerator{rng: workloads.Rand(seed, ""), failover: time.Second, writeTimeout: time.Second, disks: true, syncs: true, traits: lab.Traits{Cheap: true, OneShape: true}, tried: counts{}, moves: counts{}}
		must(t, d.findFaults(prepared(t, x), shape, []string{"", "kill", "power-loss,pause"}[seed%3], func(string) bool { return false }))
		for _, line := range d.generateSchedule(scheduleSize{moves: 40}) {
			if strings.Contains(line.What, "follower") {
				t.Fatalf("seed %d: %s", seed, line.What)
			}
		}
	}
}
