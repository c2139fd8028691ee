package forensics

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// A broker lists the addresses of the listener through which it was asked, and does not name that listener. Saved answers
// may have come through several. So answers count as of one listener if an address links them, and addresses are compared
// only within such a group, and with ZooKeeper or the log, which have the addresses of all listeners.

// assignListeners numbers the listeners of the answers that list brokers, from 1.
func assignListeners(copies []*metadataCopy) {
	listenerOf := map[string]int{} // by address
	next := 1
	for _, c := range copies {
		addresses := c.answeredAddresses()
		if addresses == nil {
			continue
		}
		if asked := c.askedAddress(); asked != "" { // another answer may list the address at which this broker was asked
			addresses = append(addresses, asked)
		}
		c.listener = next
		next++
		for _, address := range addresses {
			if earlier := listenerOf[address]; earlier != 0 && earlier != c.listener {
				mergeGroups(listenerOf, c.listener, earlier)
				c.listener = earlier
			}
			listenerOf[address] = c.listener
		}
	}
	for _, c := range copies {
		if addresses := c.answeredAddresses(); addresses != nil {
			c.listener = listenerOf[addresses[0]]
		}
	}
}

// answeredAddresses returns the addresses in a broker's answer, or nil for any other copy.
func (c *metadataCopy) answeredAddresses() (addresses []string) {
	for _, r := range c.Brokers {
		if address, isAnswered := r.Addresses[""]; isAnswered {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// answersByListener groups the answers that list brokers.
func answersByListener(copies []*metadataCopy) [][]*metadataCopy {
	byNumber := map[int][]*metadataCopy{}
	for _, c := range copies {
		if c.listener != 0 {
			byNumber[c.listener] = append(byNumber[c.listener], c)
		}
	}
	return xslices.ValuesByKey(byNumber)
}

// brokerDifferences compares the brokers in copies whose answers came through several listeners.
func brokerDifferences(copies []*metadataCopy) (differences []kafkameta.Difference) {
	isDecided := map[int32]bool{}
	for _, group := range answersByListener(copies) {
		var compared []*kafkameta.Copy
		for _, c := range copies {
			if c.listener == 0 || c.listener == group[0].listener {
				compared = append(compared, c.onlyBrokers())
			}
		}
		for _, d := range kafkameta.Compare(kafkameta.Observation{Copies: compared}).Differences {
			if !isDecided[d.Item.Number] {
				differences = append(differences, d)
			}
			isDecided[d.Item.Number] = true
		}
	}
	// Across listeners, the answers can only agree on which brokers exist. A broker that lacks a listener is left out of its
	// answers, so if its registration is at hand, the comparisons above have said all.
	var compared []*kafkameta.Copy
	for _, c := range copies {
		bare := c.onlyBrokers()
		bare.Brokers = map[int32]kafkameta.Registration{}
		for id, r := range c.Brokers {
			bare.Brokers[id] = kafkameta.Registration{IsFenced: r.IsFenced}
			isDecided[id] = isDecided[id] || (c.listener == 0 && len(r.Addresses) > 0)
		}
		compared = append(compared, bare)
	}
	for _, d := range kafkameta.Compare(kafkameta.Observation{Copies: compared}).Differences {
		if !isDecided[d.Item.Number] {
			differences = append(differences, d)
		}
	}
	return differences
}

// onlyBrokers returns the copy without its topics.
func (c *metadataCopy) onlyBrokers() *kafkameta.Copy {
	part := c.Copy
	part.Topics = nil
	part.HasAllTopics = false
	return &part
}

// reserveUnmatchedAddresses says so if only their lack of a common address suggests that answers came through different listeners.
func (a *analysis) reserveUnmatchedAddresses(copies []*metadataCopy) {
	groups := answersByListener(copies)
	if len(groups) < 2 {
		return
	}
	isRegistered := map[string]bool{}
	for _, c := range copies {
		for _, r := range c.Brokers {
			for listener, address := range r.Addresses {
				isRegistered[address] = isRegistered[address] || listener != ""
			}
		}
	}
	var examples []string
	areAllRegistered := true
	for _, group := range groups {
		addresses := group[0].answeredAddresses()
		examples = append(examples, slices.Min(addresses))
		areAllRegistered = areAllRegistered && slices.ContainsFunc(addresses, func(address string) bool { return isRegistered[address] })
	}
	if !areAllRegistered {
		a.report.hasUncomparedCopies = true
		a.reserve("the answers have %d sets of addresses with none in common (%s). They were taken for different listeners, "+
			"and addresses were compared only within each set", len(groups), some(examples))
	}
}
