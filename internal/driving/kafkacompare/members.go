package kafkacompare

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file finds out which store each broker follows, from the broker itself, from ZooKeeper and from the metadata log.

// unknownID is the id of a broker that is known only by its address.
const unknownID = -1

// member is a broker that answers, or that any copy knows.
type member struct {
	id int32
	kafkameta.BrokerStatus
	// session is nil unless the broker's metadata was read.
	session *brokerSession
	// isLoggedWithZooKeeper means that the broker used ZooKeeper when it last registered in the metadata log.
	isLoggedWithZooKeeper bool
}

// members are in the order of their ids.
type members []member

// modeOf reads a broker's mode from the requests that it supports. Only a broker with ZooKeeper takes LeaderAndIsr. Other
// products and some proxies show neither that request nor DescribeQuorum.
func modeOf(supported *kmsg.ApiVersionsResponse) kafkameta.BrokerMode {
	switch {
	case NewestVersion(supported, kmsg.DescribeQuorum) >= 0:
		return kafkameta.ModeKRaft
	case supported.ZkMigrationReady:
		return kafkameta.ModeMigrating
	case NewestVersion(supported, kmsg.LeaderAndISR) >= 0:
		return kafkameta.ModeZooKeeper
	}
	return kafkameta.ModeUnknown
}

// usesZooKeeper prefers the broker's own answer, because ZooKeeper keeps the registration of a killed broker for a while.
func (m member) usesZooKeeper() bool {
	if m.Mode == kafkameta.ModeUnknown {
		return m.ZooKeeper == kafkameta.Registered
	}
	return m.Mode != kafkameta.ModeKRaft
}

// mayUseZooKeeper is also true of a broker that is down, and used ZooKeeper when it last ran.
func (m member) mayUseZooKeeper() bool {
	return m.usesZooKeeper() || (m.Mode == kafkameta.ModeUnknown && m.isLoggedWithZooKeeper)
}

// mayUseKRaft is also true of a broker that is down, unless it is known to have used ZooKeeper when it last ran.
func (m member) mayUseKRaft() bool { return m.id != unknownID && !m.mayUseZooKeeper() }

// lists reports whether the broker's metadata has a broker as alive.
func (m member) lists(other member) bool {
	if m.session == nil {
		return false
	}
	_, isListed := m.session.held.Brokers[other.id]
	return isListed
}

func (ms members) where(matches func(member) bool) members { return xslices.Filter(ms, matches) }

func (ms members) inMode(mode kafkameta.BrokerMode) members {
	return ms.where(func(m member) bool { return m.Mode == mode })
}

func (ms members) hasMode(mode kafkameta.BrokerMode) bool { return len(ms.inMode(mode)) > 0 }

func (ms members) hasZooKeeperBroker() bool { return slices.ContainsFunc(ms, member.usesZooKeeper) }

func (ms members) names() []string {
	return xslices.ConvertAll(ms, func(m member) string { return m.Name })
}

// String lists the brokers for a sentence.
func (ms members) String() string { return english.List(abbreviateNames(ms.names())) }

// with begins a sentence with the brokers, and the form of a verb that fits their number.
func (ms members) with(singular, plural string) string { return withVerb(ms.names(), singular, plural) }

func withVerb(names []string, singular, plural string) string {
	if len(names) == 1 {
		return names[0] + " " + singular
	}
	return english.List(abbreviateNames(names)) + " " + plural
}

// findMembers puts together what the brokers and both stores say. outsiders are from findOutsiders.
func (r *passData) findMembers(o Options, outsiders []outsider) (found members) {
	ids := slices.Concat(r.brokers.silent, r.brokers.unlocated)
	modes := map[int32]kafkameta.BrokerMode{}
	for _, other := range outsiders {
		if other.id == unknownID {
			found = append(found, member{id: unknownID, BrokerStatus: kafkameta.BrokerStatus{Name: "the broker at " + other.address, Mode: other.mode}})
		} else {
			modes[other.id] = other.mode
		}
	}
	sessions := map[int32]*brokerSession{}
	for _, broker := range r.brokers.sessions {
		sessions[broker.id] = broker
		modes[broker.id] = modeOf(broker.supported)
	}
	ids = slices.AppendSeq(ids, maps.Keys(modes))
	if r.zooKeeper != nil {
		ids = slices.AppendSeq(ids, maps.Keys(r.zooKeeper.Brokers))
	}
	if r.log != nil {
		ids = slices.AppendSeq(ids, maps.Keys(r.log.Copy().Brokers))
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		m := member{id: id, session: sessions[id], BrokerStatus: kafkameta.BrokerStatus{Name: o.brokerSource(id).Name, Mode: kafkameta.ModeUnknown}}
		if mode, hasAnswered := modes[id]; hasAnswered {
			m.Mode = mode
		}
		if r.zooKeeper != nil {
			m.ZooKeeper = membershipIn(&r.zooKeeper.Copy, id)
		}
		if r.log != nil {
			m.Log = membershipIn(r.log.Copy(), id)
			m.isLoggedWithZooKeeper = m.Log != kafkameta.NotRegistered && r.log.usesZooKeeper[id]
		}
		found = append(found, m)
	}
	return found
}

func membershipIn(store *kafkameta.Copy, id int32) kafkameta.Membership {
	registration, isRegistered := store.Brokers[id]
	switch {
	case !isRegistered:
		return kafkameta.NotRegistered
	case registration.IsFenced:
		return kafkameta.Fenced
	}
	return kafkameta.Registered
}

// outsider is a broker with ZooKeeper to which no controller has sent metadata. No answer lists it, not even its own, so
// only the user can name its address.
type outsider struct {
	id      int32
	address string
	mode    kafkameta.BrokerMode
}

// findOutsiders asks at some addresses, unless a known broker has answered there.
func (r *brokerReader) findOutsiders(ctx context.Context, addresses []string, answers *brokerAnswers) []outsider {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	connections := map[string]Connection{}
	for _, address := range addresses {
		if !slices.ContainsFunc(answers.sessions, func(b *brokerSession) bool { return b.address == address }) {
			connections[address] = r.connect(address)
		}
	}
	found := background.Map(slices.Sorted(maps.Keys(connections)), func(address string) outsider {
		return r.askOutsider(ctx, address, connections[address], slices.Concat(answers.unlocated, answers.silent))
	})
	return xslices.Filter(found, func(o outsider) bool { return o.address != "" })
}

// askOutsider returns zero if the node at an address is no outsider. candidates are the ids that it may have.
func (r *brokerReader) askOutsider(ctx context.Context, address string, node Connection, candidates []int32) outsider {
	supported, err := node.Versions(ctx)
	if err != nil {
		return outsider{}
	}
	found := outsider{id: unknownID, address: address, mode: modeOf(supported)}
	if found.mode == kafkameta.ModeKRaft || found.mode == kafkameta.ModeUnknown {
		return outsider{}
	}
	request := kmsg.NewPtrMetadataRequest()
	request.Version = firstVersionWithEpochs
	request.Topics = topicsByName(nil)
	metadata, err := request.RequestWith(ctx, node)
	if err != nil || len(metadata.Brokers) > 0 {
		return outsider{}
	}
	if metadata.ClusterID == nil || *metadata.ClusterID != r.options.ClusterID {
		return outsider{}
	}
	for _, id := range candidates {
		if slices.Contains(findDescribedBrokers(ctx, node, id, supported, metadata), id) {
			found.id = id
			break
		}
	}
	return found
}
