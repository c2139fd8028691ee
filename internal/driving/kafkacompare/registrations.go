package kafkacompare

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A broker that the controller has fenced is in no other broker's list, but it may go on acting as a leader. This file
// finds such brokers through their registrations.

// firstVersionWithFencedBrokers is the version of DescribeCluster in Kafka 4.0.
const firstVersionWithFencedBrokers = 2

// unlistedBrokers remembers the brokers that are registered, but have no address in the roster.
type unlistedBrokers struct {
	// answering has the address of each that answered in the last pass.
	answering map[int32]string
	// silent has the others, as of the last full pass. They are tried only in full passes, because each try may take seconds.
	silent map[int32]bool
	// areKnown is set if the last full pass had a list of all registrations.
	areKnown bool
	// err says why the brokers did not list the registrations in the last full pass, although they can.
	err error
}

// addTo returns a roster that has the addresses of the unlisted brokers too.
func (u *unlistedBrokers) addTo(roster Roster) Roster {
	roster.Addresses = maps.Clone(roster.Addresses)
	roster.Unlocated = maps.Clone(roster.Unlocated)
	for id, address := range u.answering {
		if lacksAddress(roster, id) {
			roster.Addresses[id] = address
			delete(roster.Unlocated, id)
		}
	}
	for id := range u.silent {
		delete(roster.Unlocated, id)
	}
	return roster
}

func lacksAddress(roster Roster, id int32) bool {
	_, isListed := roster.Addresses[id]
	return !isListed || roster.Unlocated[id]
}

// read asks the registered brokers that have no address in the roster, and adds their answers to a full pass.
func (u *unlistedBrokers) read(ctx context.Context, reader *brokerReader, roster Roster, r *passData) {
	registered, err := r.registeredAddresses(ctx)
	if err != nil {
		// The brokers that were registered before may still be.
		u.err = err
		return
	}
	u.err = nil
	u.areKnown = registered != nil
	u.silent = map[int32]bool{}
	u.answering = map[int32]string{} // the old map belongs to the status of the previous pass
	wasAsked := func(id int32, _ string) bool { return !lacksAddress(roster, id) || r.brokers.hasAnswered(id) }
	maps.DeleteFunc(registered, wasAsked)
	reachable := findReachable(ctx, reader, registered, r.brokers)
	expected := r.expectedTopics(reader.options)
	for _, id := range slices.Sorted(maps.Keys(registered)) {
		isThis := func(other int32) bool { return other == id }
		r.brokers.unlocated = slices.DeleteFunc(r.brokers.unlocated, isThis)
		r.brokers.silent = slices.DeleteFunc(r.brokers.silent, isThis)
		delete(r.brokers.failures, wholeCopyOf(reader.options.brokerSource(id)))
		if reachable[id] {
			err := reader.readBroker(ctx, r.brokers, id, registered[id], r.scope, expected)
			if _, isOtherBroker := errors.AsType[MisroutedError](err); !isOtherBroker {
				r.brokers.noteFailure(reader.options, id, err)
				u.answering[id] = registered[id]
				continue
			}
		}
		u.silent[id] = true
		// The roster has every broker with a replica. Any other one is only a leftover registration.
		if roster.Unlocated[id] {
			r.brokers.silent = append(r.brokers.silent, id)
		}
	}
}

// remember keeps the brokers that have answered at an address that the roster lacks. One that fails is kept too, until a full
// pass finds it unreachable.
func (u *unlistedBrokers) remember(roster Roster, answers *brokerAnswers) {
	answering := map[int32]string{}
	for id, address := range u.answering {
		if lacksAddress(roster, id) && slices.Contains(answers.silent, id) {
			answering[id] = address
		}
	}
	for _, broker := range answers.sessions {
		if lacksAddress(roster, broker.id) {
			answering[broker.id] = broker.address
		}
	}
	u.answering = answering
}

func (a *brokerAnswers) hasAnswered(id int32) bool {
	return slices.ContainsFunc(a.sessions, func(b *brokerSession) bool { return b.id == id })
}

// findReachable tries all addresses at once. It leaves out an address that has passed to another broker, whose answers
// would be credited to the wrong one.
func findReachable(ctx context.Context, reader *brokerReader, addresses map[int32]string, answers *brokerAnswers) map[int32]bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	isTaken := map[string]bool{}
	for _, broker := range answers.sessions {
		isTaken[broker.address] = true
	}
	reachable := map[int32]bool{}
	var mu sync.Mutex
	var probes sync.WaitGroup
	for _, id := range slices.Sorted(maps.Keys(addresses)) {
		if isTaken[addresses[id]] {
			continue
		}
		isTaken[addresses[id]] = true
		connection := reader.connect(addresses[id])
		probes.Go(func() {
			_, err := connection.Versions(ctx)
			mu.Lock()
			defer mu.Unlock()
			reachable[id] = err == nil
		})
	}
	probes.Wait()
	return reachable
}

// registeredAddresses returns the addresses of all registered brokers, on the listener through which the others were asked. It
// returns nil if no copy tells them, with an error if a broker should have.
func (r *passData) registeredAddresses(ctx context.Context) (addresses map[int32]string, err error) {
	for _, broker := range r.brokers.kraftBrokers() {
		if NewestVersion(broker.supported, kmsg.DescribeCluster) < firstVersionWithFencedBrokers {
			continue
		}
		addresses, err = describeAllBrokers(ctx, broker)
		if err == nil {
			return addresses, nil
		}
	}
	switch {
	case r.log != nil && r.log.migration != preMigration:
		addresses = addressesOnListener(r.log.Copy().Brokers, r.brokers)
	case r.zooKeeper != nil && !r.brokers.hasKRaftBroker():
		addresses = addressesOnListener(r.zooKeeper.Brokers, r.brokers)
	}
	if addresses != nil {
		return addresses, nil
	}
	return nil, err
}

func describeAllBrokers(ctx context.Context, broker *brokerSession) (map[int32]string, error) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.Version = firstVersionWithFencedBrokers
	request.IncludeFencedBrokers = true
	response, err := request.RequestWith(ctx, broker)
	switch {
	case err != nil:
		return nil, err
	case response.ErrorCode != 0:
		return nil, kerr.ErrorForCode(response.ErrorCode)
	case len(response.Brokers) == 0:
		return nil, errLeftOut
	}
	addresses := map[int32]string{}
	for _, b := range response.Brokers {
		addresses[b.NodeID] = joinAddress(b.Host, b.Port)
	}
	return addresses, nil
}

// addressesOnListener returns nil if no broker has answered at a registered address, as behind a proxy.
func addressesOnListener(registrations map[int32]kafkameta.Registration, answers *brokerAnswers) map[int32]string {
	for _, broker := range answers.sessions {
		for listener, address := range registrations[broker.id].Addresses {
			if address != broker.address {
				continue
			}
			addresses := map[int32]string{}
			for id, registration := range registrations {
				if registration.Addresses[listener] != "" {
					addresses[id] = registration.Addresses[listener]
				}
			}
			return addresses
		}
	}
	return nil
}
