package nemesis

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// connectionActions returns the actions that break a node's open TCP connections. Unlike a network
// partition, they let the node reconnect at once. Each is combined with a target to make a fault,
// such as reset-connections-leader.
//
// The functions below return a Disruption, whose Begin starts the fault, and whose End stops it.
// Its NoEffect tells the run if the fault met no traffic.
func connectionActions() []action {
	return Network.assignTo(
		action{name: "reset-connections", amount: "500ms", checkAmount: checkDuration, available: linksNeeded(2), disrupt: resetConnections},
		action{name: "hold-connections", available: linksNeeded(2), disrupt: holdConnections},
	)
}

// forEachPeer calls do for every pair of one of the nodes and another server. That includes the
// servers that the cluster depends on, such as Kafka's ZooKeeper.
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

// resetConnections resets the connections between the nodes and all other servers, repeatedly. The
// action's amount is the interval.
func resetConnections(c systems.Cluster, args actionArgs) Disruption {
	interval, _ := time.ParseDuration(args.amount) // validated by checkAmount
	var (
		total    int // connections that were reset
		repeater sync.WaitGroup
		cancel   = func() {}
	)
	reset := func() error {
		return forEachPeer(c, args.nodes, func(conns systems.LinkAbilities, node, peer string) error {
			n, err := conns.Reset(node, peer)
			total += n
			return err
		})
	}
	stop := func() { cancel(); repeater.Wait() }
	return Disruption{
		Targets: args.nodes,
		What:    "the connections between " + args.subject + " and the other servers are reset every " + args.amount,
		Begin: func(ctx context.Context) error {
			if err := reset(); err != nil {
				return err
			}
			ctx, cancel = context.WithCancel(ctx)
			repeater.Go(func() {
				for sleepUntil(ctx, time.Now().Add(interval)) {
					if reset() != nil {
						return
					}
				}
			})
			return nil
		},
		NoEffect: func() string {
			stop() // the fault is about to end, and total must not change while it is read
			if total == 0 {
				return "no connection was open on the links"
			}
			return ""
		},
		End: func(context.Context) error { stop(); return nil },
	}
}

// holdConnections holds back the next messages that the nodes send on their connections, and makes
// the nodes reconnect. The held messages arrive when the fault ends, after everything that was sent
// since.
func holdConnections(c systems.Cluster, args actionArgs) Disruption {
	var holds interceptors
	return Disruption{
		Targets: args.nodes,
		What:    "the next messages of " + args.subject + " are held, to arrive after later ones on new connections",
		Begin: func(context.Context) error {
			return forEachPeer(c, args.nodes, func(conns systems.LinkAbilities, node, peer string) error {
				return holds.add(conns.Hold(node, peer))
			})
		},
		NoEffect: func() string { return holds.noEffectReason(noTraffic) },
		End:      holds.release,
	}
}

// interceptors tracks the interceptors that one fault has installed on network links, to hold back
// or drop messages.
type interceptors struct {
	counts   []func() int
	releases []func()
}

// add takes the results of a call that installs an interceptor, and returns that call's error.
// caught returns how many messages it has intercepted, and release removes it.
func (t *interceptors) add(caught func() int, release func(), err error) error {
	if err == nil {
		t.counts = append(t.counts, caught)
		t.releases = append(t.releases, release)
	}
	return err
}

// noEffectReason returns the given reason if no message was intercepted, and otherwise "".
func (t *interceptors) noEffectReason(reason string) string {
	if slices.ContainsFunc(t.counts, func(caught func() int) bool { return caught() > 0 }) {
		return ""
	}
	return reason
}

// release removes all interceptors. It has the signature of Disruption.End.
func (t *interceptors) release(context.Context) error {
	for _, release := range t.releases {
		release()
	}
	return nil
}
