package kafkacompare

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A broker that is cut off is often replaced by a new one with the same id. No copy has the old address then, although the old
// process may go on acting as a leader. This file finds such a process among the addresses that the user has named.

// duplicate is a second process that answers as a broker.
type duplicate struct {
	id                    int32
	address, otherAddress string
	// isUnverified means that an earlier pass has seen both processes, and this one has failed to ask one of them.
	isUnverified bool
}

// findDuplicates requests metadata at some addresses and at those of earlier duplicates, unless a known broker has answered there.
func (r *brokerReader) findDuplicates(ctx context.Context, addresses []string, earlier []duplicate, answers *brokerAnswers) []duplicate {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	earlierAt := map[string]duplicate{}
	for _, d := range earlier {
		d.isUnverified = true
		earlierAt[d.address] = d
	}
	addresses = slices.AppendSeq(slices.Clone(addresses), maps.Keys(earlierAt))
	addresses = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(addresses))), func(address string) bool {
		return slices.ContainsFunc(answers.sessions, func(b *brokerSession) bool { return b.address == address })
	})
	found := make([]duplicate, len(addresses))
	var probes sync.WaitGroup
	for i, address := range addresses {
		connection := r.connect(address)
		probes.Go(func() {
			request := kmsg.NewPtrMetadataRequest()
			request.Version = firstVersionWithEpochs
			request.Topics = topicsByName(nil)
			response, err := request.RequestWith(ctx, connection)
			switch old, wasDuplicate := earlierAt[address]; {
			case isRefused(err):
			case err != nil, len(response.Brokers) == 0, wasDuplicate && answers.isUnread(old.id):
				found[i] = old
			default:
				found[i] = answers.identifyDuplicate(address, response.Brokers)
			}
		})
	}
	probes.Wait()
	return slices.DeleteFunc(found, func(d duplicate) bool { return d == duplicate{} })
}

// identifyDuplicate returns zero unless two processes each list themselves under one id. They must also list some other broker
// at the same address. Otherwise they may be two listeners of one process.
func (a *brokerAnswers) identifyDuplicate(address string, listed []kmsg.MetadataResponseBroker) duplicate {
	self := slices.IndexFunc(listed, func(b kmsg.MetadataResponseBroker) bool { return joinAddress(b.Host, b.Port) == address })
	if self < 0 {
		return duplicate{}
	}
	for _, other := range a.sessions {
		addressOf := func(id int32) string { return other.held.Brokers[id].Addresses[""] }
		isSameListener := slices.ContainsFunc(listed, func(b kmsg.MetadataResponseBroker) bool { return addressOf(b.NodeID) == joinAddress(b.Host, b.Port) })
		if other.id == listed[self].NodeID && addressOf(other.id) == other.address && isSameListener {
			return duplicate{id: other.id, address: address, otherAddress: other.address}
		}
	}
	return duplicate{}
}

func (r *passData) findDuplicateHazard() *suspicion {
	i := slices.IndexFunc(r.duplicates, func(d duplicate) bool { return !d.isUnverified })
	if i < 0 {
		return nil
	}
	d := r.duplicates[i]
	text := fmt.Sprintf("two processes act as broker %d, at %s and %s", d.id, d.otherAddress, d.address)
	canTell := func(later *passData) bool { return len(later.duplicates) == 0 }
	return &suspicion{Hazard: Hazard{Kind: DuplicateBroker, Text: text, Explanation: kafkameta.DeposedLeaderExplanation}, canTell: canTell}
}
