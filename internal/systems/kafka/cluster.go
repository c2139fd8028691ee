package kafka

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/restart"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// Cluster is a running Kafka.
type Cluster struct {
	*places.Group
	place        *places.Place
	options      Options
	installation Installation
	id           string
	ids          []protocol.ID // controllers of the quorum first
	at           map[protocol.ID]place
	store        *zookeeper.Ensemble // in ZooKeeper mode
	clocks       io.Closer
	topicID      [16]byte
	holds        holds
	askers       roleConnections
	unanswered   atomic.Int64 // counts the reads of the store that failed; see readZnodes
	watched      *logs        // whose leaders Topic tells
	topicAdmin   *topicAdmin
	upgrade      *upgrade // nil without Options.UpgradeTo
}

// launchTimeout limits a launch.
const launchTimeout = 3 * time.Minute

// Launch starts a cluster and returns once its topic exists and all brokers know its
// leaders. If it fails, nothing is left running.
func Launch(ctx context.Context, o Options) (*Cluster, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	if o.Dir, err = filepath.Abs(o.Dir); err != nil {
		return nil, err
	}
	c := &Cluster{options: o, at: map[protocol.ID]place{}}
	if o.Mode == KRaft {
		c.ids = o.ControllerIDs()
	}
	c.ids = append(c.ids, o.BrokerIDs()...)
	if err := c.find(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	if err := c.launch(ctx); err != nil {
		return nil, fmt.Errorf("launch of Kafka %s with %d brokers in %s: %w", c.installation.Version, o.Brokers, o.Dir, errors.Join(err, c.Close()))
	}
	return c, nil
}

// find finds what the nodes run from.
func (c *Cluster) find(ctx context.Context) (err error) {
	if c.place, err = places.Open(ctx, c.options.Containers, c.options.Needs.Hide); err != nil {
		return err
	}
	if c.options.Containers {
		c.options.Image, c.installation, err = c.findImage(ctx, c.options.Image)
	} else {
		c.installation, err = Find(ctx, c.options.Mode, c.options.Home, c.options.Java)
	}
	if err != nil {
		return err
	}
	if err := c.options.checkQuorumSupported(c.installation.Version); err != nil {
		return err
	}
	if c.upgrade, err = c.findUpgrade(ctx); err != nil {
		return fmt.Errorf("--upgrade-to %s: %w", c.options.UpgradeTo, err)
	}
	return nil
}

func (c *Cluster) launch(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, launchTimeout)
	defer cancel()
	c.id = newUUID()
	var err error
	if c.clocks, err = clock.Keep(c.options.Dir); err != nil {
		return err
	}
	if c.options.Mode == ZooKeeper {
		if err := c.launchStore(ctx); err != nil {
			return err
		}
	}
	if err := c.install(ctx); err != nil {
		return err
	}
	if err := c.StartInOrder(func(node string) error { return c.awaitFirstVoters(ctx, node) }); err != nil {
		return err
	}
	identity := c.options.Needs.Identity
	if c.options.Needs.Stopped {
		id, err := hex.DecodeString(identity.ID(topicIDName))
		copy(c.topicID[:], id)
		return err
	}
	if err := c.createTopic(ctx); err != nil {
		return err
	}
	identity.SetID(topicIDName, hex.EncodeToString(c.topicID[:]))
	return nil
}

// topicIDName is the name of the topic's id in a systems.Identity.
const topicIDName = "topic"

// Versions returns the versions of what the cluster runs from.
func (c *Cluster) Versions() map[string]string {
	v := map[string]string{"kafka": c.installation.Version}
	if c.upgrade != nil {
		v["kafka-upgraded"] = c.upgrade.installation.Version
	}
	if !c.options.Containers {
		v["java"] = c.installation.JavaVersion
		return v
	}
	v["docker"], v["image"] = c.place.Engine(), c.options.Image
	if c.options.Mode == ZooKeeper {
		v["zookeeper-image"] = c.options.StoreImage
	}
	return v
}

// Dependencies lists the servers of ZooKeeper, if the mode has them.
func (c *Cluster) Dependencies() []string {
	if c.store == nil {
		return nil
	}
	return c.store.Nodes()
}

// Start restarts a killed node on its data and returns once it answers. If a broker's
// old session with ZooKeeper still exists, the broker finds its name taken and exits;
// it is then started again, as an operator would do.
func (c *Cluster) Start(ctx context.Context, name string) error {
	if slices.Contains(c.Dependencies(), name) {
		return c.store.Start(ctx, name)
	}
	return restart.Procedure{Start: c.Group.Start, Died: c.Died, Serves: c.answers, IsWorthRetry: foundNameTaken}.Run(ctx, name)
}

// foundNameTaken reports whether a broker has exited because its old session still exists.
func foundNameTaken(died *places.DiedError) bool {
	return strings.Contains(died.Tail, "NodeExistsException")
}

// Close kills every node, closes the links, and removes the containers.
func (c *Cluster) Close() error {
	c.askers.close()
	c.upgrade.close()
	errs := []error{c.Group.Close()}
	if c.watched != nil {
		errs = append(errs, c.watched.Close())
	}
	if c.clocks != nil {
		errs = append(errs, c.clocks.Close())
	}
	if c.store != nil {
		errs = append(errs, c.store.Close())
	}
	if c.place != nil {
		errs = append(errs, c.place.Close())
	}
	return errors.Join(errs...)
}

// Died reports which nodes ended by themselves, including servers of ZooKeeper.
func (c *Cluster) Died() error {
	if c.store == nil {
		return c.Group.Died()
	}
	return errors.Join(c.Group.Died(), c.store.Died())
}

// newUUID returns a random id for a cluster or a log folder, as Kafka writes it.
func newUUID() string {
	id := make([]byte, 16)
	_, _ = rand.Read(id) // it never fails
	id[0] = 'K'          // Kafka accepts none that begins with a dash
	return base64.RawURLEncoding.EncodeToString(id)
}
