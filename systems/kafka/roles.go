package kafka

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
	"github.com/stalemate-io/stalemate/systems/zookeeper"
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

// NodesOf implements systems.Specialized.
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

// StoreLeader names the leader of ZooKeeper. If a deposed one still claims to lead, the newer counts.
func (a *adopted) StoreLeader(ctx context.Context) (leader string, err error) {
	if len(a.zooKeeperServers) == 0 {
		return "", errors.ErrUnsupported
	}
	var newest zookeeper.Status
	for name, advertised := range a.zooKeeperServers {
		var status zookeeper.Status
		address, queryErr := a.site.Reach(advertised)
		if queryErr == nil {
			status, queryErr = zookeeper.AskWithin(ctx, address, max(time.Second/2, 4*a.access.pace.roundTrip))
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
