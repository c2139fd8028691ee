package nemesis

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the actions that break a node's simulated disk, and the event "fsync", for which a
// script can wait. Each action is combined with a target to make a fault, such as slow-disk-leader.
// power.go implements the power losses.
//
// An action returns a Disruption, whose Begin breaks the chosen nodes, and whose End heals them.
// Its NoEffect tells the run if the fault changed nothing. A systems.Machine controls the simulated
// disk of one node.

func diskActions() []action {
	const powerLossTraits = killTraits | histories.CutsPower
	return Disks.assignTo(
		action{name: "power-loss", traits: powerLossTraits, deposes: true, stopsNodes: true, disrupt: powerLoss}.withHardware(systems.Disks),
		action{name: TornPowerLoss, traits: powerLossTraits | histories.Tears, deposes: true, stopsNodes: true, disrupt: tornPowerLoss}.withHardware(systems.Disks),
		action{name: "folder-power-loss", traits: powerLossTraits, onRequest: true, deposes: true, stopsNodes: true, disrupt: folderPowerLoss}.withHardware(systems.Disks|systems.Folders),
		action{name: "slow-disk", amount: "200ms", checkAmount: checkDuration, disrupt: slowDisk}.withHardware(systems.Disks),
		action{name: "stall-disk", disrupt: diskFault(systems.DiskFault{Stalled: true}, "finishes no sync")}.withHardware(systems.Disks),
		action{name: "fail-disk", stopsNodes: true, disrupt: diskFault(systems.DiskFault{Failing: true}, "fails every sync")}.withHardware(systems.Disks),
		action{name: "fill-disk", stopsNodes: true, disrupt: diskFault(systems.DiskFault{Full: true}, "is full")}.withHardware(systems.Disks),
		action{name: "wipe-disk", traits: killTraits | histories.Wipes, onRequest: true, deposes: true, stopsNodes: true, disrupt: wipeDisk}.withHardware(systems.EmptyDisks),
	)
}

// wipeDisk kills nodes, and later restarts them without their data.
func wipeDisk(c systems.Cluster, args actionArgs) Disruption {
	d := killNodes(c, args)
	d.What = args.describeAs("killed, to be started again with an empty disk")
	d.End = func(ctx context.Context) error {
		if err := forEachMachine(c, args.nodes, func(_ int, m systems.Machine) error { return m.Wipe() }); err != nil {
			return errors.Join(err, ErrLeftBroken)
		}
		// Sync the files that the restarted nodes create, as is done after a node's first start. A
		// later power loss would otherwise drop them.
		defer systems.FlushDisks(c, args.nodes)
		return RestartNodes(ctx, c, args.nodes)
	}
	return d
}

func slowDisk(c systems.Cluster, args actionArgs) Disruption {
	delay, _ := time.ParseDuration(args.amount) // validated by checkAmount
	return diskFault(systems.DiskFault{Delay: delay}, "takes "+args.amount+" longer for each sync")(c, args)
}

// diskFault returns the function that applies f to the disks of running nodes. does completes the
// sentence "n1 is on a disk that".
//
// A node that got an I/O error may have exited, be about to exit, or have stopped serving for good.
// So such a node is always restarted when the fault ends.
func diskFault(f systems.DiskFault, does string) func(systems.Cluster, actionArgs) Disruption {
	return func(c systems.Cluster, args actionArgs) Disruption {
		var disks brokenDisks
		nodesWithErrors := func() []string {
			if !f.Failing && !f.Full {
				return nil
			}
			return disks.affectedNodes()
		}
		return Disruption{
			Targets: args.nodes,
			What:    args.describeAs("on a disk that " + does),
			Begin: func(context.Context) (err error) {
				disks, err = breakDisks(c, args.nodes, f)
				return err
			},
			NoEffect: func() string {
				switch {
				case len(disks.affectedNodes()) > 0:
					return ""
				case f.Full:
					return "nothing was written meanwhile"
				}
				return "nothing was synced meanwhile"
			},
			End: func(ctx context.Context) error {
				disks.heal()
				nodes := nodesWithErrors()
				// Ignore errors: Kill fails for a node that has already exited. If a node is still
				// running afterwards, its restart reports that.
				_ = forEachNode(nodes, func(node string) error { return c.Kill(ctx, node) })
				return RestartNodes(ctx, c, nodes)
			},
			restarts: nodesWithErrors,
		}
	}
}

// brokenDisks are the disks on which one fault is in force.
type brokenDisks []brokenDisk

type brokenDisk struct {
	node          string
	affectedCalls func() int
	heal          func()
}

// breakDisks applies f to the nodes' disks. Even with an error it returns the disks that it did
// break, so that the caller can heal them.
func breakDisks(c systems.Cluster, nodes []string, f systems.DiskFault) (brokenDisks, error) {
	disks := make(brokenDisks, len(nodes))
	err := forEachMachine(c, nodes, func(i int, m systems.Machine) error {
		hits, heal, err := m.BreakDisk(f)
		disks[i] = brokenDisk{nodes[i], hits, heal}
		return err
	})
	return slices.DeleteFunc(disks, func(d brokenDisk) bool { return d.heal == nil }), err
}

func (b brokenDisks) heal() {
	for _, d := range b {
		d.heal()
	}
}

// affectedNodes returns the nodes that have made a system call which the fault affected.
func (b brokenDisks) affectedNodes() []string {
	affected := xslices.Filter(b, func(d brokenDisk) bool { return d.affectedCalls() > 0 })
	return xslices.ConvertAll(affected, func(d brokenDisk) string { return d.node })
}

// awaitSync waits until one of the nodes reaches its nth sync of a file that matches pattern. That
// sync blocks until release is called.
func awaitSync(ctx context.Context, c systems.Cluster, nodes []string, pattern string, nth int) (node string, release func(), err error) {
	return holdFirstNode(ctx, c, nodes, func(ctx context.Context, _ string, m systems.Machine) (func(), error) {
		return m.AwaitSync(ctx, pattern, nth)
	})
}

// holdFirstNode calls await for all nodes in parallel. await returns when its node has reached some
// point, such as a sync, and keeps the node blocked there until the returned function is called.
// holdFirstNode returns the first node to get there, with that function. It releases any other node
// at once. The first call of await that returns, even with an error, cancels the others.
func holdFirstNode(ctx context.Context, c systems.Cluster, nodes []string, await func(context.Context, string, systems.Machine) (func(), error)) (node string, release func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	err = forEachMachine(c, nodes, func(i int, m systems.Machine) error {
		defer cancel()
		releaseNode, err := await(ctx, nodes[i], m)
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		if release == nil {
			node = nodes[i]
			release = releaseNode
		} else {
			releaseNode()
		}
		return nil
	})
	if release == nil {
		return "", nil, err
	}
	return node, release, nil
}
