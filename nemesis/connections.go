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
	return Network.assignTo(
		action{name: "reset-connections", amount: "500ms", checkAmount: checkDuration, available: connectionsNeeded, disrupt: resetConnections},
		action{name: "hold-connections", available: connectionsNeeded, disrupt: holdConnections},
	)
}

// forEachPeer calls do for each of some nodes with each other server.
func forEachPeer(c systems.Cluster, nodes []string, do func(conns systems.LinkAbilities, node, peer string) error) error {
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
func resetConnections(c systems.Cluster, h actionArgs) Disruption {
	interval, _ := time.ParseDuration(h.amount) // it was checked
	var (
		total    int
		repeater sync.WaitGroup
		cancel   = func() {}
	)
	reset := func() error {
		return forEachPeer(c, h.nodes, func(conns systems.LinkAbilities, node, peer string) error {
			n, err := conns.Reset(node, peer)
			total += n
			return err
		})
	}
	stop := func() { cancel(); repeater.Wait() }
	return Disruption{
		Targets: h.nodes,
		What:    "the connections between " + h.subject + " and the other servers are reset every " + h.amount,
		Begin: func(ctx context.Context) error {
			if err := reset(); err != nil {
				return err
			}
			ctx, cancel = context.WithCancel(ctx)
			repeater.Go(func() {
				for sleepUntil(ctx, time.Now().Add(interval)) && reset() == nil {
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
func holdConnections(c systems.Cluster, h actionArgs) Disruption {
	var holds interceptors
	return Disruption{
		Targets: h.nodes,
		What:    "the next messages of " + h.subject + " are held, to arrive after later ones on new connections",
		Begin: func(context.Context) error {
			return forEachPeer(c, h.nodes, func(conns systems.LinkAbilities, node, peer string) error {
				return holds.add(conns.Hold(node, peer))
			})
		},
		NoEffect: func() string { return holds.noEffectReason(noTraffic) },
		End:      holds.release,
	}
}

// interceptors are what one fault has put on links, to take messages off them.
type interceptors struct {
	counts   []func() int
	releases []func()
}

// add takes the results of a call that sets a trap, and returns its error.
func (t *interceptors) add(caught func() int, release func(), err error) error {
	if err == nil {
		t.counts = append(t.counts, caught)
		t.releases = append(t.releases, release)
	}
	return err
}

// noEffectReason returns why, or "" if a trap has caught something.
func (t *interceptors) noEffectReason(why string) string {
	if slices.ContainsFunc(t.counts, func(caught func() int) bool { return caught() > 0 }) {
		return ""
	}
	return why
}

func (t *interceptors) release(context.Context) error {
	for _, release := range t.releases {
		release()
	}
	return nil
}
