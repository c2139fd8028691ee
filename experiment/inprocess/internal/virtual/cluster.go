package virtual

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// cluster implements systems.Running.
type cluster struct {
	deployment Deployment
	network    *memnet.Network
	nodes      map[string]*node
	writer     writeFollower
	claimants  roles.Claimants
	inspector  *invariantInspector // nil until the nodes have started
	troubled   atomic.Bool
	starting   atomic.Int64
	electionState
}

// newCluster returns a cluster whose nodes are down. It has to be closed even if there is an error.
func newCluster(p Deployment, needs place.Needs) (*cluster, error) {
	members := p.System.memberNames()
	c := &cluster{deployment: p, nodes: map[string]*node{}, writer: writeFollower{refused: map[string]time.Time{}, tookOver: make(chan struct{}, 1)}}
	p.Conditions.NoWaiting = !seeded.Active()
	c.network = memnet.New(members, p.Conditions.Conditions, workloads.Rand(uint64(p.Seed), "network"))
	c.network.Observe(p.Observer)
	for i, name := range members {
		n, err := newNode(c, name, needs)
		if err != nil {
			return c, err
		}
		n.bootedAt = -time.Duration(1+i) * time.Hour // so that the monotonic clocks of two nodes cannot be compared
		c.nodes[name] = n
		c.writer.noteRefused(name, time.Now())
	}
	c.writer.restartStall()
	c.followRoleLines()
	return c, nil
}

func (c *cluster) Abilities() systems.ClusterAbilities {
	store := c.deployment.System
	can := systems.ClusterAbilities{
		Registers:  func(_, model string) systems.Registers { return newKeys(c, model) },
		Lists:      func(string) systems.Keys { return newKeys(c, "list-append") },
		Machine:    func(node string) systems.Machine { return hardware{c.nodes[node].disk, c.nodes[node]} },
		NoteFaults: c.setTroubled,
		LeaderOnly: c.leaderOnly,
		Terminate:  func(_ context.Context, name string) error { return c.withNode(name, (*node).terminate) },
	}
	if store.Claims {
		can.Claim = c.askClaim
	} else {
		can.Leadership = c.leadershipByWrites
	}
	if store.Reconfigurable {
		can.RemoveMember = c.removeMember
		can.AddMember = c.addMember
	}
	if store.IsElection {
		c.forElection(&can)
	} else if len(store.Controllers) > 0 {
		roles := map[systems.NodeRole][]string{systems.Broker: store.Nodes, systems.Controller: store.Controllers}
		can.NodesOf = func(role systems.NodeRole) []string { return slices.Clone(roles[role]) }
		can.BrokerLeads = func() bool { return true }
	}
	return can
}

// setTroubled switches on or off what happens only while a fault is in force.
func (c *cluster) setTroubled(troubled bool) {
	c.network.SetTroubled(troubled)
	c.troubled.Store(troubled)
	c.writer.restartStall()
	c.updatePreemption()
}

// noteStarting changes the number of nodes that start. Nothing is preempted meanwhile, since a server that gives
// up after a timeout of its own would be blamed.
func (c *cluster) noteStarting(more int64) {
	c.starting.Add(more)
	c.updatePreemption()
}

func (c *cluster) updatePreemption() {
	var p seeded.Preemption
	if c.troubled.Load() && c.starting.Load() == 0 {
		p = seeded.Preemption{Share: c.deployment.Conditions.Preempt, Longest: int64(c.deployment.Conditions.PreemptFor)}
	}
	seeded.SetPreemption(p)
}

// leaderOnly returns what the survey has found. A path that one node serves says nothing about the leader
// of a store that has none.
func (c *cluster) leaderOnly() (l histories.LeaderOnly) {
	if c.deployment.System.Shape("").Leaderless {
		return l
	}
	for _, path := range c.deployment.System.Facts.LeaderOnly {
		if path == "" {
			l.Writes = true
		} else {
			l.Paths = append(l.Paths, path)
		}
	}
	return l
}

// warnings says what happened to messages and disks besides the faults of the history.
func (c *cluster) warnings() (all []string) {
	conditions := c.deployment.Conditions
	if conditions.Late > 0 && conditions.LateBy > 0 {
		all = append(all, fmt.Sprintf("while any fault was in force, %.3g %% of all messages were up to %v late", 100*conditions.Late, conditions.LateBy))
	}
	if conditions.Loss > 0 && c.network.CarriedPackets() {
		all = append(all, fmt.Sprintf("while any fault was in force, %.3g %% of all packets were lost", 100*conditions.Loss))
	}
	if conditions.Duplicates > 0 && c.network.CarriedPackets() {
		all = append(all, fmt.Sprintf("while any fault was in force, %.3g %% of all packets arrived twice", 100*conditions.Duplicates))
	}
	if conditions.Preempt > 0 && seeded.Active() {
		all = append(all, fmt.Sprintf("while any fault was in force, goroutines were preempted for up to %v before some locks, sends and selects", conditions.PreemptFor))
	}
	for _, name := range c.deployment.System.memberNames() {
		all = append(all, c.nodes[name].exitsWarning()...)
	}
	return append(all, c.patternWarnings()...)
}

func (c *cluster) Nodes() []string {
	if c.deployment.System.IsElection {
		return slices.Clone(c.deployment.System.Nodes)
	}
	return c.deployment.System.memberNames()
}

func (c *cluster) Links() systems.Links      { return c.network }
func (*cluster) Versions() map[string]string { return nil }

func (c *cluster) Close() (err error) {
	if c.inspector != nil {
		err = c.inspector.close()
	}
	return errors.Join(err, systems.Each(c.nodes, (*node).close))
}

func (c *cluster) Died() (err error) {
	for _, name := range c.deployment.System.memberNames() {
		err = errors.Join(err, c.nodes[name].deathError())
	}
	return err
}

// withNode calls do for the node with a name.
func (c *cluster) withNode(name string, do func(*node) error) error {
	if n := c.nodes[name]; n != nil {
		return do(n)
	}
	return fmt.Errorf("no node %q: expected one of %v", name, c.Nodes())
}

func (c *cluster) Start(ctx context.Context, name string) error {
	return c.withNode(name, func(n *node) error { return n.start(ctx) })
}

func (c *cluster) Kill(_ context.Context, name string) error  { return c.withNode(name, (*node).kill) }
func (c *cluster) Pause(_ context.Context, name string) error { return c.withNode(name, (*node).pause) }
func (c *cluster) Resume(_ context.Context, name string) error {
	return c.withNode(name, (*node).resume)
}
