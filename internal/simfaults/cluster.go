package simfaults

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/nemesis"
)

// playable are the actions for which the simulator has an exact counterpart.
var playable = []string{
	"isolate", "lose-store", "lose-peers", loseControllers, "cut-one-way", "halves", "bridge", "slow-link", "late-push",
	"pause", "kill", "power-loss", "slow-disk", "clock-ahead", "clock-slow", "clock-fast",
	nemesis.DropUpdates, nemesis.DropAllUpdates, nemesis.ReorderUpdates,
}

// loseControllers is played only by Begin. A run plays the trouble storm in its place, and
// changing that would change the history of a seed.
const loseControllers = "lose-controllers"

// Playable reports whether a simulated run can play a fault, given a cluster that can have it.
func Playable(f nemesis.Fault) bool { return canInject(f) && f.Action() != loseControllers }

// canInject reports whether the simulator has a counterpart of a fault.
// The simulated store elects no leader and needs no majority, so its servers are no targets.
func canInject(f nemesis.Fault) bool {
	return slices.Contains(playable, f.Action()) && f.Role() != systems.Store && f.Target() != nemesis.AtKeyLeader
}

// recordingCluster is a simulated cluster as a fault sees it. It changes nothing, and collects what is asked
// of it as faults of the simulator. Nothing is healed through it: the simulator undoes its own faults.
type recordingCluster struct {
	of *toys.Cluster

	mu    sync.Mutex
	asked []sim.Fault
}

func (c *recordingCluster) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		NodesOf:       c.NodesOf,
		StoreLeader:   c.StoreLeader,
		Dependencies:  c.Dependencies,
		Pushed:        c.Pushed,
		HoldPush:      c.HoldPush,
		Machine:       c.Machine,
		Updates:       c.Updates,
		UpdatePattern: c.UpdatePattern,
	}
}

func (c *recordingCluster) LinkAbilities() systems.LinkAbilities {
	return systems.LinkAbilities{CatchMessages: c.CatchMessages}
}

func (c *recordingCluster) requestFault(f sim.Fault) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asked = append(c.asked, f)
	return nil
}

// requestedParts returns what was asked, in an order that does not depend on who asked first.
func (c *recordingCluster) requestedParts() []sim.Fault {
	return slices.SortedFunc(slices.Values(c.asked), func(a, b sim.Fault) int { return strings.Compare(a.String(), b.String()) })
}

func (c *recordingCluster) Nodes() []string { return protocol.Names(c.of.Nodes()) }

func (c *recordingCluster) Dependencies() []string {
	if store := c.of.Store(); store != nil {
		return protocol.Names(store.Servers())
	}
	return nil
}

func (c *recordingCluster) NodesOf(role systems.NodeRole) []string {
	switch role {
	case systems.Controller:
		return protocol.Names(c.of.Controllers)
	case systems.Broker:
		return protocol.Names(c.of.Brokers)
	}
	return nil
}

func (c *recordingCluster) StoreLeader(context.Context) (string, error) {
	return "", errors.ErrUnsupported
}

func (c *recordingCluster) Pushed() []string { return protocol.Names(c.of.Brokers) }

func (c *recordingCluster) Leader(context.Context) (string, error) {
	if active := c.of.Active(); active != "" {
		return string(active), nil
	}
	return "", errors.New("no controller is active")
}

func (c *recordingCluster) Kill(_ context.Context, name string) error {
	return c.requestFault(sim.Fault{Kind: "kill-node", Nodes: toIDs(name)})
}

func (c *recordingCluster) Pause(_ context.Context, name string) error {
	return c.requestFault(sim.Fault{Kind: "pause-node", Nodes: toIDs(name)})
}

func (c *recordingCluster) Cut(from, to string) error {
	return c.requestFault(sim.Fault{Kind: "cut-one-way", Nodes: toIDs(from), Peers: toIDs(to)})
}

func (c *recordingCluster) Delay(from, to string, d time.Duration) error {
	return c.requestFault(sim.Fault{Kind: "slow-link", Amount: d, Nodes: toIDs(from), Peers: toIDs(to)})
}

func (c *recordingCluster) HoldPush(to string, d time.Duration) error {
	return c.requestFault(sim.Fault{Kind: "delay-message", Message: "UpdateMetadata", Nth: 1, Amount: d, Nodes: c.of.Controllers, Peers: toIDs(to)})
}

func (c *recordingCluster) Updates() systems.Updates { return c.of.Config.Updates() }

// UpdatePattern has the kind of the request, since simulated messages have no bytes.
func (c *recordingCluster) UpdatePattern(_, _ string) systems.Pattern {
	if c.Updates().By == systems.ByPush {
		return systems.Pattern{Bytes: []byte(new(push.UpdateMetadataRequest).Kind())}
	}
	return systems.Pattern{Bytes: []byte(new(raft.FetchRequest).Kind())}
}

func (c *recordingCluster) CatchMessages(from, to string, what systems.Catch) (caught func() int, release func(), err error) {
	kind := sim.KeepRequests
	if what.Drop {
		kind = sim.DropRequests
	}
	return nil, nil, c.requestFault(sim.Fault{Kind: kind, Message: string(what.Bytes), Nodes: toIDs(from), Peers: toIDs(to)})
}

func (c *recordingCluster) Links() systems.Links                 { return c }
func (c *recordingCluster) Machine(name string) systems.Machine  { return machine{c, toIDs(name)} }
func (c *recordingCluster) Start(context.Context, string) error  { return errors.ErrUnsupported }
func (c *recordingCluster) Resume(context.Context, string) error { return errors.ErrUnsupported }
func (c *recordingCluster) Heal(string, string) error            { return errors.ErrUnsupported }
func (c *recordingCluster) Close() error                         { return nil }
func (c *recordingCluster) Died() error                          { return nil }

// machine is the disk and the clock of one node of a cluster.
type machine struct {
	cluster *recordingCluster
	node    []node.ID
}

func (machine) MachineAbilities() systems.MachineAbilities {
	return systems.MachineAbilities{}
}

func (m machine) BreakDisk(f systems.DiskFault) (hits func() int, heal func(), err error) {
	switch f {
	case systems.DiskFault{Off: true}: // before a power loss, which takes no time here
	case systems.DiskFault{Delay: f.Delay}:
		err = m.cluster.requestFault(sim.Fault{Kind: "slow-disk", Amount: f.Delay, Nodes: m.node})
	default:
		err = errors.ErrUnsupported
	}
	return nil, nil, err
}

func (m machine) SkewClock(offset time.Duration, rate float64) (heal func() error, err error) {
	switch {
	case offset < 0:
		return nil, errors.ErrUnsupported
	case offset > 0:
		return nil, m.cluster.requestFault(sim.Fault{Kind: "clock-jump", Amount: offset, Nodes: m.node})
	}
	return nil, m.cluster.requestFault(sim.Fault{Kind: "clock-drift", PerMille: int(math.Round((rate - 1) * 1000)), Nodes: m.node})
}

// DropUnsynced has nothing to do: the simulator goes by the traits of the fault that kills the node.
func (machine) DropUnsynced(context.Context) error { return nil }

func (machine) DiskUsed() bool { return true }
func (machine) Flush()         {}
func (machine) Wipe() error    { return errors.ErrUnsupported }

func (machine) AwaitSync(context.Context, string, int) (release func(), err error) {
	return nil, errors.ErrUnsupported
}

func toIDs(names ...string) (all []node.ID) {
	for _, name := range names {
		all = append(all, node.ID(name))
	}
	return all
}
