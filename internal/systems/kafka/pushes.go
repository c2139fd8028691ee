package kafka

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// holds are the pushes to hold back, by the broker that they are for.
type holds struct {
	mu      sync.Mutex
	next    map[protocol.ID]time.Duration // until the push is sent
	longest time.Duration                 // of all so far

	traps pushHolds // instead, between containers
}

// Pushed lists the brokers that a controller pushes metadata to: all in ZooKeeper
// mode; none in KRaft mode, or if the links cannot hold anything back.
func (c *Cluster) Pushed() []string {
	if c.options.Mode != ZooKeeper || !(c.Proxied() || c.options.Containers) {
		return nil
	}
	return c.Nodes()
}

// HoldPush delays the next UpdateMetadata to a broker by d. At a proxy, the controller considers
// it lost after Options.PushTimeout, reconnects and continues.
func (c *Cluster) HoldPush(to string, d time.Duration) error {
	if !slices.Contains(c.Pushed(), to) {
		return fmt.Errorf("updates to %q cannot be delayed: expected one of %q", to, c.Pushed())
	}
	if !c.Proxied() {
		controllers := map[string]systems.Pattern{}
		for _, node := range c.Nodes() {
			controllers[node] = updateMetadataPattern
		}
		return c.holds.traps.holdNextPush(c.Links(), controllers, to, d)
	}
	c.holds.mu.Lock()
	defer c.holds.mu.Unlock()
	if c.holds.next == nil {
		c.holds.next = map[protocol.ID]time.Duration{}
	}
	c.holds.next[protocol.ID(to)] = d
	c.holds.longest = max(c.holds.longest, d)
	return nil
}

// Warnings implements systems.ClusterAbilities.ListWarnings.
func (c *Cluster) Warnings() []string {
	return append(c.latePushWarnings(), c.ignoredSettingWarnings()...)
}

// latePushWarnings says if no push was late enough to be overtaken.
func (c *Cluster) latePushWarnings() []string {
	c.holds.mu.Lock()
	defer c.holds.mu.Unlock()
	late := c.holds.longest
	if late == 0 || late > c.options.PushTimeout || c.options.Set.Value("request.timeout.ms") != "" {
		return nil
	}
	return []string{fmt.Sprintf("late-push could not reorder updates: they were %v late, and the controller waits %v before it sends the next; use --push-timeout %v",
		late, c.options.PushTimeout, late/2)}
}

// PushHeld implements systems.ClusterAbilities.PushHeld.
func (c *Cluster) PushHeld(to string) bool {
	if !c.Proxied() {
		return c.holds.traps.hasHeldPush(to)
	}
	c.holds.mu.Lock()
	defer c.holds.mu.Unlock()
	_, waiting := c.holds.next[protocol.ID(to)]
	return !waiting
}

// keyUpdateMetadata is the key of the request that pushes metadata. A frame of
// Kafka's protocol begins with the key.
const keyUpdateMetadata = 6

// on returns the function that decides what happens to the frames to a broker.
func (h *holds) on(to protocol.ID) func(frame []byte) links.Fate {
	return func(frame []byte) links.Fate {
		if len(frame) < 2 || binary.BigEndian.Uint16(frame) != keyUpdateMetadata {
			return links.Fate{}
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		d := h.next[to]
		delete(h.next, to)
		return links.Fate{Delay: d}
	}
}
