package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// poweredRack is a rack whose machines report their losses. Only n1 has unsynced writes.
type poweredRack struct{ *rack }

func (r poweredRack) Abilities() systems.ClusterAbilities {
	can := r.rack.Abilities()
	can.Machine = r.Machine
	return can
}

type powered struct{ racked }

func (m powered) MachineAbilities() systems.MachineAbilities {
	return systems.MachineAbilities{
		AwaitTear: m.AwaitTear,
		LosePower: m.LosePower,
	}
}

func (r poweredRack) Machine(node string) systems.Machine { return powered{racked{r.rack, node}} }

func (m powered) AwaitTear(context.Context) (func(), error) {
	return func() { m.record("release") }, m.did("hold")
}

func (m powered) LosePower(_ context.Context, how systems.PowerCut) (histories.DiskLoss, error) {
	return histories.DiskLoss{Node: m.node, Dropped: histories.FileCount{Files: strings.Count(m.node, "1")}}, m.did(fmt.Sprint(how.Tear, ",", how.Names))
}

func TestTheKindsOfPowerLoss(t *testing.T) {
	for _, c := range []struct {
		strike   func(systems.Cluster, actionArgs) Disruption
		node     string
		want     string
		noEffect bool
	}{
		{powerLoss, "n1", "break kill false,false heal", false},
		{folderPowerLoss, "n1", "break kill false,true heal", false},
		{tornPowerLoss, "n1", "hold break kill true,false heal release", false},
		{tornPowerLoss, "n2", "hold break kill true,false heal release", true},
	} {
		r := poweredRack{&rack{fake: &fake{nodes: []string{c.node}}}}
		d := c.strike(r, actionArgs{nodes: r.nodes, rng: rand.New(rand.NewPCG(1, 2))})
		if err := d.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(r.done, " "); got != c.want || (d.NoEffect() != "") != c.noEffect || len(d.losses()) != 1 {
			t.Errorf("%s: %s, want %s; no effect: %q; losses: %v", d.What, got, c.want, d.NoEffect(), d.losses())
		}
	}
}

func TestAPlainMachineRefusesTheOtherKinds(t *testing.T) {
	r := &rack{fake: newFake(1)}
	if err := folderPowerLoss(r, actionArgs{nodes: r.nodes}).Begin(t.Context()); !errors.Is(err, errOnlyPlainPowerLoss) {
		t.Errorf("%v, want %v", err, errOnlyPlainPowerLoss)
	}
}

func TestPowerLossSelectsOnlyThePlainKind(t *testing.T) {
	faults, err := Parse("power-loss", Settings{})
	if got := strings.Join(faultNames(faults), " "); err != nil || got != "power-loss-leader power-loss-node" {
		t.Errorf("%s, %v", got, err)
	}
}
