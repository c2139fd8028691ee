package processes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/wire"
)

// Client returns a client of the cluster.
func (c *Cluster) Client(id node.ID) protocol.Caller { return wire.NewCaller(id, c.addresses()) }

const (
	// askTimeout is how long a node may take to answer a question about its state.
	askTimeout = 2 * time.Second
)

// believes asks a node for the leader of a partition.
func (c *Cluster) believes(ctx context.Context, id node.ID, partition protocol.Partition, path protocol.ReadPath) (*protocol.MetadataResponse, error) {
	if err := c.Members[string(id)].Asleep(); err != nil {
		return nil, err
	}
	return protocol.Ask[protocol.MetadataResponse](ctx, c.Client("admin"), id, &protocol.MetadataRequest{Partition: partition, Path: path}, askTimeout)
}

// awaitLeaders waits until each broker knows a leader of each partition.
func (c *Cluster) awaitLeaders(ctx context.Context) error {
	for _, id := range c.options.BrokerIDs() {
		for _, partition := range c.options.Topic() {
			err := systems.Await(ctx, c, fmt.Sprintf("%s to know who leads %s", id, partition), func() error {
				a, err := c.believes(ctx, id, partition, protocol.ReadBroker)
				switch {
				case err != nil:
					return err
				case a.Error != protocol.None:
					return errors.New(string(a.Error))
				case a.Leader == protocol.NoLeader:
					return errors.New("it knows of none")
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// answers returns nil if a node answers, even with an error.
func (c *Cluster) answers(ctx context.Context, name string) error {
	_, err := c.believes(ctx, node.ID(name), protocol.Partition{Topic: "t"}, protocol.ReadBroker)
	return err
}

// Leader returns the controller that says that it is active, or the one with the highest epoch if several do. A
// controller that is cut off does not notice for a while that it was replaced.
func (c *Cluster) Leader(ctx context.Context) (string, error) {
	return new(roles.Claimants).AskAll(ctx, protocol.Names(c.options.ControllerIDs()), c.Claim)
}
