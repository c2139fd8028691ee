package kafkameta

import (
	"cmp"
	"maps"
	"slices"
)

// chooseListener finds the listener through which the brokers were asked. ZooKeeper and the log have the addresses of
// all listeners, so it is the one that has most of the addresses in the brokers' answers.
func (c *comparison) chooseListener() {
	answered := map[string]bool{}
	for _, held := range c.Copies {
		for _, r := range held.Brokers {
			answered[r.Addresses[""]] = true
		}
	}
	matches := map[string]int{}
	hasListeners := false
	for _, held := range c.Copies {
		for _, r := range held.Brokers {
			for listener, address := range r.Addresses {
				hasListeners = hasListeners || listener != ""
				if listener != "" && answered[address] {
					matches[listener]++
				}
			}
		}
	}
	switch {
	case len(matches) > 0:
		c.listener = slices.MaxFunc(slices.Sorted(maps.Keys(matches)), func(a, b string) int { return cmp.Compare(matches[a], matches[b]) })
	case c.MayHaveProxy:
		c.listener = noListener
		c.result.SkippedAddresses = hasListeners
	default:
		c.listener = allListeners
	}
}
