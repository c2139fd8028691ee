package kafka

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/nemesis"
)

// OwnFaults returns faults that hit the broker that leads most partitions. For other faults
// the leader is the controller, which may lead none.
func (k *System) OwnFaults() []nemesis.Fault {
	var all []nemesis.Fault
	for _, f := range []struct{ name, usual string }{
		{"broker-cut", "isolate-leader"}, {"broker-kill", "kill-leader"}, {"broker-pause", "pause-leader"},
	} {
		usual, _ := nemesis.Parse(f.usual, nemesis.Settings{})
		available := func(s systems.Shape) error { return usual[0].Available(s) }
		all = append(all, nemesis.New(f.name, available, func(ctx context.Context, c systems.Cluster, rng *rand.Rand) (nemesis.Disruption, error) {
			d, err := usual[0].Plan(ctx, busiest{c.(*Cluster)}, rng)
			d.Deposes = false // the controller stays
			d.DeposesKeys = true
			return d, err
		}).WithTraits(usual[0].Traits()))
	}
	return append(all, nemesis.New("broker-behind", func(s systems.Shape) error {
		if s.Links == systems.Unbreakable {
			return errors.New("links cannot be cut in this deployment: only Linux shows which broker connects to another; use --on docker")
		}
		return nil
	}, behind).WithTraits(histories.Cuts))
}

// busiest is a cluster whose leader is the broker that leads most partitions.
type busiest struct{ *Cluster }

// Leader names that broker.
func (b busiest) Leader(ctx context.Context) (string, error) {
	l := b.watch()
	defer l.Close()
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	leaders, err := l.Leaders(ctx)
	led, most := map[string]int{}, ""
	for _, name := range leaders {
		if led[name]++; name != "" && led[name] > led[most] {
			most = name
		}
	}
	if most == "" {
		return "", fmt.Errorf("no partition has a leader: %w", err)
	}
	return most, nil
}

// behind makes a broker miss messages until it counts as out of sync, and then makes it the
// only one that the controller reaches. unclean.leader.election.enable decides whether it may
// lead.
func behind(_ context.Context, cluster systems.Cluster, rng *rand.Rand) (nemesis.Disruption, error) {
	c := cluster.(*Cluster)
	ids := c.options.BrokerIDs()
	late := ids[rng.IntN(len(ids))]
	others := slices.DeleteFunc(c.options.BrokerIDs(), func(id protocol.ID) bool { return id == late })
	return nemesis.Disruption{
		Targets: []string{string(late)},
		What:    fmt.Sprintf("%s is cut off until it is out of sync, and then all other brokers instead", late),
		Begin: func(ctx context.Context) error {
			if err := c.onLinks(systems.Links.Cut, late); err != nil {
				return err
			}
			if !sleep.For(ctx, 2*c.options.SessionTimeout) {
				return nil
			}
			// First the brokers that have what it missed: it must not catch up.
			if err := c.onLinks(systems.Links.Cut, others...); err != nil {
				return err
			}
			for _, node := range append(c.Nodes(), c.Dependencies()...) {
				if !slices.Contains(ids, protocol.ID(node)) {
					if err := errors.Join(c.Links().Heal(string(late), node), c.Links().Heal(node, string(late))); err != nil {
						return err
					}
				}
			}
			return nil
		},
		End: func(context.Context) error { return c.onLinks(systems.Links.Heal, ids...) },
	}, nil
}

// onLinks calls do for all links of brokers.
func (c *Cluster) onLinks(do func(l systems.Links, from, to string) error, ids ...protocol.ID) (err error) {
	for _, id := range ids {
		for _, other := range append(c.Nodes(), c.Dependencies()...) {
			if other != string(id) {
				err = errors.Join(err, do(c.Links(), string(id), other), do(c.Links(), other, string(id)))
			}
		}
	}
	return err
}
