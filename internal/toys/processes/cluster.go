package processes

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// Options describe a cluster to launch.
type Options struct {
	Settings
	// Dir is the cluster's folder. It contains a folder for each node, and the folder store
	// for the ensemble. Files of an earlier cluster are removed.
	Dir string
	// Needs is what a run asks of the nodes.
	Needs systems.Needs
	// Containers runs each node and each server of the ensemble in a Docker container.
	// Image is the image for the servers, as in zookeeper.LaunchIn.
	Containers bool
	Image      string
	// Acks is 1 if clients that send messages wait only for the leader. Otherwise they wait
	// for all in-sync replicas.
	Acks string
	// Program and Args are the command that runs a node. The node's role and --config FILE
	// are added. Default is this program with the arguments "lab node", which containers always
	// use.
	Program string
	Args    []string
}

// Cluster is a toy system that runs as processes on this machine or in containers. push
// also has a ZooKeeper ensemble.
type Cluster struct {
	*places.Group
	options Options
	place   *places.Place
	ids     []node.ID
	store   *zookeeper.Ensemble // nil for kraft
	clocks  io.Closer           // records the wall clock, for times in ZooKeeper's logs; nil for kraft

	elections electionTracker
}

const (
	// launchTimeout limits the launch of a cluster.
	launchTimeout = time.Minute
)

// Launch starts a cluster, and returns when its brokers know the leaders of all partitions.
// If it fails, no process is left running.
func Launch(ctx context.Context, o Options) (*Cluster, error) {
	o, err := o.complete()
	if err != nil {
		return nil, err
	}
	c := &Cluster{options: o, ids: o.IDs()}
	if c.place, err = places.Open(ctx, o.Containers, o.Needs.Hide); err != nil {
		return nil, err
	}
	if o.System == "push" {
		err = c.startStore(ctx)
	}
	if err == nil {
		err = c.tryPorts(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// tryPorts launches the nodes. It tries again if another process has taken one of their
// ports.
func (c *Cluster) tryPorts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	err := places.Retry(func() error {
		err := c.launch(ctx)
		if err != nil {
			err = errors.Join(err, c.Group.Close())
		}
		return err
	})
	if err != nil {
		o := &c.options
		return fmt.Errorf("launch of %d controllers and %d brokers of %s in %s: %w", o.Controllers, o.Brokers, o.System, o.Dir, err)
	}
	return nil
}

// complete returns the options with defaults, or an error if they are invalid.
func (o Options) complete() (Options, error) {
	o.Settings = o.WithDefaults()
	if err := o.Check(); err != nil {
		return o, err
	}
	var err error
	if o.Dir, err = filepath.Abs(o.Dir); err != nil {
		return o, err
	}
	if o.Containers {
		o.Program, o.Args = "", []string{"lab", "node"}
	} else if o.Program == "" {
		if o.Program, err = os.Executable(); err != nil {
			return o, fmt.Errorf("path of this program, which also runs the nodes: %w", err)
		}
		o.Args = []string{"lab", "node"}
	}
	return o, nil
}

func (c *Cluster) launch(ctx context.Context) error {
	if err := c.install(ctx); err != nil {
		return err
	}
	if c.store != nil {
		c.DependOn(c.store.Group)
	}
	if err := c.StartAll(); err != nil || c.options.Needs.Stopped {
		return err
	}
	return c.awaitLeaders(ctx)
}

// Options returns the options of the launch, including defaults.
func (c *Cluster) Options() Options { return c.options }

// Dependencies lists the servers of the store, if the system has one.
func (c *Cluster) Dependencies() []string {
	if c.store == nil {
		return nil
	}
	return c.store.Nodes()
}

// NodesOf implements systems.ClusterAbilities.NodesOf.
func (c *Cluster) NodesOf(role systems.NodeRole) []string {
	switch role {
	case systems.Controller:
		return protocol.Names(c.options.ControllerIDs())
	case systems.Broker:
		return protocol.Names(c.options.BrokerIDs())
	case systems.Store:
		return c.Dependencies()
	}
	return nil
}

// StoreLeader names the leader of the store.
func (c *Cluster) StoreLeader(ctx context.Context) (string, error) {
	if c.store == nil {
		return "", errors.ErrUnsupported
	}
	return c.store.Leader(ctx)
}

// Died returns an error if a node or a server of the store has exited by itself.
func (c *Cluster) Died() error {
	if c.store == nil {
		return c.Group.Died()
	}
	return errors.Join(c.Group.Died(), c.store.Died())
}

// Start restarts a killed node with its disk, and returns when the node answers. The node
// may not know yet what happened meanwhile.
func (c *Cluster) Start(ctx context.Context, name string) error {
	if slices.Contains(c.Dependencies(), name) {
		return c.store.Start(ctx, name)
	}
	return restart.Procedure{Start: c.Group.Start, Died: c.Died, Serves: c.answers}.Run(ctx, name)
}

// Stop makes every node shut down cleanly and then ends the store, so that the committed
// changes can be read. Nodes that are still running when ctx is over are killed. Brokers
// shut down first: those of push hand over their leaderships to a controller.
func (c *Cluster) Stop(ctx context.Context) error {
	var errs []error
	for _, ids := range [][]node.ID{c.options.BrokerIDs(), c.options.ControllerIDs()} {
		leaving := map[string]*places.Node{}
		for _, id := range ids {
			leaving[string(id)] = c.Members[string(id)]
		}
		errs = append(errs, systems.Each(leaving, func(n *places.Node) error {
			if n.Asleep() == places.ErrStopped {
				return nil
			}
			return n.Terminate(ctx)
		}))
	}
	err := errors.Join(errs...)
	if err == nil && c.store != nil {
		err = c.store.Close()
	}
	return err
}

// Close kills every node, paused ones too, ends the store and closes the links.
func (c *Cluster) Close() error {
	errs := []error{c.Group.Close()}
	if c.store != nil {
		errs = append(errs, c.store.Close())
	}
	if c.clocks != nil {
		errs = append(errs, c.clocks.Close())
	}
	return errors.Join(append(errs, c.place.Close())...)
}

// Versions returns nothing: all nodes have the version of this program.
func (c *Cluster) Versions() map[string]string { return nil }

// Topic returns the nodes, partitions and read paths that clients use.
func (c *Cluster) Topic(context.Context, string, int, bool) (systems.Topic, error) {
	s := &c.options.Settings
	return systems.Topic{Brokers: s.BrokerIDs(), Controllers: s.ControllerIDs(), Partitions: s.Topic(), Paths: s.Paths()}, nil
}

// stopTimeout limits how long the nodes may take to shut down after a run.
const stopTimeout = 10 * time.Second

// Committed shuts down the nodes, and returns the changes of leadership that they
// committed.
func (c *Cluster) Committed(ctx context.Context, began clock.Moment) ([]protocol.Change, error) {
	ctx, cancel := context.WithTimeout(ctx, stopTimeout)
	defer cancel()
	if err := c.Stop(ctx); err != nil {
		return nil, err
	}
	changes, _, err := c.Remains().Truth(began)
	return changes, err
}
