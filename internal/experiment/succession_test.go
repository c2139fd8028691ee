package experiment

import (
	"runtime"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/etcd"
)

func TestGivenTimesKeepTheirMeaning(t *testing.T) {
	for _, test := range []struct {
		name        string
		set         func(*Experiment)
		paced       bool
		lasts, rest string // in run.json
	}{
		{"nothing", func(*Experiment) {}, true, "0s", "0s"},
		{"a rest", func(x *Experiment) { x.Healthy = time.Second }, true, "0s", "1s"},
		{"a length", func(x *Experiment) { x.FaultFor = time.Second }, false, "1s", "1.5s"},
		{"a period", func(x *Experiment) { x.FaultEvery = 10 * time.Second }, false, "3s", "1.5s"},
		{"overlap", func(x *Experiment) { x.FaultsAtOnce = 2 }, false, "3s", "1.5s"},
		{"no fault at the leader", func(x *Experiment) { x.Faults = "pause-node" }, false, "3s", "1.5s"},
	} {
		x := New(etcd.NewSystem())
		x.Faults = "pause-leader,kill-node"
		test.set(&x)
		p, _, err := x.plan()
		if err != nil {
			t.Fatal(err)
		}
		if got := x.runInfo(p).Settings; p.Pace != nil != test.paced || got["fault-for"] != test.lasts || got["fault-rest"] != test.rest {
			t.Errorf("%s given: pace %v, settings %v", test.name, p.Pace, got)
		}
	}
}

func TestNodesAreEquippedForEveryFaultThatThePaceMayReach(t *testing.T) {
	for seed := range int64(10) {
		x := New(etcd.NewSystem())
		x.Faults, x.Load, x.Seed = "kill-leader,power-loss-node", 6*time.Second, seed // room for one window
		p, _, err := x.plan()
		if err != nil && runtime.GOOS != "linux" {
			t.Skip(err)
		}
		if err != nil || p.Hardware()&systems.Disks == 0 {
			t.Errorf("seed %d: the nodes get no disks of their own: %v", seed, err)
		}
	}
}
