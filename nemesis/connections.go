package nemesis

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// connectionActions break the connections of a node, and leave its links intact.
func connectionActions() []action {
	return Network.of(
		action{name: "reset-connections", amount: "500ms", checkAmount: checkSpan, available: connectionsNeeded, strike: resetConnections},
		action{name: "hold-connections", available: connectionsNeeded, strike: holdConnections},
	)
}

// eachPeer calls do for each of some nodes with each other server.
func eachPeer(c systems.Cluster, nodes []string, do func(conns systems.LinkAbilities, node, peer string) error) error {
	conns := systems.LinkAbilitiesOf(c.Links())
	if conns.Reset == nil {
		return errors.New("the links of this cluster cannot break single connections")
	}
	var errs []error
	for _, node := range nodes {
		for _, peer := range without(slices.Concat(c.Nodes(), dependencies(c)), node) {
			errs = append(errs, do(conns, node, peer))
		}
	}
	return errors.Join(errs...)
}

// resetConnections resets the connections between nodes and the other servers, again and again.
func resetConnections(c systems.Cluster, h hit) Disruption {
	every, _ := time.ParseDuration(h.amount) // it was checked
	var (
		total    int
		repeater sync.WaitGroup
		cancel   = func() {}
	)
	reset := func() error {
		return eachPeer(c, h.nodes, func(conns systems.LinkAbilities, node, peer string) error {
			n, err := conns.Reset(node, peer)
			total += n
			return err
		})
	}
	stop := func() { cancel(); repeater.Wait() }
	return Disruption{
		Targets: h.nodes,
		What:    "the connections between " + h.who + " and the other servers are reset every " + h.amount,
		Begin: func(ctx context.Context) error {
			if err := reset(); err != nil {
				return err
			}
			ctx, cancel = context.WithCancel(ctx)
			repeater.Go(func() {
				for sleepUntil(ctx, time.Now().Add(every)) && reset() == nil {
				}
			})
			return nil
		},
		NoEffect: func() string {
			stop()
			if total == 0 {
				return "no connection was open on the links"
			}
			return ""
		},
		End: func(context.Context) error { stop(); return nil },
	}
}

// holdConnections keeps back what nodes send next on their connections, and makes them connect
// again. What was kept arrives when the fault ends, after all that they have sent since.
func holdConnections(c systems.Cluster, h hit) Disruption {
	var (
		counts   []func() int
		releases []func()
	)
	return Disruption{
		Targets: h.nodes,
		What:    "the next messages of " + h.who + " are held, to arrive after later ones on new connections",
		Begin: func(context.Context) error {
			return eachPeer(c, h.nodes, func(conns systems.LinkAbilities, node, peer string) error {
				held, release, err := conns.Hold(node, peer)
				if err == nil {
					counts = append(counts, held)
					releases = append(releases, release)
				}
				return err
			})
		},
		NoEffect: func() string {
			if slices.ContainsFunc(counts, func(held func() int) bool { return held() > 0 }) {
				return ""
			}
			return noTraffic
		},
		End: func(context.Context) error {
			for _, release := range releases {
				release()
			}
			return nil
		},
	}
}
