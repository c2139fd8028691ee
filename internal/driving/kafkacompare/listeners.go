package kafkacompare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// A broker tells a client only of the brokers that have the client's listener. So a broker that lacks a listener looks dead
// to some clients, and healthy to all others (KAFKA-6546). This file finds such a broker through any listener.

const missingListenerExplanation = "Clients of that listener get LISTENER_NOT_FOUND for each partition that such a broker leads. " +
	"A broker has the listeners that its advertised.listeners names."

// hiddenBrokers is what one broker's metadata shows of live brokers that lack the listener through which it was asked.
type hiddenBrokers struct {
	// topics has, for each of those brokers, a topic that shows it.
	topics map[int32]string
	// led has the partitions that they lead. The metadata names no leader for these.
	led partitionSet
}

// noteHiddenBrokers finds the brokers that are in the ISR of a partition with a leader, but are not listed. The controller
// removes a dead broker from such an ISR.
func (b *brokerSession) noteHiddenBrokers(described *kmsg.MetadataResponseTopic) {
	for i := range described.Partitions {
		p := &described.Partitions[i]
		hasHiddenLeader := p.ErrorCode == kerr.ListenerNotFound.Code
		if hasHiddenLeader {
			b.hidden.led[kafkameta.PartitionName{Topic: *described.Topic, Index: p.Partition}] = true
		}
		if p.Leader < 0 && !hasHiddenLeader {
			continue
		}
		for _, id := range p.ISR {
			if _, isListed := b.held.Brokers[id]; isListed {
				continue
			}
			// KRaft calls a replica offline for a missing listener too.
			isDead := !b.usesKRaft() && slices.Contains(p.OfflineReplicas, id)
			if !isDead {
				b.hidden.topics[id] = *described.Topic
			}
		}
	}
}

// hasHiddenLeader reports whether a partition has a leader that lacks the listener through which the brokers were asked.
func (a *brokerAnswers) hasHiddenLeader(name kafkameta.PartitionName) bool {
	return slices.ContainsFunc(a.sessions, func(b *brokerSession) bool { return b.hidden.led[name] })
}

// listeners has the addresses that a broker advertises, by the name of the listener.
type listeners = map[string]string

// parseListeners returns the listeners that a broker's configs make it advertise, or nil if they do not tell.
func parseListeners(configs []kmsg.DescribeConfigsResponseResourceConfig) listeners {
	valueOf := func(name string) string { return strings.ReplaceAll(valueOfConfig(configs, name), " ", "") }
	ofControllers := strings.Split(strings.ToUpper(valueOf("controller.listener.names")), ",")
	parsed := listeners{}
	for entry := range strings.SplitSeq(cmp.Or(valueOf("advertised.listeners"), valueOf("listeners")), ",") {
		name, address, isValid := strings.Cut(entry, "://")
		if !isValid {
			return nil
		}
		if name = strings.ToUpper(name); !slices.Contains(ofControllers, name) {
			parsed[name] = address
		}
	}
	return parsed
}

// listenersOfLiveBrokers takes the registrations of the authority, which may be nil. Without one, it takes the brokers' configs.
func (r *passData) listenersOfLiveBrokers(authority *kafkameta.Copy) map[int32]listeners {
	all := map[int32]listeners{}
	if authority != nil {
		for id, registration := range authority.Brokers {
			if !registration.IsFenced && len(registration.Addresses) > 0 {
				all[id] = registration.Addresses
			}
		}
		return all
	}
	for _, broker := range r.brokers.sessions {
		if broker.traits.listeners != nil && broker.listsItself() {
			all[broker.id] = broker.traits.listeners
		}
	}
	return all
}

// findMissingListener prefers the listener through which the brokers were asked, since the user's clients are known to use it.
func (r *passData) findMissingListener(o Options, authority *kafkameta.Copy) *suspicion {
	all := r.listenersOfLiveBrokers(authority)
	if found := r.findHiddenBrokers(o, all); found != nil {
		return found
	}
	// A broker drops its listener for the ZooKeeper controller's requests when it moves to KRaft.
	hasZooKeeperBroker := slices.ContainsFunc(r.brokers.sessions, func(b *brokerSession) bool { return !b.usesKRaft() })
	if hasZooKeeperBroker && r.brokers.hasKRaftBroker() {
		return nil
	}
	name, lacking := findUnevenListener(all)
	if lacking == nil {
		return nil
	}
	found := &suspicion{Hazard: missingListenerHazard(o, lacking, name), field: kafkameta.FieldBrokerConfig}
	found.canTell = func(later *passData) bool {
		hasReadStores := later.zooKeeperErr == nil && later.logErr == nil
		return hasReadStores && len(later.brokers.sessions) > 0
	}
	return found
}

func (r *passData) findHiddenBrokers(o Options, all map[int32]listeners) *suspicion {
	for _, witness := range r.brokers.sessions {
		lacking := slices.Sorted(maps.Keys(witness.hidden.topics))
		if lacking == nil {
			continue
		}
		name := "at " + witness.address + " of " + witness.held.Name
		for listener, address := range all[witness.id] {
			if address == witness.address {
				name = listener
			}
		}
		canTell := func(later *passData) bool { return len(later.brokers.sessions) > 0 }
		return &suspicion{Hazard: missingListenerHazard(o, lacking, name), topic: witness.hidden.topics[lacking[0]], canTell: canTell}
	}
	return nil
}

// findUnevenListener returns a listener that at least half of the brokers have, with the brokers that lack it. One that only
// a few have is taken for a private entrance to those.
func findUnevenListener(all map[int32]listeners) (name string, lacking []int32) {
	counts := map[string]int{}
	for _, own := range all {
		for listener := range own {
			counts[listener]++
		}
	}
	for _, name = range slices.Sorted(maps.Keys(counts)) {
		if counts[name] < len(all) && 2*counts[name] >= len(all) {
			return name, slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(id int32) bool { return all[id][name] != "" })
		}
	}
	return "", nil
}

func missingListenerHazard(o Options, lacking []int32, listener string) Hazard {
	names := xslices.ConvertAll(lacking, func(id int32) string { return o.brokerSource(id).Name })
	verb := "lacks"
	if len(names) > 1 {
		verb = "lack"
	}
	text := fmt.Sprintf("%s %s the listener %s", english.List(abbreviateNames(names)), verb, listener)
	return Hazard{Kind: MissingListener, Text: text, Nodes: names, Explanation: missingListenerExplanation}
}
