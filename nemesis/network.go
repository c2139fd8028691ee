package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the network faults. A link is the network path from one server to another, in one
// direction. These faults never cut the links of clients. The nodes of a cluster may depend on
// further servers, such as Kafka's ZooKeeper, which are called its dependencies or its store.
//
// The functions here only plan a fault. Each returns a Disruption, whose Begin breaks the links,
// and whose End heals them. An aim holds the inputs for choosing nodes: the random source, the
// leader, and any nodes that a script has named.

// networkActions returns the actions that cut nodes off. Each is combined with a target to make a
// fault, such as isolate-leader.
func networkActions() []action {
	return Network.assignTo(
		action{name: "isolate", alias: "partition", traits: histories.Cuts, available: linksNeeded(2), deposes: true, disrupt: isolateNodes},
		action{name: "lose-store", available: dependenciesNeeded, deposes: true, excludesStoreTargets: true, disrupt: loseStore},
		action{name: "lose-peers", traits: histories.Cuts, available: dependenciesNeeded, excludesStoreTargets: true, disrupt: losePeers},
	)
}

// networkFaults returns the faults that have no target, because they choose links rather than
// nodes. The field takes returns the minimum and the maximum number of nodes that a script may
// name.
func networkFaults(s Settings) []Fault {
	upToHalf := func(s systems.Shape) (int, int) { return 1, s.Nodes / 2 }
	allButOne := func(s systems.Shape) (int, int) { return s.Nodes - 1, s.Nodes - 1 }
	faults := []Fault{
		{name: "cut-one-way", available: linksNeeded(2), plan: cutOneWay, takes: oneNode, action: action{checkAmount: checkDirection}},
		{name: "halves", available: linksNeeded(2), plan: splitInHalves, takes: upToHalf, action: action{traits: histories.Cuts}},
		{name: "bridge", available: linksNeeded(3), plan: splitWithBridge, takes: allButOne},
		{name: "slow-link", available: leaderNeeded(linksNeeded(2)), plan: slowLink, takes: oneNode, action: action{amount: s.Delay.String(), checkAmount: checkDelay}},
		{name: "late-push", available: pushesNeeded, plan: latePush, takes: oneNode, action: action{amount: s.Hold.String(), checkAmount: checkDelay}},
	}
	for i := range faults {
		faults[i].action.name = faults[i].name
		faults[i].action.family = Network
	}
	return faults
}

// BreaksLinks reports whether the action with this name cuts or slows links between nodes.
func BreaksLinks(name string) bool {
	return slices.ContainsFunc(append(networkActions(), roleLinkActions()...), func(a action) bool { return a.name == name }) ||
		slices.Contains(faultNames(append(networkFaults(Settings{}), updateFaults()...)), name) || name == ExpireStandbys
}

// directions are the possible arguments of cut-one-way.
var directions = []string{"in", "out"}

func checkDirection(word string) error {
	if !slices.Contains(directions, word) {
		return errors.New("expected " + systems.Either(directions))
	}
	return nil
}

func checkDelay(word string) error {
	if d, err := time.ParseDuration(word); err != nil || d <= 0 {
		return errors.New("expected a time such as 200ms")
	}
	return nil
}

// isolateNodes disconnects each node from all others and from the store, in both directions.
// Clients can still reach the node, and a leader continues to answer them until it notices.
func isolateNodes(c systems.Cluster, args actionArgs) Disruption {
	d := cutOff(c, args, slices.Concat(c.Nodes(), dependencies(c)), "cut off from all other nodes, but not from clients")
	return d.withStoreName(c, args, " and from the other instances")
}

// loseStore disconnects nodes from the store only. A leader then loses its role, but can still
// reach all other nodes.
func loseStore(c systems.Cluster, args actionArgs) Disruption {
	d := cutOff(c, args, dependencies(c), "cut off from the servers that the nodes depend on, not from other nodes")
	return d.withStoreName(c, args, "")
}

// withStoreName rewrites the description to name the store, as in "n1 is cut off from etcd",
// followed by suffix. It does so only if the cluster gives its store a name, and no server of the
// store is itself a target. A store has a name if the nodes are instances of an application that
// elect their leader through it.
func (d Disruption) withStoreName(c systems.Cluster, args actionArgs, suffix string) Disruption {
	hitsOnlyInstances := len(without(args.nodes, systems.NodesOf(c, systems.Store)...)) == len(args.nodes)
	if name := c.Abilities().StoreName; name != nil && name() != "" && hitsOnlyInstances {
		d.cutFrom = name()
		d.What = args.describeAs("cut off from " + d.cutFrom + suffix)
	}
	return d
}

// losePeers disconnects nodes from the other nodes, but not from the store. A leader then keeps its
// role, but no other node hears from it.
func losePeers(c systems.Cluster, args actionArgs) Disruption {
	return cutOff(c, args, c.Nodes(), "cut off from all other nodes, not from the servers they depend on")
}

// cutOff cuts the links between each chosen node and the servers in from, in both directions. state
// describes the result, as in "n1 is <state>".
func cutOff(c systems.Cluster, args actionArgs, from []string, state string) Disruption {
	var links []link
	for _, node := range args.nodes {
		from = without(from, node) // stays removed, so that a link between two chosen nodes is listed once
		links = append(links, between([]string{node}, from)...)
	}
	// onLinks builds the Disruption whose Begin applies an operation, here Cut, to each link.
	return onLinks(c, links, args.nodes, args.describeAs(state), systems.Links.Cut)
}

