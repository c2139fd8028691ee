package forensics

import (
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkameta"
)

// compareCopies passes some copies to kafkameta. Saved files have no known order, so none of them is the authority.
func compareCopies(copies []*metadataCopy) kafkameta.Result {
	var deleting []string
	var all []*kafkameta.Copy
	for _, c := range copies {
		deleting = append(deleting, c.DeletingTopics...)
		held := c.Copy
		if !c.HasAllBrokers {
			held.Brokers = nil
		}
		all = append(all, &held)
	}
	showUnmatchedAddresses(all)
	result := kafkameta.Compare(kafkameta.Observation{Copies: all, Includes: func(topic string) bool { return !slices.Contains(deleting, topic) }})
	for _, id := range singlyReadBrokers(copies) {
		compareBroker(copies, id, &result)
	}
	return result
}

// singlyReadBrokers returns the brokers that some copy shows without having a list of all brokers.
func singlyReadBrokers(copies []*metadataCopy) []int32 {
	var ids []int32
	for _, c := range copies {
		if !c.HasAllBrokers {
			ids = slices.AppendSeq(ids, maps.Keys(c.Brokers))
			ids = slices.AppendSeq(ids, maps.Keys(c.AbsentBrokers))
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// compareBroker compares one broker among all copies that show it, and puts the outcome into a result. kafkameta
// takes each list of brokers for complete, so it gets copies that have only this broker.
func compareBroker(copies []*metadataCopy, id int32, result *kafkameta.Result) {
	var narrowed []*kafkameta.Copy
	for _, c := range copies {
		registration, isListed := c.Brokers[id]
		if !isListed && !c.HasAllBrokers && !c.AbsentBrokers[id] {
			continue
		}
		held := &kafkameta.Copy{Source: c.Source, NextOffset: c.NextOffset, IsBehind: c.IsBehind, Brokers: map[int32]kafkameta.Registration{}}
		if isListed {
			held.Brokers[id] = registration
		}
		narrowed = append(narrowed, held)
	}
	if len(narrowed) < 2 {
		return
	}
	showUnmatchedAddresses(narrowed)
	item := kafkameta.Item{Field: kafkameta.FieldBroker, Number: id}
	result.Differences = slices.DeleteFunc(result.Differences, func(d kafkameta.Difference) bool { return d.Item == item })
	result.Differences = append(result.Differences, kafkameta.Compare(kafkameta.Observation{Copies: narrowed}).Differences...)
	result.Compared[kafkameta.FieldBroker]++
	result.Uncompared = slices.DeleteFunc(result.Uncompared, func(source kafkameta.Source) bool {
		return slices.ContainsFunc(narrowed, func(held *kafkameta.Copy) bool { return held.Source == source })
	})
}

// showUnmatchedAddresses makes addresses comparable if no broker's answer has the address of any listener. kafkameta then
// assumes a proxy and compares no addresses. A saved file often shows only the one broker whose address is in doubt, so
// here all its listeners become one address, and the reader sees the difference.
func showUnmatchedAddresses(copies []*kafkameta.Copy) {
	isAnswered := map[string]bool{}
	var registered []string
	for _, held := range copies {
		for _, r := range held.Brokers {
			for listener, address := range r.Addresses {
				if listener == "" {
					isAnswered[address] = true
				} else {
					registered = append(registered, address)
				}
			}
		}
	}
	if slices.ContainsFunc(registered, func(address string) bool { return isAnswered[address] }) {
		return
	}
	for _, held := range copies {
		held.Brokers = maps.Clone(held.Brokers)
		for id, r := range held.Brokers {
			if len(r.Addresses) > 0 {
				r.Addresses = map[string]string{"": strings.Join(slices.Sorted(maps.Values(r.Addresses)), ",")}
				held.Brokers[id] = r
			}
		}
	}
}
