package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the actions that simulate a power loss. A kill alone keeps everything that a node
// has written, since the operating system still has it. A power loss also drops what the node has
// not synced to its simulated disk.
//
// Each action returns a Disruption, whose Begin cuts the power of the chosen nodes, and whose End
// restarts them. Its NoEffect tells the run if the power loss was no worse than a kill.

// TornPowerLoss is the name of the action that cuts the power in the middle of a write, so that
// only the first part of that write is kept.
const TornPowerLoss = "torn-power-loss"

// tearTimeout is how long that action waits for a write that it can tear. Servers sync so soon
// after writing that there would rarely be an unsynced write at a random moment.
const tearTimeout = 2 * time.Second

func powerLoss(c systems.Cluster, args actionArgs) Disruption {
	return losePower(c, args, systems.PowerCut{}, "and what was not synced is lost")
}

// folderPowerLoss also undoes the unsynced creations, renames and deletions of files.
func folderPowerLoss(c systems.Cluster, args actionArgs) Disruption {
	return losePower(c, args, systems.PowerCut{Names: true}, "and what was not synced is lost, also names in folders")
}

// tornPowerLoss waits until one of the nodes is about to sync a write that can be torn, blocks it
// there, and cuts the power.
func tornPowerLoss(c systems.Cluster, args actionArgs) Disruption {
	d := losePower(c, args, systems.PowerCut{Tear: true, Seed: args.rng.Uint64()}, "and of an unsynced write only a part is kept")
	cutPower := d.Begin
	losses := d.losses
	d.Begin = func(ctx context.Context) error {
		waitCtx, cancel := context.WithTimeout(ctx, tearTimeout)
		defer cancel()
		// holdFirstNode waits for the first node that has such a write, and keeps that node blocked
		// until release is called. Its error can be ignored: after a timeout the power is cut
		// anyway, and cutPower reports any other error again.
		if _, release, err := holdFirstNode(waitCtx, c, args.nodes, awaitTear); err == nil {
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

// awaitTear waits for a write that can be torn, and blocks the node until release is called.
func awaitTear(ctx context.Context, _ string, m systems.Machine) (release func(), err error) {
	if await := systems.MachineAbilitiesOf(m).AwaitTear; await != nil {
		return await(ctx)
	}
	return nil, errOnlyPlainPowerLoss
}

// losePower returns the disruption that kills nodes and drops what they have not synced. effect
// completes its description. All disks are stopped before the first node is killed, so that no node
// can sync in reaction to the death of another.
func losePower(c systems.Cluster, args actionArgs, how systems.PowerCut, effect string) Disruption {
	d := killNodes(c, args) // its End, which restarts the nodes, is kept
	killAll := d.Begin
	losses := make([]histories.DiskLoss, len(args.nodes))
	d.What = args.describeAs("without power, " + effect)
	d.Begin = func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), healTimeout)
		defer cancel()
		stoppedDisks, err := breakDisks(c, args.nodes, systems.DiskFault{Off: true})
		defer stoppedDisks.heal()
		if err := errors.Join(err, killAll(ctx)); err != nil {
			return err
		}
		return forEachMachine(c, args.nodes, func(i int, m systems.Machine) (err error) {
			losses[i], err = dropUnsyncedData(ctx, m, how)
			return err
		})
	}
	// losses has an empty entry for each node whose disk did not report what it lost.
	d.losses = func() []histories.DiskLoss {
		return slices.DeleteFunc(slices.Clone(losses), func(l histories.DiskLoss) bool { return l.Node == "" })
	}
	d.NoEffect = func() string {
		// A power loss that drops nothing is still a valid test, since the servers may have synced
		// everything. It tests nothing only if no node uses its simulated disk at all.
		usesDisk := func(node string) bool {
			m := systems.MachineOf(c, node)
			return m != nil && m.DiskUsed()
		}
		hasLostFiles := func(l histories.DiskLoss) bool { return l.Reverted.Files+l.Dropped.Files > 0 }
		if slices.ContainsFunc(c.Nodes(), usesDisk) || slices.ContainsFunc(losses, hasLostFiles) {
			return ""
		}
		return "no node has written to its folder while it served, so nothing could be dropped, and this was only a kill"
	}
	return d
}

// dropUnsyncedData removes from the disk of a killed node what the node has not synced, and returns
// what was lost. Some disks can only drop everything: they support no option in how, and report no
// losses.
func dropUnsyncedData(ctx context.Context, m systems.Machine, how systems.PowerCut) (histories.DiskLoss, error) {
	if lose := systems.MachineAbilitiesOf(m).LosePower; lose != nil {
		return lose(ctx, how)
	}
	if how != (systems.PowerCut{}) {
		return histories.DiskLoss{}, errOnlyPlainPowerLoss
	}
	return histories.DiskLoss{}, m.DropUnsynced(ctx)
}
