package nemesis

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

func diskActions() []action {
	const powerless = killing | histories.CutsPower
	return Disks.of(
		action{name: "power-loss", traits: powerless, deposes: true, stops: true, strike: powerLoss}.needing(systems.Disks),
		action{name: TornPowerLoss, traits: powerless | histories.Tears, deposes: true, stops: true, strike: tornPowerLoss}.needing(systems.Disks),
		action{name: "folder-power-loss", traits: powerless, onRequest: true, deposes: true, stops: true, strike: folderPowerLoss}.needing(systems.Disks|systems.Folders),
		action{name: "slow-disk", amount: "200ms", checkAmount: checkSpan, strike: slowDisk}.needing(systems.Disks),
		action{name: "stall-disk", strike: badDisk(systems.DiskFault{Stalled: true}, "finishes no sync")}.needing(systems.Disks),
		action{name: "fail-disk", stops: true, strike: badDisk(systems.DiskFault{Failing: true}, "fails every sync")}.needing(systems.Disks),
		action{name: "fill-disk", stops: true, strike: badDisk(systems.DiskFault{Full: true}, "is full")}.needing(systems.Disks),
		action{name: "wipe-disk", traits: killing | histories.Wipes, onRequest: true, deposes: true, stops: true, strike: wipeDisk}.needing(systems.EmptyDisks),
	)
}

// wipeDisk kills nodes and later restarts them as they were installed.
func wipeDisk(c systems.Cluster, h hit) Disruption {
	d := kill(c, h)
	d.What = h.is("killed, to be started again with an empty disk")
	d.End = func(ctx context.Context) error {
		if err := onMachines(c, h.nodes, func(_ int, m systems.Machine) error { return m.Wipe() }); err != nil {
			return errors.Join(err, ErrLeftBroken)
		}
		defer systems.FlushDisks(c, h.nodes) // as after their first start
		return restart(ctx, c, h.nodes)
	}
	return d
}

func slowDisk(c systems.Cluster, h hit) Disruption {
	delay, _ := time.ParseDuration(h.amount) // it was checked
	return badDisk(systems.DiskFault{Delay: delay}, "takes "+h.amount+" longer for each sync")(c, h)
}

// badDisk breaks the disks of running nodes. A node that got an error may have exited, be about to,
// or have stopped serving for good, so it is always restarted afterwards.
func badDisk(f systems.DiskFault, does string) func(systems.Cluster, hit) Disruption {
	return func(c systems.Cluster, h hit) Disruption {
		var disks brokenDisks
		erred := func() []string {
			if !f.Failing && !f.Full {
				return nil
			}
			return disks.affected()
		}
		return Disruption{
			Targets: h.nodes,
			What:    h.is("on a disk that " + does),
			Begin: func(context.Context) (err error) {
				disks, err = breakDisks(c, h.nodes, f)
				return err
			},
			NoEffect: func() string {
				switch {
				case len(disks.affected()) > 0:
					return ""
				case f.Full:
					return "nothing was written meanwhile"
				}
				return "nothing was synced meanwhile"
			},
			End: func(ctx context.Context) error {
				disks.heal()
				nodes := erred()
				// This fails for a node that has exited. If one still runs, its start fails.
				_ = each(nodes, func(node string) error { return c.Kill(ctx, node) })
				return restart(ctx, c, nodes)
			},
			restarts: erred,
		}
	}
}

// brokenDisks are disks with one fault in force.
type brokenDisks []brokenDisk

type brokenDisk struct {
	node string
	hits func() int
	heal func()
}

// breakDisks returns the disks that it broke, even with an error.
func breakDisks(c systems.Cluster, nodes []string, f systems.DiskFault) (brokenDisks, error) {
	disks := make(brokenDisks, len(nodes))
	err := onMachines(c, nodes, func(i int, m systems.Machine) error {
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

func (b brokenDisks) affected() (nodes []string) {
	for _, d := range b {
		if d.hits() > 0 {
			nodes = append(nodes, d.node)
		}
	}
	return nodes
}

// aSync is the event that a node is about to sync a file.
const aSync = "fsync"

func diskTriggers() []trigger {
	return []trigger{{name: aSync, available: hardwareNeeded(systems.Disks), await: awaitSync}}
}

// awaitSync holds the first of the nodes that reaches its nth sync of a file.
func awaitSync(ctx context.Context, c systems.Cluster, nodes []string, pattern string, nth int) (node string, release func(), err error) {
	return holdFirst(ctx, c, nodes, func(ctx context.Context, m systems.Machine) (func(), error) { return m.AwaitSync(ctx, pattern, nth) })
}

// holdFirst lets all nodes wait for a sync, and holds the first that reaches it.
func holdFirst(ctx context.Context, c systems.Cluster, nodes []string, await func(context.Context, systems.Machine) (func(), error)) (node string, release func(), err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	err = onMachines(c, nodes, func(i int, m systems.Machine) error {
		defer cancel()
		held, err := await(ctx, m)
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		if release == nil {
			node = nodes[i]
			release = held
		} else {
			held()
		}
		return nil
	})
	if release == nil {
		return "", nil, err
	}
	return node, release, nil
}
