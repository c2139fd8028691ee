package nemesis

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/stalemate-io/stalemate/systems"
)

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

func connectionsNeeded(s systems.Shape) error {
	if s.Links == systems.OnlyCut {
		return errors.New("links can be cut in this deployment, but single connections cannot be broken; use --on local")
	}
	return linksNeeded(2)(s)
}

func dependenciesNeeded(s systems.Shape) error {
	if s.Servers == 0 {
		return errors.New("the nodes depend on no other servers; use isolate")
	}
	return linksNeeded(2)(s)
}

func pushesNeeded(s systems.Shape) error {
	if s.WhyUnbreakable != "" && s.Roles.Brokers > 0 {
		return linksNeeded(2)(s)
	}
	if s.Pushed < 2 && updatesNeeded(s) == nil {
		return errors.New("use --faults reorder-updates or --trouble reordered-push, which delay the updates to a broker here")
	}
	if s.Pushed < 2 && s.Roles.Brokers > 1 {
		return errors.New("no node pushes changes to others over a link that can be delayed; with ZooKeeper, the brokers' links must not use TLS")
	}
	if s.Pushed < 2 {
		return errors.New("no node pushes changes to others over a link that can be delayed")
	}
	return nil
}
