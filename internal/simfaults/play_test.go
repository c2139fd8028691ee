package simfaults

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/nemesis"
)

// play returns the trace of a small cluster under some windows.
func play(t *testing.T, s *toys.System, windows ...nemesis.Window) (trace []sim.Entry, p *Player) {
	t.Helper()
	s.Cluster.Brokers = 3
	s.Cluster.Partitions = 1
	p = &Player{Windows: windows, From: 3 * time.Second, Until: 5 * time.Second, Rand: rand.New(rand.NewPCG(1, 1))}
	trial := toys.Trial{Config: s.Simulated(), Warmup: p.From, Load: p.Until - p.From, Clients: 8}
	trial.Trace = true
	trial.Schedule = func(k *toys.Cluster) []sim.Fault {
		p.Start(k)
		return nil
	}
	o, err := trial.Run(t.Context())
	if err != nil || p.Err != nil {
		t.Fatal(err, p.Err)
	}
	return o.Trace, p
}

func window(f nemesis.Fault) nemesis.Window {
	return nemesis.Window{Fault: f, Start: 200 * time.Millisecond, End: 1200 * time.Millisecond}
}

func TestEveryActionAndTargetIsPlayed(t *testing.T) {
	shape := systems.ShapeIn(toys.NewPush(), systems.Simulator)
	for _, f := range nemesis.Catalog(nemesis.Settings{}) {
		// Actions and targets are independent, so kill stands for all actions at the further targets.
		usual := f.Target() == "" || f.Target() == nemesis.AtLeader
		if !Playable(f) || f.Available(shape) != nil || (!usual && f.Action() != "kill") {
			continue
		}
		if _, p := play(t, toys.NewPush(), window(f)); len(p.Played) != 1 || p.Played[0].Kind != f.Name() || p.Played[0].For != time.Second {
			t.Errorf("%s: played %v", f.Name(), p.Played)
		}
	}
}

func TestEveryActionChangesTheRunInTheSameWayEachTime(t *testing.T) {
	for _, action := range playable {
		toy := toys.NewKraft
		if slices.Contains([]string{"lose-store", "lose-peers", "late-push"}, action) {
			toy = toys.NewPush
		}
		i := slices.IndexFunc(nemesis.Catalog(nemesis.Settings{}), func(f nemesis.Fault) bool {
			return f.Action() == action && (f.Target() == nemesis.AtAll || f.Target() == "")
		})
		if i < 0 {
			t.Fatalf("the catalog has no action %s", action)
		}
		f := nemesis.Catalog(nemesis.Settings{})[i]
		healthy, _ := play(t, toy())
		first, _ := play(t, toy(), window(f))
		second, _ := play(t, toy(), window(f))
		if reflect.DeepEqual(first, healthy) {
			t.Errorf("%s changed nothing", f.Name())
		}
		if !reflect.DeepEqual(first, second) {
			t.Errorf("%s: two runs differ", f.Name())
		}
	}
}
