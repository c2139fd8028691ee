package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// aimed returns a fault in two forms: one for the leader, the other for any node. who
// begins the sentence about the target.
func aimed(verb string, available func(systems.Shape) error, strike func(c systems.Cluster, node, who string) Disruption) []Fault {
	return []Fault{
		{verb + "-leader", leaderNeeded(available), func(ctx context.Context, c systems.Cluster, _ *rand.Rand) (Disruption, error) {
			node, err := leader(ctx, c)
			if err != nil {
				return Disruption{}, err
			}
			d := strike(c, node, "leader "+node)
			d.Deposes = verb != "lose-peers" // which leaves the leader its role
			return d, nil
		}},
		{verb + "-node", available, func(_ context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
			node := anyNode(c, rng)
			return strike(c, node, node), nil
		}},
	}
}

// kill stops one node without warning and later restarts it with the data on its disk.
func kill(c systems.Cluster, node, who string) Disruption {
	return Disruption{
		Targets: []string{node},
		What:    who + " is killed, to be started again",
		Begin:   func(ctx context.Context) error { return c.Kill(ctx, node) },
		End:     func(ctx context.Context) error { return c.Start(ctx, node) },
	}
}

// pause suspends one node and later resumes it, as if nothing had happened in between,
// like a long garbage collection or a suspended virtual machine. The others only notice
// if it lasts longer than their timeouts.
func pause(c systems.Cluster, node, who string) Disruption {
	return Disruption{
		Targets: []string{node},
		What:    who + " is paused",
		Begin:   func(ctx context.Context) error { return c.Pause(ctx, node) },
		End:     func(ctx context.Context) error { return c.Resume(ctx, node) },
	}
}

// isolate disconnects one node from all others and from the servers that they depend on,
// in both directions. Clients can still reach it, and a leader continues to answer them
// until it notices.
func isolate(c systems.Cluster, node, who string) Disruption {
	return cutOff(c, node, append(others(c, node), dependencies(c)...), who+" is cut off from all other nodes, but not from clients")
}

// loseStore and losePeers disconnect one node from one half of what isolate disconnects
// it from. With loseStore a leader loses its role, but can still reach everyone; with
// losePeers it keeps its role, but no other node hears from it.
func loseStore(c systems.Cluster, node, who string) Disruption {
	return cutOff(c, node, dependencies(c), who+" is cut off from the servers that the nodes depend on, not from other nodes")
}

func losePeers(c systems.Cluster, node, who string) Disruption {
	return cutOff(c, node, others(c, node), who+" is cut off from all other nodes, not from the servers they depend on")
}

func cutOff(c systems.Cluster, node string, from []string, what string) Disruption {
	return onLinks(c, between([]string{node}, from), []string{node}, what, systems.Links.Cut)
}

// cutOneWay makes one node unable to receive or unable to send: all its links are cut in
// one direction, and work in the other.
func cutOneWay(_ context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
	node := anyNode(c, rng)
	deaf := rng.IntN(2) == 0
	what := node + " is heard by no other node, but hears them"
	if deaf {
		what = node + " hears no other node, but is heard"
	}
	var links []link
	for _, other := range append(others(c, node), dependencies(c)...) {
		if deaf {
			links = append(links, link{other, node})
		} else {
			links = append(links, link{node, other})
		}
	}
	return onLinks(c, links, []string{node}, what, systems.Links.Cut), nil
}

// halves splits the nodes into a majority and a minority that cannot reach each other.
// The servers that the nodes depend on are on the majority's side. The minority is the
// target.
func halves(_ context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
	nodes := shuffled(c.Nodes(), rng)
	minority, majority := nodes[:len(nodes)/2], nodes[len(nodes)/2:]
	what := strings.Join(minority, " and ") + " and the majority do not reach each other"
	return onLinks(c, between(minority, append(majority, dependencies(c)...)), minority, what, systems.Links.Cut), nil
}

