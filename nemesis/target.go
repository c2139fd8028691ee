package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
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

	keyLeaders func() map[string]string // nil if keys have no leaders
	key        string                   // that the fault names
	groups     [][]string               // within which shares of the nodes are taken
}

var errNoTarget = errors.New("no node is left that it could hit")

// ErrNoLeader is why a fault that is aimed at the leader is skipped during a long election.
var ErrNoLeader = errors.New("there was no leader to target")

// Target names the nodes that a fault is aimed at.
type Target string

// The targets.
const (
	AtLeader   Target = leaderWord
	AtNode     Target = "node"
	AtFollower Target = "follower"
	AtMinority Target = "minority"
	AtMajority Target = "majority"
	AtAll      Target = "all"
	// AtKeyLeader is the leader of a key, such as a partition of Kafka.
	AtKeyLeader Target = "key-leader"
)

// target is a way to choose nodes.
type target struct {
	name    Target
	title   string
	several bool
	least   int // nodes in the cluster, or in the role
	takes   func(systems.Shape) (least, most int)
	choose  func(a aim, all []string, leader string) []string
	// role is set if only the nodes with that role are chosen from. plain is then the target that
	// chooses in the same way from all nodes.
	role  systems.NodeRole
	plain Target
}

// An action's name alone stands for the usual targets.
var (
	usualTargets = []target{
		{name: AtLeader, title: "leader ", choose: func(_ aim, _ []string, leader string) []string { return []string{leader} }},
		{name: AtNode, takes: func(s systems.Shape) (int, int) { return 1, s.Nodes + s.Roles.Stores }, choose: func(a aim, all []string, _ string) []string {
			if a.nodes != nil {
				return a.nodes
			}
			return a.one(all)
		}},
	}
	furtherTargets = []target{
		{name: AtFollower, title: "follower ", least: 2, takes: oneNode, choose: func(a aim, all []string, leader string) []string { return a.one(without(all, leader)) }},
		share(AtMinority, 3, quota{size: func(n int) int { return (n - 1) / 2 }}),
		share(AtMajority, 1, quota{size: func(n int) int { return n/2 + 1 }, atLeast: true}),
		{name: AtAll, several: true, choose: func(_ aim, all []string, _ string) []string { return all }},
	}
)

func oneNode(systems.Shape) (least, most int) { return 1, 1 }

// share returns the target that is some number of the nodes of each role, among them that of the event.
func share(name Target, least int, q quota) target {
	return target{
		name: name, several: true, least: least, takes: func(s systems.Shape) (int, int) { return 1, q.maxNodes(s) },
		choose: func(a aim, all []string, _ string) []string {
			if a.nodes != nil {
				return a.nodes
			}
			free := shuffled(without(all, a.spared...), a.rng)
			if i := slices.Index(free, a.event); i > 0 {
				free[0], free[i] = free[i], free[0]
			}
			return slices.Sorted(slices.Values(q.chooseNodes(free, a.groups)))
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

// deposes reports whether the target is a leader whose changes a run follows.
func (t target) deposes() bool {
	return t.name == AtLeader || t.name == AtKeyLeader || (t.role == systems.Controller && t.plain == AtLeader)
}

// nodes chooses the nodes. who names them as the subject of a sentence.
func (t target) nodes(ctx context.Context, c systems.Cluster, a aim) (nodes []string, who string, err error) {
	if t.name == AtKeyLeader {
		node, who, err := a.chooseKeyLeader(ctx)
		return []string{node}, who, err
	}
	all := c.Nodes()
	a.groups = roleGroups(c)
	if t.name == AtFollower {
		all = leaderAndFollowers(c)
	}
	if t.role != "" {
		all = systems.NodesOf(c, t.role)
		a.groups = [][]string{all}
	}
	var leads string
	switch {
	case t.byRole() && t.role == systems.Store:
		leads, err = awaitStoreLeader(ctx, c)
	case t.byRole():
		leads, err = a.leader(ctx)
	}
	if err != nil {
		return nil, "", err
	}
	if nodes = without(t.choose(a, all, leads), a.spared...); len(nodes) == 0 {
		return nil, "", errNoTarget
	}
	return nodes, t.title + english.List(nodes), nil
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
		switch {
		case t.name == AtKeyLeader:
			return keyLeadersNeeded(s)
		case t.byRole() && t.role == systems.Controller && s.BrokerLeads, t.byRole() && t.role == systems.Store && s.StoreLeaderless:
			return fmt.Errorf("the leader among the nodes with the role %s is not known; use the target %[1]s", t.role)
		case t.name == AtFollower && s.BrokerLeads:
			return roleNeeded(s, systems.Broker, t.least)
		case t.role != "":
			return roleNeeded(s, t.role, t.least)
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
	return awaitLeader(ctx, c.Leader)
}

// awaitLeader calls ask until it names a leader.
func awaitLeader(ctx context.Context, ask func(context.Context) (string, error)) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderWait)
	defer cancel()
	for {
		name, err := ask(ctx)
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
	if list := c.Abilities().Dependencies; list != nil {
		return list()
	}
	return nil
}
