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
	listeners := map[string]bool{}
	for _, held := range c.Copies {
		for _, r := range held.Brokers {
			for listener, address := range r.Addresses {
				listeners[listener] = true
				if listener != "" && answered[address] {
					matches[listener]++
				}
			}
		}
	}
	delete(listeners, "")
	switch {
	case len(matches) > 0:
		c.listener = slices.MaxFunc(slices.Sorted(maps.Keys(matches)), func(a, b string) int { return cmp.Compare(matches[a], matches[b]) })
		delete(listeners, c.listener)
		c.result.Listener = c.listener
		c.result.OtherListeners = slices.Sorted(maps.Keys(listeners))
	case c.MayHaveProxy:
		c.listener = noListener
		c.result.SkippedAddresses = len(listeners) > 0
	default:
		c.listener = allListeners
	}
}