// bridge splits the nodes into two sides that are connected only through one node, which
// both sides can reach. Both sides are the target.
func bridge(_ context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
	nodes := shuffled(c.Nodes(), rng)
	middle, rest := nodes[0], nodes[1:]
	left, right := rest[:len(rest)/2], rest[len(rest)/2:]
	what := strings.Join(left, " and ") + " and " + strings.Join(right, " and ") +
		" do not reach each other; " + middle + " reaches both"
	return onLinks(c, between(left, right), rest, what, systems.Links.Cut), nil
}

// slowLink delays what the leader sends to one follower. Nothing breaks and no node
// notices; the follower is merely late. The follower is the target.
func slowLink(delay time.Duration) func(context.Context, systems.Cluster, *rand.Rand) (Disruption, error) {
	return func(ctx context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
		from, err := leader(ctx, c)
		if err != nil {
			return Disruption{}, err
		}
		followers := others(c, from)
		to := followers[rng.IntN(len(followers))]
		what := fmt.Sprintf("what leader %s sends to %s takes %v longer", from, to, delay)
		return onLinks(c, []link{{from, to}}, []string{to}, what, func(l systems.Links, from, to string) error { return l.Delay(from, to, delay) }), nil
	}
}

// latePush delays one push of the leader to another node. After the leader has timed out
// waiting for the answer, it sends the push again, followed by its later decisions; the
// first copy arrives last.
func latePush(hold time.Duration) func(context.Context, systems.Cluster, *rand.Rand) (Disruption, error) {
	return func(ctx context.Context, c systems.Cluster, rng *rand.Rand) (Disruption, error) {
		p, ok := c.(systems.Pushing)
		if !ok {
			return Disruption{}, pushesNeeded(systems.Shape{})
		}
		from, err := leader(ctx, c)
		if err != nil {
			return Disruption{}, err
		}
		nodes := slices.DeleteFunc(p.Pushed(), func(n string) bool { return n == from })
		to := nodes[rng.IntN(len(nodes))]
		return Disruption{
			Targets: []string{to},
			What:    fmt.Sprintf("the next push of %s to %s arrives %v late", from, to, hold),
			Begin:   func(context.Context) error { return p.HoldPush(to, hold) },
			End:     func(context.Context) error { return p.HoldPush(to, 0) },
		}, nil
	}
}

// nodesNeeded returns an error if a fault needs more nodes. The similar functions do the
// same for other requirements.
func nodesNeeded(n int) func(systems.Shape) error {
	return func(s systems.Shape) error {
		if s.Foreign {
			return errors.New("stalemate did not start its nodes; only faults with commands in the file can be used")
		}
		if s.Nodes < n {
			return fmt.Errorf("needs at least %d nodes, the cluster has %d", n, s.Nodes)
		}
		return nil
	}
}

// leaderNeeded adds the requirement that the cluster can report its leader.
func leaderNeeded(also func(systems.Shape) error) func(systems.Shape) error {
	return func(s systems.Shape) error {
		if s.Leaderless {
			return errors.New("the leader is not known; use the same fault for a node")
		}
		return also(s)
	}
}

func linksNeeded(nodes int) func(systems.Shape) error {
	return func(s systems.Shape) error {
		if s.Links == systems.Unbreakable && !s.Foreign {
			return errors.New("links cannot be cut in this deployment: " + cmp.Or(s.WhyUnbreakable,
				"each node has one address for all its peers, and only Linux shows which of them connects; use --on docker, or faults that kill or pause"))
		}
		return nodesNeeded(nodes)(s)
	}
}

func delaysNeeded(s systems.Shape) error {
	if s.Links == systems.OnlyCut {
		return errors.New("links can be cut but not slowed in this deployment; use --on local")
	}
	return linksNeeded(2)(s)
}

func serversNeeded(s systems.Shape) error {
	if s.Servers == 0 {
		return errors.New("the nodes depend on no other servers; use isolate")
	}
	return linksNeeded(2)(s)
}

func pushesNeeded(s systems.Shape) error {
	if s.Pushed < 2 {
		return errors.New("no node pushes changes to others over a link that can be delayed")
	}
	return nil
}
