package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// Kafka keeps several copies of its metadata: one in each broker, and the authoritative one in
// ZooKeeper or in the KRaft metadata log. At the end of a run, package kafkacompare compares them.
// This file tells that package which copies it can reach, and how.
//
// That depends on the kind of cluster:
//
//   - Cluster is a Kafka that the run has started, so every copy can be reached.
//   - existing is the user's Kafka, of which only the brokers' addresses are known.
//   - adopted is the user's Kafka in containers, which may include ZooKeeper.
//   - adoptedQuorum is the same with KRaft.

// CompareMetadata compares the brokers with ZooKeeper or the metadata log. It is exported only for
// package experiment.
func (c *Cluster) CompareMetadata(ctx context.Context, o kafkameta.SettledOptions) *kafkameta.Settled {
	copies := newBrokerCopies(c.addresses(), nil, Topic)
	if c.options.Mode == KRaft {
		var controllers []string
		for _, id := range c.options.ControllerIDs() {
			controllers = append(controllers, c.at[id].client)
		}
		addControllers(&copies, controllers, nil)
		copies.VoterCount = len(controllers)
	} else {
		servers := xslices.ConvertAll(c.store.Nodes(), c.store.ClientAddr)
		addZooKeeper(&copies, servers)
	}
	settled := kafkacompare.CompareSettled(ctx, copies, o)
	if settled != nil && c.upgrade != nil {
		settled.Upgrade = c.upgrade.describe(len(c.ids))
	}
	return settled
}

// CompareMetadata compares the brokers only with each other. The user has given no address of
// ZooKeeper or of a controller, so neither is contacted.
func (e *existing) CompareMetadata(ctx context.Context, o kafkameta.SettledOptions) *kafkameta.Settled {
	copies := e.brokerCopies(o.Run)
	store := "ZooKeeper (watch kafka --zookeeper compares it)"
	if e.options.Mode == KRaft {
		store = "the metadata log (watch kafka --controllers compares it)"
	}
	copies.NotCompared = []string{store}
	return kafkacompare.CompareSettled(ctx, copies, o)
}

// CompareMetadata compares the brokers with each other, and with ZooKeeper if that runs in the
// user's containers and can be read without a login.
func (a *adopted) CompareMetadata(ctx context.Context, o kafkameta.SettledOptions) *kafkameta.Settled {
	copies := a.containerCopies(o.Run)
	servers, chroot, err := a.findZooKeeper(ctx)
	if err == nil {
		addZooKeeper(&copies, servers)
		copies.Chroot = chroot
	} else {
		copies.NotCompared = []string{fmt.Sprintf("ZooKeeper (%v)", err)}
	}
	return kafkacompare.CompareSettled(ctx, copies, o)
}

// findZooKeeper returns the addresses at which this program reaches the ZooKeeper servers, and the
// chroot path in the brokers' zookeeper.connect.
func (a *adopted) findZooKeeper(ctx context.Context) (servers []string, chroot string, err error) {
	if len(a.allZooKeeperAddresses) == 0 {
		return nil, "", errors.New("its servers were not found among the given containers or hosts")
	}
	var config map[string]string
	err = systems.OnAny(ctx, slices.Sorted(maps.Keys(a.at)), func(ctx context.Context, id protocol.ID) (err error) {
		config, err = a.config(ctx, id)
		return err
	})
	if err != nil {
		return nil, "", fmt.Errorf("no broker tells its zookeeper.connect: %w", err)
	}
	if config["zookeeper.ssl.client.enable"] == "true" {
		return nil, "", errors.New("it needs TLS")
	}
	for _, address := range a.allZooKeeperAddresses {
		server, err := a.site.Reach(address)
		if err != nil {
			return nil, "", err
		}
		servers = append(servers, server)
	}
	return servers, kafkacompare.ChrootOf(config["zookeeper.connect"]), nil
}

// CompareMetadata compares the brokers with each other, and with the metadata log if the
// controllers' listener needs neither TLS nor a login.
func (q *adoptedQuorum) CompareMetadata(ctx context.Context, o kafkameta.SettledOptions) *kafkameta.Settled {
	copies := q.containerCopies(o.Run)
	switch {
	case len(q.voters) == 0:
		copies.NotCompared = []string{"the metadata log (its controllers were not found among the given containers or hosts)"}
	case !q.votersArePlaintext: // the clients' credentials are not meant for that listener
		copies.NotCompared = []string{"the metadata log (the controllers' listener needs TLS or a login)"}
	default:
		addControllers(&copies, slices.Sorted(maps.Values(q.voters)), &Access{site: q.site})
	}
	return kafkacompare.CompareSettled(ctx, copies, o)
}

// containerCopies is like brokerCopies, but names the brokers after their containers, as the run's
// history does.
func (a *adopted) containerCopies(run string) kafkacompare.Cluster {
	copies := a.brokerCopies(run)
	copies.BrokerNames = a.containers
	// The user's ZooKeeper or controllers may not let this program in. If they never answer, they
	// are left out of the comparison.
	copies.IsStoreForeign = true
	return copies
}

func (e *existing) brokerCopies(run string) kafkacompare.Cluster {
	return newBrokerCopies(e.at, e.access, ownPrefix+run)
}

// newBrokerCopies describes the copies in the brokers at the given addresses. The name of every
// topic that the run creates begins with mainTopic.
func newBrokerCopies(at map[protocol.ID]string, access *Access, mainTopic string) kafkacompare.Cluster {
	copies := kafkacompare.Cluster{Brokers: map[int32]string{}}
	copies.Gate = inflight.New()
	copies.BrokerNames = map[int32]string{}
	for id, address := range at {
		copies.Brokers[id.Number()] = address
		copies.BrokerNames[id.Number()] = string(id)
	}
	copies.OwnTopics = func(name string) bool { return strings.HasPrefix(name, mainTopic) }
	copies.ConnectBroker = func(address string) kafkacompare.Connection {
		return NewReadConnection(copies.Gate, address, access, access.scaleTimeout(connectTimeout))
	}
	return copies
}

// addControllers adds the metadata log of these KRaft controllers to the comparison.
func addControllers(copies *kafkacompare.Cluster, addresses []string, access *Access) {
	copies.Controllers = addresses
	copies.ConnectController = func(address string) kafkacompare.Connection {
		return NewReadConnection(copies.Gate, address, access, askTimeout)
	}
}

// addZooKeeper adds the ZooKeeper ensemble with these servers to the comparison.
func addZooKeeper(copies *kafkacompare.Cluster, servers []string) {
	ensemble := zookeeper.NewSystem()
	ensemble.Addresses = servers
	copies.ConnectZooKeeper = kafkacompare.ConnectTo(func(ctx context.Context) (*zookeeper.Inspector, error) {
		return ensemble.Inspect(ctx, copies.Gate)
	})
	copies.ZnodeRate = kafkacompare.DefaultZnodeRate
}
