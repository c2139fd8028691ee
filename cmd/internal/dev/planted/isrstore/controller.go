package isrstore

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted/host"
)

type controller struct {
	sync.Mutex
	*host.Host
	changed *sync.Cond
	disk    journal[metadata]
	meta    metadata
	names   []string
	heard   map[string]time.Time
}

// StartController starts the controller with the state on its disk. It returns what brokers may call.
func StartController(h *host.Host) host.Methods {
	c := &controller{Host: h, names: slices.Sorted(slices.Values(h.Peers)), heard: map[string]time.Time{}}
	c.changed = sync.NewCond(c)
	c.meta = metadata{ISR: c.names, Brokers: map[string]identity{}}
	c.disk = openJournal(h.Files, "metadata.log", func(m metadata) { c.meta = m })
	c.Log.Printf("started with version %d", c.meta.Version)
	for name := range c.meta.Brokers {
		c.heard[name] = time.Now() // sessions of before the restart may still run
	}
	delivered := 0
	if c.meta.Version > 0 && c.Bites("no-repush") {
		delivered = c.meta.Version
	}
	for _, name := range c.names {
		go c.push(name, delivered)
	}
	go func() {
		for ; c.Runs(); time.Sleep(retryAfter) {
			c.Lock()
			if len(c.meta.Brokers) == len(c.names) {
				c.decide(c.meta, "", false)
			}
			c.Unlock()
		}
	}()
	context.AfterFunc(h.Context, func() {
		c.Lock()
		defer c.Unlock()
		c.changed.Broadcast()
	})
	methods := host.Methods{}
	host.Handle(methods, "heartbeat", c.heartbeat)
	host.Handle(methods, "alter-isr", c.alter)
	return methods
}

func (c *controller) alive(name string) bool { return time.Since(c.heard[name]) < session }

// decide drops dead brokers from the ISR, elects a leader if one is needed, and stores what has changed.
func (c *controller) decide(m metadata, restarted string, changed bool) {
	live := keep(m.ISR, c.alive)
	if len(live) > 0 && len(live) < len(m.ISR) { // the last members stay: only they are known to have everything
		m.ISR, changed = live, true
	}
	if m.Leader == restarted || !slices.Contains(live, m.Leader) {
		next := ""
		if others := keep(live, func(name string) bool { return name != m.Leader }); len(others) > 0 {
			next = others[0]
		} else if len(live) > 0 {
			next = live[0]
		} else if rest := keep(c.names, c.alive); len(rest) > 0 && c.Bites("unclean") {
			next, m.ISR = rest[0], rest[:1]
		}
		if next != "" || m.Leader != "" {
			m.Leader, m.Epoch, changed = next, m.Epoch+1, true
		}
	}
	if changed {
		c.store(m)
	}
}

func (c *controller) store(m metadata) {
	m.Version++
	c.disk.add(m)
	c.meta = m
	c.Log.Printf("version %d: epoch %d, leader %q, ISR %v", m.Version, m.Epoch, m.Leader, m.ISR)
	c.changed.Broadcast()
}

// heartbeat renews a session, and answers with the present epoch.
func (c *controller) heartbeat(h heartbeat) (int, bool) {
	c.Lock()
	defer c.Unlock()
	known, registered := c.meta.Brokers[h.From]
	if h.ID.Boot < known.Boot || !slices.Contains(c.names, h.From) {
		return 0, false
	}
	c.heard[h.From] = time.Now()
	if h.ID != known {
		c.Log.Printf("%s has registered", h.From)
		m := c.meta
		m.Brokers = maps.Clone(m.Brokers)
		m.Brokers[h.From] = h.ID
		if registered && h.ID.Disk != known.Disk {
			m.ISR = keep(m.ISR, func(name string) bool { return name != h.From })
		}
		if len(m.Brokers) == len(c.names) {
			c.decide(m, h.From, true)
		} else {
			c.store(m)
		}
	}
	return c.meta.Epoch, true
}

// alter always answers with a later version than the request's, so no late copy of the request can succeed.
func (c *controller) alter(a alterISR) (metadata, bool) {
	c.Lock()
	defer c.Unlock()
	if m := c.meta; (a.Version == m.Version && a.From == m.Leader) || c.Bites("old-proposal") {
		m.ISR = keep(a.ISR, func(name string) bool {
			return slices.Contains(c.meta.ISR, name) || (c.alive(name) && a.Boots[name] == m.Brokers[name].Boot)
		})
		c.store(m)
	}
	return c.meta, true
}

// push sends the newest metadata to a broker until it has been delivered.
func (c *controller) push(name string, delivered int) {
	for c.Runs() {
		c.Lock()
		for c.meta.Version == delivered && c.Runs() {
			c.changed.Wait()
		}
		m := c.meta
		c.Unlock()
		if _, err := host.Call[struct{}](c.Host, name, "push", m, rpcTimeout); err == nil {
			delivered = m.Version
		} else {
			time.Sleep(retryAfter)
		}
	}
}