// cutOneWay makes one node unable to receive or unable to send: all its links are cut in
// one direction, and work in the other.
func cutOneWay(_ context.Context, c systems.Cluster, a aim) (Disruption, error) {
	// a.one picks one node of a list, and prefers a node that the script has named.
	chosen := a.one(c.Nodes())
	if len(chosen) == 0 {
		return Disruption{}, errNoTarget
	}
	if a.amount == "" { // the amount of this fault is its direction
		a.amount = directions[a.rng.IntN(2)]
	}
	node := chosen[0]
	cutsIncoming := a.amount == "in"
	what := node + " is heard by no other node, but hears them"
	if cutsIncoming {
		what = node + " hears no other node, but is heard"
	}
	var links []link
	for _, other := range append(others(c, node), dependencies(c)...) {
		if cutsIncoming {
			links = append(links, link{other, node})
		} else {
			links = append(links, link{node, other})
		}
	}
	d := onLinks(c, links, chosen, what, systems.Links.Cut)
	d.amount = a.amount
	return d, nil
}

// splitInHalves splits the nodes into two sides that cannot reach each other. Unless a script names
// it, the smaller side (the minority) gets up to half of the nodes of each role, such as
// controllers and brokers. The store is on the other side. The history records the minority as the
// target.
func splitInHalves(_ context.Context, c systems.Cluster, a aim) (Disruption, error) {
	nodes := shuffled(c.Nodes(), a.rng)
	minority := a.nodes
	if minority == nil {
		atMostHalf := quota{size: func(n int) int { return n / 2 }}
		minority = atMostHalf.chooseNodes(nodes, roleGroups(c))
	}
	if minority == nil { // each role has one node
		minority = nodes[:len(nodes)/2]
	}
	majority := without(nodes, minority...)
	what := strings.Join(minority, " and ") + " and the majority do not reach each other"
	return onLinks(c, between(minority, append(majority, dependencies(c)...)), minority, what, systems.Links.Cut), nil
}

// splitWithBridge splits the nodes into two sides that cannot reach each other, and one node that
// both sides can reach. The history records both sides as the target.
func splitWithBridge(_ context.Context, c systems.Cluster, a aim) (Disruption, error) {
	nodes := shuffled(c.Nodes(), a.rng)
	middle := nodes[0]
	rest := nodes[1:]
	if a.nodes != nil {
		middle = without(nodes, a.nodes...)[0]
		rest = a.nodes
	}
	left, right := rest[:len(rest)/2], rest[len(rest)/2:]
	what := strings.Join(left, " and ") + " and " + strings.Join(right, " and ") +
		" do not reach each other; " + middle + " reaches both"
	return onLinks(c, between(left, right), rest, what, systems.Links.Cut), nil
}

// slowLink delays what the leader sends to one follower. Nothing breaks and no node notices; the
// follower is merely late. The history records the follower as the target.
func slowLink(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
	from, to, delay, err := a.chooseLinkFromLeader(ctx, c.Nodes())
	if err != nil {
		return Disruption{}, err
	}
	what := fmt.Sprintf("what leader %s sends to %s takes %v longer", from, to, delay)
	d := onLinks(c, []link{{from, to}}, []string{to}, what, func(l systems.Links, from, to string) error { return l.Delay(from, to, delay) })
	d.links.slows = true
	return d, nil
}

// latePush delays one push, which is a request in which the leader sends its decisions to another
// node. After the leader has timed out waiting for the response, it sends the push again, followed
// by its later decisions. The first copy arrives last.
func latePush(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
	abilities := c.Abilities()
	if abilities.Pushed == nil {
		return Disruption{}, pushesNeeded(systems.Shape{}) // the error for a cluster without pushes
	}
	from, to, hold, err := a.chooseLinkFromLeader(ctx, abilities.Pushed())
	if err != nil {
		return Disruption{}, err
	}
	return Disruption{
		Targets: []string{to},
		What:    fmt.Sprintf("the next push of %s to %s arrives %v late", from, to, hold),
		Begin:   func(context.Context) error { return abilities.HoldPush(to, hold) },
		End:     func(context.Context) error { return abilities.HoldPush(to, 0) }, // 0 cancels the hold
		NoEffect: func() string {
			if abilities.PushHeld != nil && !abilities.PushHeld(to) {
				return "no push was seen on the link"
			}
			return ""
		},
	}, nil
}

// chooseLinkFromLeader chooses the link from the leader to one of the other nodes. It also returns
// the fault's amount as the delay.
func (a aim) chooseLinkFromLeader(ctx context.Context, nodes []string) (from, to string, delay time.Duration, err error) {
	if from, err = a.leader(ctx); err != nil {
		return "", "", 0, err
	}
	chosen := a.one(without(nodes, from))
	if len(chosen) == 0 {
		return "", "", 0, errNoTarget
	}
	delay, err = time.ParseDuration(a.amount)
	return from, chosen[0], delay, err
}
