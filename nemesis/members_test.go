package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestOnlyControllersAreRemoved(t *testing.T) {
	c := newSpecialized(7, 3, 4)
	shape := *c.settings().Shape
	shape.Reconfigurable = true
	rng := rand.New(rand.NewPCG(1, 2))
	var possible []string
	for _, f := range Catalog(Settings{}) {
		if !f.action.hitsOnlyVoters || f.Available(shape) != nil {
			continue
		}
		if f.Action() == "remove" {
			possible = append(possible, string(f.Target()))
		}
		for range 20 {
			if d, err := f.Plan(t.Context(), c, rng); err != nil || len(d.Targets) != 1 || among(d.Targets, c.controllers) != 1 {
				t.Fatalf("%s hits %v: %v", f.Name(), d.Targets, err)
			}
		}
		if err := f.checkNamedNodes(c, c.brokers[:1]); err == nil {
			t.Errorf("a schedule may aim %s at a broker", f.Name())
		}
	}
	if want := []string{"leader", "node", "follower", "controller-leader", "controller", "controller-follower"}; !slices.Equal(possible, want) {
		t.Errorf("got the targets %v, want %v", possible, want)
	}
	shape.Roles.Controllers = 1
	if err := fault(t, "remove-node").Available(shape); err == nil {
		t.Error("the only controller can be removed")
	}
}

// upgradable is a cluster that is shut down for an upgrade as it is by SIGTERM.
type upgradable struct{ *graceful }

func (u upgradable) Abilities() systems.ClusterAbilities {
	can := u.graceful.Abilities()
	can.Upgrade = u.Upgrade
	return can
}

func (u upgradable) Upgrade(ctx context.Context, node string) error { return u.Terminate(ctx, node) }

func TestARollingUpgradeWaitsForEachNodeWithoutANemesisToo(t *testing.T) {
	for runTime, want := range map[time.Duration]string{time.Hour: "", 10 * time.Second: "the run ended after 1 of 3 nodes; use a longer --time"} {
		synctest.Test(t, func(t *testing.T) {
			c := upgradable{newGraceful()}
			c.leader = "n1"
			ctx, cancel := context.WithTimeout(t.Context(), runTime)
			defer cancel()
			d, err := rollingUpgrade().Plan(ctx, c, nil)
			if err == nil {
				err = d.Begin(ctx)
			}
			if err != nil || d.NoEffect() != want || len(c.state()) > 0 {
				t.Errorf("got %v and %q, and left %v broken; want %q", err, d.NoEffect(), c.state(), want)
			}
			if all := []string{"n2 at 0s", "n3 at 7s", "n1 at 14s"}; want == "" && !slices.Equal(c.signals, all) {
				t.Errorf("got the shutdowns %v, want %v", c.signals, all)
			}
		})
	}
}

// slowToJoin is a cluster whose new members take three minutes to start.
type slowToJoin struct{ *fake }

func (s slowToJoin) Abilities() systems.ClusterAbilities {
	can := s.fake.Abilities()
	can.RemoveMember = s.RemoveMember
	can.AddMember = s.AddMember
	return can
}

func (slowToJoin) RemoveMember(context.Context, string) error { return nil }

func (s slowToJoin) AddMember(ctx context.Context, node string) error {
	if !sleepUntil(ctx, time.Now().Add(3*time.Minute)) {
		return ctx.Err()
	}
	return s.Start(ctx, node)
}

func TestAReplacementHasAsLongToStartAsAnyNode(t *testing.T) {
	for restartWithin, joins := range map[time.Duration]bool{0: false, 3 * time.Minute: true} {
		synctest.Test(t, func(t *testing.T) {
			n := &Nemesis{
				Cluster: slowToJoin{newFake(3)}, Windows: []Window{{fault(t, "replace-node"), time.Second, time.Second}},
				Rand: rand.New(rand.NewPCG(1, 2)), Note: func(histories.Event) {}, RestartWithin: restartWithin,
			}
			if err := n.Run(t.Context()); (err == nil) != joins {
				t.Errorf("with a limit of %v: got %v", restartWithin, err)
			}
		})
	}
}
