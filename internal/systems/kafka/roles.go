package kafka

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// This file says which nodes are brokers, controllers and ZooKeeper servers, so that a fault such
// as kill-broker can choose among them. Package systems calls ZooKeeper the store. Cluster is a
// Kafka that the run has started, and adopted is one in the user's containers.

// roleSizes returns how many nodes have each role. With ZooKeeper, every broker can become the
// controller, and o.Controllers is the number of ZooKeeper servers.
func (o Options) roleSizes() systems.RoleSizes {
	if o.Mode == ZooKeeper {
		return systems.RoleSizes{Controllers: o.Brokers, Brokers: o.Brokers, Stores: o.Controllers}
	}
	return systems.RoleSizes{Controllers: o.Controllers, Brokers: o.Brokers}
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

// StoreLeader returns the leader of the ZooKeeper ensemble, or errors.ErrUnsupported with KRaft.
func (c *Cluster) StoreLeader(ctx context.Context) (string, error) {
	if c.store == nil {
		return "", errors.ErrUnsupported
	}
	return c.store.Leader(ctx)
}

// NodesOf implements systems.ClusterAbilities.NodesOf.
func (a *adopted) NodesOf(role systems.NodeRole) []string {
	switch role {
	case systems.Controller:
		return slices.Sorted(maps.Keys(a.controllers))
	case systems.Broker:
		return a.Adopted.Nodes()
	case systems.Store:
		return slices.Sorted(maps.Keys(a.zooKeeperServers))
	}
	return nil
}

// StoreLeader returns the container of ZooKeeper's leader. If a deposed leader still claims to
// lead, the server with the higher zxid wins.
func (a *adopted) StoreLeader(ctx context.Context) (leader string, err error) {
	if len(a.zooKeeperServers) == 0 {
		return "", errors.ErrUnsupported
	}
	var newest zookeeper.Status
	for name, advertised := range a.zooKeeperServers {
		var status zookeeper.Status
		address, queryErr := a.site.Reach(advertised)
		if queryErr == nil {
			// Allow more time if the cluster was measured to be far away.
			timeout := max(time.Second/2, 4*a.access.pace.roundTrip)
			status, queryErr = zookeeper.AskWithin(ctx, address, timeout)
		}
		err = errors.Join(err, queryErr)
		if status.Leads() && status.Zxid >= newest.Zxid {
			leader = name
			newest = status
		}
	}
	if leader == "" {
		return "", errors.Join(errors.New("no server of ZooKeeper leads"), err)
	}
	return leader, nil
}
