package nemesis

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// The functions in this file decide whether a fault is possible in a cluster, from the cluster's
// systems.Shape, before the cluster is started. Each check returns nil, or an error that tells the
// user what is missing. They are used as Fault.available.

// nodesNeeded returns a check that the cluster has at least n nodes, and that the run may break
// them. It may not if the cluster is Foreign, which means that somebody else runs it.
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

// leaderNeeded returns a check that the cluster can report its leader, and that it passes
// otherCheck.
func leaderNeeded(otherCheck func(systems.Shape) error) func(systems.Shape) error {
	return func(s systems.Shape) error {
		if s.Leaderless {
			return errors.New("the leader is not known; use the same fault for a node")
		}
		return otherCheck(s)
	}
}

// linksNeeded returns a check for a minimum number of nodes whose network links can be cut.
func linksNeeded(nodes int) func(systems.Shape) error {
	return func(s systems.Shape) error {
		// For a foreign cluster, nodesNeeded gives the reason.
		if s.Links == systems.Unbreakable && !s.Foreign {
			return errors.New("links cannot be cut in this deployment: " + cmp.Or(s.WhyUnbreakable,
				"each node has one address for all its peers, and only Linux shows which of them connects; use --on docker, or faults that kill or pause"))
		}
		return nodesNeeded(nodes)(s)
	}
}

// dependenciesNeeded checks that the nodes depend on other servers, such as Kafka's ZooKeeper, from
// which they can be cut off.
func dependenciesNeeded(s systems.Shape) error {
	if s.Servers == 0 {
		return errors.New("the nodes depend on no other servers; use isolate")
	}
	return linksNeeded(2)(s)
}

// pushesNeeded checks that late-push is possible: a controller must push its decisions to other
// nodes, over links that can delay a single message.
func pushesNeeded(s systems.Shape) error {
	// If the system has said why the links of its brokers cannot be broken, give that reason.
	if s.WhyUnbreakable != "" && s.Roles.Brokers > 0 {
		return linksNeeded(2)(s)
	}
	// s.Pushed counts the nodes that can receive a push. One of them may be the controller itself,
	// so there must be two. The other cases differ only in their advice.
	switch {
	case s.Pushed >= 2:
		return nil
	case updatesNeeded(s) == nil:
		return errors.New("use --faults reorder-updates or --trouble reordered-push, which delay the updates to a broker here")
	case s.Roles.Brokers > 1:
		return errors.New("no node pushes changes to others over a link that can be delayed; with ZooKeeper, the brokers' links must not use TLS")
	}
	return errors.New("no node pushes changes to others over a link that can be delayed")
}
