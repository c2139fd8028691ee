package kafkacompare

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// A controller that cannot reach ZooKeeper never learns that its session has expired, so it still acts as the controller.
// This file finds such a controller in a watch without --zookeeper.
//
// It prefers to look for the broker's session in the ZooKeeper that the broker's config names. If the watch cannot read that
// ZooKeeper, only the broker can tell an outage from a firewall: DescribeUserScramCredentials makes it read one znode. That has
// a price, because Kafka reads ZooKeeper in a request handler, which waits without a timeout. So during an outage each watch
// occupies one handler. All watches ask the same broker, so that many of them can disable only that one.

const (
	// discoveryTimeout is short, because a watch of a healthy cluster waits for it once if ZooKeeper is behind a firewall.
	discoveryTimeout = 2 * time.Second

	onlyCopyWarning = "The brokers may then have the only copy of the newest metadata, and a restart would discard it. "

	lostSessionExplanation = "The broker is cut off from ZooKeeper, or ZooKeeper refuses it, as after a restore. " +
		onlyCopyWarning + "--zookeeper shows whether they do."
	lostZooKeeperExplanation = "ZooKeeper is down, or refuses the brokers, as after a restore. " + onlyCopyWarning +
		"Repeat this command only with --zookeeper: without it, each new watch occupies one more request handler of this broker until ZooKeeper answers."
)

// zooKeeperProbe finds out whether a broker reaches ZooKeeper.
type zooKeeperProbe struct {
	// reader is nil until a broker's config has named its ZooKeeper.
	reader *zooKeeperReader
	// isUnreadable means that a read has failed. It is not repeated, since a firewall would hold up every pass.
	isUnreadable bool
}

// check returns working, which says that the controller acts, unless a broker has lost ZooKeeper.
func (z *zooKeeperProbe) check(ctx context.Context, o Options, broker *brokerSession, working controllerProbe) controllerProbe {
	name := broker.held.Name
	if state := z.readRegistrations(ctx, o, broker.traits.config); state != nil {
		if state.isRegistered(broker.id) {
			return working
		}
		probe := withoutController(name+" has lost its session with ZooKeeper", name)
		probe.hazard.Explanation = lostSessionExplanation
		return probe
	}
	err := broker.probe(ctx, readUserFromZooKeeper)
	if !errors.Is(err, errNoAnswerInTime) {
		return working.withError("whether the controller reaches ZooKeeper", err)
	}
	probe := withoutController(name+" gets no answer from ZooKeeper", name)
	probe.hazard.Explanation = lostZooKeeperExplanation
	probe.hazard.hasJustBegun = !errors.Is(err, inflight.ErrHeldBack)
	return probe
}

// readRegistrations returns nil unless the address in a broker's config leads the watch to a ZooKeeper with the cluster's id.
// config may be nil.
func (z *zooKeeperProbe) readRegistrations(ctx context.Context, o Options, config *nodeConfig) *zooKeeperState {
	isNamed := config != nil && config.zooKeeperConnect != ""
	if z.reader == nil && isNamed && o.ConnectWithoutLogin != nil {
		o.ConnectZooKeeper = o.ConnectWithoutLogin(config.zooKeeperConnect)
		o.Chroot = ChrootOf(config.zooKeeperConnect)
		z.reader = &zooKeeperReader{options: o}
	}
	if z.reader == nil || z.isUnreadable {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, discoveryTimeout)
	defer cancel()
	state, err := z.reader.read(ctx, passScope{})
	z.isUnreadable = err != nil
	return state
}

func (z *zooKeeperProbe) close() {
	if z.reader != nil {
		z.reader.close()
	}
}

// readUserFromZooKeeper returns errNoAnswerInTime if the broker waits for ZooKeeper. No response has a password or a key.
func readUserFromZooKeeper(ctx context.Context, broker Connection, supported *kmsg.ApiVersionsResponse) error {
	if NewestVersion(supported, kmsg.DescribeUserSCRAMCredentials) < 0 {
		return errUnsupported
	}
	request := kmsg.NewPtrDescribeUserSCRAMCredentialsRequest()
	request.Users = []kmsg.DescribeUserSCRAMCredentialsRequestUser{{Name: probeName}}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	response, err := request.RequestWith(ctx, broker)
	switch {
	case err != nil:
		return explainProbeError(ctx, err)
	case response.ErrorCode != 0:
		return kerr.ErrorForCode(response.ErrorCode)
	case len(response.Results) == 0:
		return errLeftOut
	case response.Results[0].ErrorCode == kerr.ResourceNotFound.Code:
		return nil
	}
	return kerr.ErrorForCode(response.Results[0].ErrorCode)
}
