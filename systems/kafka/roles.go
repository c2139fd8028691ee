package kafka

import (
	"context"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// roleSizes returns how many nodes have each role. With ZooKeeper, every broker can be the controller.
func (o Options) roleSizes() systems.RoleSizes {
	if o.Mode == ZooKeeper {
		return systems.RoleSizes{Controllers: o.Brokers, Brokers: o.Brokers, Stores: o.Controllers}
	}
	return systems.RoleSizes{Controllers: o.Controllers, Brokers: o.Brokers}
}

// NodesOf implements systems.Specialized.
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

// StoreLeader names the leader of ZooKeeper.
func (c *Cluster) StoreLeader(ctx context.Context) (string, error) {
	if c.store == nil {
		return "", errors.ErrUnsupported
	}
	return c.store.Leader(ctx)
}

// NodesOf implements systems.Specialized. The containers of ZooKeeper are not among the nodes.
func (a *adopted) NodesOf(role systems.NodeRole) []string {
	switch role {
	case systems.Controller:
		return slices.Clone(a.controllers)
	case systems.Broker:
		return a.Adopted.Nodes()
	}
	return nil
}

// StoreLeader is unsupported.
func (a *adopted) StoreLeader(context.Context) (string, error) { return "", errors.ErrUnsupported }
