package postgres

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A failover cuts the primary off from its standbys, promotes one of them, and leaves the
// old primary to the clients that still reach it, since nobody has told it. In the end the
// old primary becomes a standby of the new one, and what only it had is lost.
//
// The three kinds differ in what happens to the old primary before the promotion, and in
// what makes it serve again afterwards.
var failovers = []struct {
	name, what string
	traits     histories.Traits
	away, back func(context.Context, *Cluster, string) error
}{
	{
		"failover-cut", "is cut off from its standbys, but not from clients", histories.Cuts,
		func(_ context.Context, c *Cluster, old string) error { return c.links(old, systems.Links.Cut) },
		func(context.Context, *Cluster, string) error { return nil }, // it never stopped
	},
	{
		"failover-kill", "is killed, and comes back as it was after the promotion", histories.Kills | histories.Restarts,
		func(ctx context.Context, c *Cluster, old string) error { return c.Kill(ctx, old) },
		func(ctx context.Context, c *Cluster, old string) error { return c.Start(ctx, old) },
	},
	{
		"failover-pause", "is paused, and goes on after the promotion", histories.Pauses,
		func(ctx context.Context, c *Cluster, old string) error { return c.Pause(ctx, old) },
		func(ctx context.Context, c *Cluster, old string) error { return c.Resume(ctx, old) },
	},
}

// OwnFaults returns the failovers.
func (s *System) OwnFaults() (all []nemesis.Fault) {
	for _, f := range failovers {
		available := func(shape systems.Shape) error {
			if shape.Foreign {
				return errors.New("stalemate did not start the servers")
			}
			if f.traits.Any(histories.Cuts) && shape.Links == systems.Unbreakable {
				return errors.New("links cannot be cut in this deployment")
			}
			return nil
		}
		all = append(all, nemesis.New(f.name, available, func(ctx context.Context, cluster systems.Cluster, _ *rand.Rand) (nemesis.Disruption, error) {
			c, ok := cluster.(*Cluster)
			if !ok {
				return nemesis.Disruption{}, fmt.Errorf("no cluster of PostgreSQL: %T", cluster)
			}
			old, err := c.Leader(ctx)
			if err != nil {
				return nemesis.Disruption{}, err
			}
			next := ""
			return nemesis.Disruption{
				Targets: []string{old},
				What:    fmt.Sprintf("primary %s %s; a standby is promoted", old, f.what),
				Begin: func(ctx context.Context) (err error) {
					// A failover must not stop halfway, with two primaries that nobody keeps
					// track of.
					ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), launchTimeout)
					defer cancel()
					if err = f.away(ctx, c, old); err != nil {
						return err
					}
					if next, err = c.newest(ctx, old); err != nil {
						return err
					}
					return errors.Join(c.promote(ctx, next, old), f.back(ctx, c, old))
				},
				End:     func(ctx context.Context) error { return c.rejoin(ctx, old, next) },
				Healing: launchTimeout,
			}, nil
		}).WithTraits(f.traits))
	}
	return all
}

// links calls do for all links of a server.
func (c *Cluster) links(name string, do func(l systems.Links, from, to string) error) (err error) {
	for _, other := range c.Nodes() {
		if other != name {
			err = errors.Join(err, do(c.Links(), name, other), do(c.Links(), other, name))
		}
	}
	return err
}

// newest names the standby that has received most from a primary that is gone. If another
// one were promoted, this one could not follow it. All standbys stop receiving before they
// are asked, since data from the old primary may still be on its way.
func (c *Cluster) newest(ctx context.Context, old string) (next string, err error) {
	if c.options.standbys() == 1 {
		return c.Nodes()[1-slices.Index(c.Nodes(), old)], nil
	}
	if err := c.redirect(ctx, "", old); err != nil {
		return "", err
	}
	most := int64(-1)
	for _, name := range c.Nodes() {
		if name == old {
			continue
		}
		err := systems.Await(ctx, c, name+" to stop receiving", func() error {
			receivers, err := c.ask(ctx, name, "select count(*) from pg_stat_wal_receiver")
			if err == nil && receivers > 0 {
				err = errors.New("it goes on")
			}
			return err
		})
		if err != nil {
			return "", err
		}
		received, err := c.ask(ctx, name, "select coalesce(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'")
		if err != nil {
			return "", err
		}
		if received > most {
			next, most = name, received
		}
	}
	return next, nil
}

// redirect makes all servers, except those in but, follow a primary, or none if that
// is empty.
func (c *Cluster) redirect(ctx context.Context, primary string, but ...string) (err error) {
	for _, name := range c.Nodes() {
		if name == primary || slices.Contains(but, name) {
			continue
		}
		from := ""
		if primary != "" {
			if from, err = c.upstream(name, primary); err != nil {
				return err
			}
		}
		if _, err := c.tell(ctx, name, "alter system set primary_conninfo = "+quoted(from), "select pg_reload_conf()"); err != nil {
			return err
		}
	}
	return nil
}

// promote makes a standby the primary. The others follow it, except for the old primary,
// to which clients that look for the primary are no longer sent.
func (c *Cluster) promote(ctx context.Context, next, old string) error {
	if err := c.await(ctx, next, len(c.Nodes())-2); err != nil {
		return err
	}
	if _, err := c.tell(ctx, next, "select pg_promote(false)"); err != nil {
		return err
	}
	err := systems.Await(ctx, c, next+" to be the primary", func() error {
		standby, err := c.ask(ctx, next, "select pg_is_in_recovery()::int")
		if err == nil && standby > 0 {
			err = errors.New("it is a standby")
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := c.redirect(ctx, next, old); err != nil {
		return err
	}
	c.lead(next, old)
	return nil
}

// await sets how many standbys a server waits for as a primary.
func (c *Cluster) await(ctx context.Context, name string, standbys int) error {
	_, err := c.tell(ctx, name, "alter system set synchronous_standby_names = "+quoted(awaitedStandbys(standbys)), "select pg_reload_conf()")
	return err
}

// rejoin makes an old primary a standby of the new one, from a copy of the new one's
// database. What only the old primary had is lost.
func (c *Cluster) rejoin(ctx context.Context, old, primary string) error {
	if !errors.Is(c.Members[old].Asleep(), places.ErrStopped) {
		if err := c.Kill(ctx, old); err != nil {
			return err
		}
	}
	if c.Links() != nil {
		if err := c.links(old, systems.Links.Heal); err != nil {
			return err
		}
	}
	if c.primaryNow() != primary { // the promotion failed: the old primary stays
		return errors.Join(c.Start(ctx, old), c.redirect(ctx, old))
	}
	from, err := c.upstream(old, primary)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(c.folder(old)); err != nil {
		return err
	}
	copied := c.installation.command(c.data, "pg_basebackup", "-d", from, "-D", c.folder(old), "-X", "stream", "-c", "fast", "--no-sync")
	copied.At = old
	if _, err := c.place.Run(ctx, copied, c.data); err != nil {
		return fmt.Errorf("pg_basebackup: %w", err)
	}
	if err := c.settle(old, primary); err != nil {
		return err
	}
	c.follow(old)
	if err := c.Start(ctx, old); err != nil {
		return err
	}
	standbys := len(c.Nodes()) - 1
	if err := errors.Join(c.await(ctx, primary, standbys), c.awaitStandbys(ctx, primary, standbys)); err != nil {
		return err
	}
	c.lead(primary)
	return nil
}
