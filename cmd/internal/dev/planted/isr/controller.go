package main

import (
	"context"
	"fmt"
	"log"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
)

type controller struct {
	sync.Mutex
	changed *sync.Cond
	disk    journal[metadata]
	meta    metadata
	names   []string
	heard   map[string]time.Time
}

func startController(mux *http.ServeMux, dir string) {
	c := &controller{heard: map[string]time.Time{}}
	c.changed = sync.NewCond(c)
	for name := range peers {
		c.names = append(c.names, name)
	}
	slices.Sort(c.names)
	c.meta = metadata{ISR: c.names, Brokers: map[string]identity{}}
	c.disk = openJournal(dir, "metadata.log", func(m metadata) { c.meta = m })
	log.Printf("started with version %d", c.meta.Version)
	for name := range c.meta.Brokers {
		c.heard[name] = time.Now() // sessions of before the restart may still run
	}
	delivered := 0
	if c.meta.Version > 0 && bug("no-repush") {
		delivered = c.meta.Version
	}
	for _, name := range c.names {
		go c.push(name, delivered)
	}
	go func() {
		for range time.Tick(retryAfter) {
			c.Lock()
			if len(c.meta.Brokers) == len(c.names) {
				c.decide(c.meta, "", false)
			}
			c.Unlock()
		}
	}()
	serve(mux, "/heartbeat", c.heartbeat)
	serve(mux, "/alter-isr", c.alter)
	mux.HandleFunc("GET /leader", func(w http.ResponseWriter, _ *http.Request) {
		c.Lock()
		leader := c.meta.Leader
		c.Unlock()
		fmt.Fprintln(w, leader)
	})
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
		} else if rest := keep(c.names, c.alive); len(rest) > 0 && bug("unclean") {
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
	log.Printf("version %d: epoch %d, leader %q, ISR %v", m.Version, m.Epoch, m.Leader, m.ISR)
	c.changed.Broadcast()
}

// heartbeat renews a session, and answers with the present epoch.
func (c *controller) heartbeat(h heartbeat) (int, bool) {
	c.Lock()
	defer c.Unlock()
	known, registered := c.meta.Brokers[h.From]
	if h.ID.Boot < known.Boot || peers[h.From] == "" {
		return 0, false
	}
	c.heard[h.From] = time.Now()
	if h.ID != known {
		log.Printf("%s has registered", h.From)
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
	if m := c.meta; (a.Version == m.Version && a.From == m.Leader) || bug("old-proposal") {
		m.ISR = keep(a.ISR, func(name string) bool {
			return slices.Contains(c.meta.ISR, name) || (c.alive(name) && a.Boots[name] == m.Brokers[name].Boot)
		})
		c.store(m)
	}
	return c.meta, true
}

// push sends the newest metadata to a broker until it has been delivered.
func (c *controller) push(name string, delivered int) {
	for {
		c.Lock()
		for c.meta.Version == delivered {
			c.changed.Wait()
		}
		m := c.meta
		c.Unlock()
		if call(context.Background(), name, "/push", m, &struct{}{}) == nil {
			delivered = m.Version
		} else {
			time.Sleep(retryAfter)
		}
	}
}
