package kafka

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/places/links"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// holds are the pushes to hold back, by the broker that they are for.
type holds struct {
	mu   sync.Mutex
	next map[protocol.ID]time.Duration // until the push is sent
}

// Pushed lists the brokers that a controller pushes metadata to: all in ZooKeeper
// mode; none in KRaft mode, or if there is no proxy that could hold anything back.
func (c *Cluster) Pushed() []string {
	if c.options.Mode != ZooKeeper || !c.Proxied() {
		return nil
	}
	return c.Nodes()
}

// HoldPush delays the next UpdateMetadata to a broker by d. The controller considers
// it lost after Options.PushTimeout, reconnects and continues.
func (c *Cluster) HoldPush(to string, d time.Duration) error {
	if !slices.Contains(c.Pushed(), to) {
		return fmt.Errorf("updates to %q cannot be delayed: expected one of %q", to, c.Pushed())
	}
	c.holds.mu.Lock()
	defer c.holds.mu.Unlock()
	if c.holds.next == nil {
		c.holds.next = map[protocol.ID]time.Duration{}
	}
	c.holds.next[protocol.ID(to)] = d
	return nil
}

// PushHeld implements systems.PushCounting.
func (c *Cluster) PushHeld(to string) bool {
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
