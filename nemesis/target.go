package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// How long, and how often, a cluster is asked for its leader before a fault that needs a
// leader is given up.
const (
	leaderWait = 10 * time.Second
	leaderPoll = 50 * time.Millisecond
)

// aim is what a fault goes by when it chooses its nodes.
type aim struct {
	rng    *rand.Rand
	leader func(context.Context) (string, error)
	amount string
	nodes  []string // that a script names
	event  string   // the node at which the fault's cue occurred
	spared []string // because of other faults
}

var errNoTarget = errors.New("no node is left that it could hit")

// ErrNoLeader is why a fault that is aimed at the leader is skipped during a long election.
var ErrNoLeader = errors.New("there was no leader to target")

// Target names the nodes that a fault is aimed at.
type Target string

// The targets.
const (
	AtLeader   Target = theLeader
	AtNode     Target = "node"
	AtFollower Target = "follower"
	AtMinority Target = "minority"
	AtMajority Target = "majority"
	AtAll      Target = "all"
)

// target is a way to choose nodes.
type target struct {
	name    Target
	title   string
	several bool
	least   int // nodes in the cluster
	takes   func(nodes int) (least, most int)
	choose  func(a aim, all []string, leader string) []string
}

// An action's name alone stands for the usual targets.
var (
	usualTargets = []target{
		{name: AtLeader, title: "leader ", choose: func(_ aim, _ []string, leader string) []string { return []string{leader} }},
		{name: AtNode, takes: func(n int) (int, int) { return 1, n }, choose: func(a aim, all []string, _ string) []string {
			if a.nodes != nil {
				return a.nodes
			}
			return a.one(all)
		}},
	}
	furtherTargets = []target{
		{name: AtFollower, title: "follower ", least: 2, takes: oneNode, choose: func(a aim, all []string, leader string) []string { return a.one(without(all, leader)) }},
		share(AtMinority, 3, func(n int) int { return (n - 1) / 2 }),
		share(AtMajority, 1, func(n int) int { return n/2 + 1 }),
		{name: AtAll, several: true, choose: func(_ aim, all []string, _ string) []string { return all }},
	}
)

func oneNode(int) (least, most int) { return 1, 1 }

// share returns the target that is some number of the nodes, among them that of the event.
func share(name Target, least int, size func(nodes int) int) target {
	return target{
		name: name, several: true, least: least, takes: func(n int) (int, int) { return 1, size(n) },
		choose: func(a aim, all []string, _ string) []string {
			if a.nodes != nil {
				return a.nodes
			}
			free := shuffled(without(all, a.spared...), a.rng)
			if i := slices.Index(free, a.event); i > 0 {
				free[0], free[i] = free[i], free[0]
			}
			return slices.Sorted(slices.Values(free[:min(len(free), size(len(all)))]))
		},
	}
}

// one chooses one of the nodes: that of the script, else that of the event, else any.
func (a aim) one(nodes []string) []string {
	switch nodes = without(nodes, a.spared...); {
	case len(nodes) == 0, a.nodes != nil && !slices.Contains(nodes, a.nodes[0]):
		return nil
	case a.nodes != nil:
		return a.nodes
	case slices.Contains(nodes, a.event):
		return []string{a.event}
	}
	return []string{nodes[a.rng.IntN(len(nodes))]}
}

// byRole reports whether the target depends on who leads.
func (t target) byRole() bool { return t.title != "" }

func (t target) nodes(ctx context.Context, c systems.Cluster, a aim) (nodes []string, err error) {
	var leads string
	if t.byRole() {
		if leads, err = a.leader(ctx); err != nil {
			return nil, err
		}
	}
	if nodes = without(t.choose(a, c.Nodes(), leads), a.spared...); len(nodes) == 0 {
		return nil, errNoTarget
	}
	return nodes, nil
}

// needs adds the target's requirements to those of an action.
func (t target) needs(available func(systems.Shape) error) func(systems.Shape) error {
	if t.byRole() {
		available = leaderNeeded(available)
	}
	return func(s systems.Shape) error {
		if err := available(s); err != nil {
			return err
		}
		if t.several && s.OneFault {
			return errors.New("only one node of this cluster can be broken at a time")
		}
		return nodesNeeded(t.least)(s)
	}
}

// shuffled returns a copy of nodes in random order.
func shuffled(nodes []string, rng *rand.Rand) []string {
	mixed := append([]string(nil), nodes...)
	rng.Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
	return mixed
}

// leader asks for the leader, repeatedly during an election.
func leader(ctx context.Context, c systems.Cluster) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderWait)
	defer cancel()
	for {
		name, err := c.Leader(ctx)
		if err == nil {
			return name, nil
		}
		select {
		case <-time.After(leaderPoll):
		case <-ctx.Done():
			return "", fmt.Errorf("%w: %w", ErrNoLeader, err)
		}
	}
}

// others lists the nodes except node.
func others(c systems.Cluster, node string) []string { return without(c.Nodes(), node) }

func without(nodes []string, except ...string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(except, n) })
}

// dependencies lists the servers, other than the nodes, that the nodes depend on.
func dependencies(c systems.Cluster) []string {
	if d, ok := c.(systems.Dependent); ok {
		return d.Dependencies()
	}
	return nil
}
