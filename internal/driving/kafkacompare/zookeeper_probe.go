package kafkacompare

import (
	"context"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A controller that cannot reach ZooKeeper never learns that its session has expired, so it still acts as the controller.
// This file finds such a controller in a watch without --zookeeper. It looks for the broker's session in the ZooKeeper that
// the broker's config names.
//
// If that does not answer, only the broker could tell an outage from a firewall. It is not asked: Kafka reads znodes in a
// request handler, which waits without a timeout.

const lostSessionExplanation = "The broker is cut off from ZooKeeper, or ZooKeeper refuses it, as after a restore. " +
	"The brokers may then have the only copy of the newest metadata, and a restart would discard it. --zookeeper shows whether they do."

// zooKeeperProbe finds out whether a broker has a session with ZooKeeper.
type zooKeeperProbe struct {
	// reader is nil until a broker's config has named its ZooKeeper. address is that value of zookeeper.connect.
	reader  *zooKeeperReader
	address string
}

// check adds what ZooKeeper says about a broker to working, which says that the controller acts.
func (z *zooKeeperProbe) check(ctx context.Context, o Options, broker *brokerSession, working controllerProbe) controllerProbe {
	config := broker.traits.config
	if config == nil || config.zooKeeperConnect == "" {
		return working.without(omitUnknownZooKeeper(broker))
	}
	state, err := z.readerFor(o, config.zooKeeperConnect).read(ctx, passScope{})
	if err != nil {
		return working.without(omitUnreadZooKeeper(config.zooKeeperConnect, err))
	}
	if state.isRegistered(broker.id) {
		return working
	}
	name := broker.held.Name
	probe := withoutController(name+" has lost its session with ZooKeeper", name)
	probe.hazard.Explanation = lostSessionExplanation
	probe.hazard.canTell = func(later *passData) bool {
		return later.showsWhetherControllerWorks() && !later.probe.omits(UncheckedZooKeeper)
	}
	return probe
}

func (z *zooKeeperProbe) readerFor(o Options, address string) *zooKeeperReader {
	if address != z.address {
		z.close()
		o.ConnectZooKeeper = o.ConnectWithoutLogin(address)
		o.Chroot = ChrootOf(address)
		z.reader = &zooKeeperReader{options: o}
		z.address = address
	}
	return z.reader
}

func (z *zooKeeperProbe) close() {
	if z.reader != nil {
		z.reader.close()
	}
}

const zooKeeperCheck = "whether the controller reaches ZooKeeper"

func omitUnknownZooKeeper(broker *brokerSession) omission {
	omitted := omission{allowance: UncheckedZooKeeper, check: zooKeeperCheck, advice: "give ZooKeeper's address with --zookeeper"}
	omitted.reason = broker.held.Name + " has not told its zookeeper.connect"
	if broker.wasDenied(kafkameta.FieldBrokerConfig, "") {
		omitted.reason = "this user lacks the ACL DescribeConfigs on the cluster, which shows ZooKeeper's address"
	}
	return omitted
}

func omitUnreadZooKeeper(address string, err error) omission {
	omitted := omission{allowance: UncheckedZooKeeper, check: zooKeeperCheck}
	if isUnusable(err) {
		omitted.reason = fmt.Sprintf("ZooKeeper at %s cannot be read from here (%v)", address, err)
		omitted.advice = "give its address and any login with --zookeeper"
		return omitted
	}
	omitted.reason = fmt.Sprintf("ZooKeeper does not answer from here (%v)", err)
	omitted.advice = "if it is up, give an address at which it answers with --zookeeper"
	omitted.isTemporary = true
	return omitted
}
