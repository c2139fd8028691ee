package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// TornPowerLoss is the action of a power loss in the middle of a write.
const TornPowerLoss = "torn-power-loss"

// tearTimeout is how long that action waits for a write that it can tear. Servers sync so soon after
// writing that a moment chosen blindly would rarely have one.
const tearTimeout = 2 * time.Second

func powerLoss(c systems.Cluster, h actionArgs) Disruption {
	return losePower(c, h, systems.PowerCut{}, "and what was not synced is lost")
}

func folderPowerLoss(c systems.Cluster, h actionArgs) Disruption {
	return losePower(c, h, systems.PowerCut{Names: true}, "and what was not synced is lost, also names in folders")
}

func tornPowerLoss(c systems.Cluster, h actionArgs) Disruption {
	d := losePower(c, h, systems.PowerCut{Tear: true, Seed: h.rng.Uint64()}, "and of an unsynced write only a part is kept")
	cutPower := d.Begin
	losses := d.losses
	d.Begin = func(ctx context.Context) error {
		waitCtx, cancel := context.WithTimeout(ctx, tearTimeout)
		defer cancel()
		// Any error but the timeout comes again from the cut.
		if _, release, err := holdFirstNode(waitCtx, c, h.nodes, awaitTear); err == nil {
			defer release()
		}
		return cutPower(ctx)
	}
	d.NoEffect = func() string {
		if slices.ContainsFunc(losses(), func(l histories.DiskLoss) bool { return l.Dropped.Files > 0 }) {
			return ""
		}
		return "no write was long enough to tear within " + tearTimeout.String() + ", so this was only a kill"
	}
	return d
}

var errOnlyPlainPowerLoss = errors.New("its disk has only the plain power-loss")

func awaitTear(ctx context.Context, m systems.Machine) (release func(), err error) {
	if await := systems.MachineAbilitiesOf(m).AwaitTear; await != nil {
		return await(ctx)
	}
	return nil, errOnlyPlainPowerLoss
}

// losePower kills nodes and drops what they have not synced. All disks stop before the first node
// is killed, so that none syncs in answer to the death of another.
func losePower(c systems.Cluster, h actionArgs, how systems.PowerCut, effect string) Disruption {
	d := killNodes(c, h)
	killAll := d.Begin
	losses := make([]histories.DiskLoss, len(h.nodes))
	d.What = h.describeAs("without power, " + effect)
	d.Begin = func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), healTimeout)
		defer cancel()
		off, err := breakDisks(c, h.nodes, systems.DiskFault{Off: true})
		defer off.heal()
		if err := errors.Join(err, killAll(ctx)); err != nil {
			return err
		}
		return forEachMachine(c, h.nodes, func(i int, m systems.Machine) (err error) {
			switch lose := systems.MachineAbilitiesOf(m).LosePower; {
			case lose != nil:
				losses[i], err = lose(ctx, how)
				return err
			case how != systems.PowerCut{}:
				return errOnlyPlainPowerLoss
			}
			return m.DropUnsynced(ctx)
		})
	}
	d.losses = func() []histories.DiskLoss {
		return slices.DeleteFunc(slices.Clone(losses), func(l histories.DiskLoss) bool { return l.Node == "" })
	}
	d.NoEffect = func() string {
		used := func(node string) bool { m := systems.MachineOf(c, node); return m != nil && m.DiskUsed() }
		if slices.ContainsFunc(c.Nodes(), used) || slices.ContainsFunc(losses, func(l histories.DiskLoss) bool { return l.Reverted.Files+l.Dropped.Files > 0 }) {
			return ""
		}
		return "no node has written to its folder while it served, so nothing could be dropped, and this was only a kill"
	}
	return d
}
