package zookeeper

import (
	"context"
	"errors"
	"sync"

	"github.com/go-zookeeper/zk"
)

// errNotCached reports why a cache does not answer.
var errNotCached = errors.New("the cache does not serve: not read yet in this session")

// cache is what an application keeps to avoid asking ZooKeeper each time: a copy of
// each register, read with a watch, and read again whenever the watch fires. It
// represents the caches in brokers and controllers whose lag this tool is about.
//
// Like the caches in wide use it answers from what it has, connected or not: a
// disconnect sends nothing on a watch's channel (go-zookeeper issue 83), and most
// applications do not stop working because of one. Once connected again it reads
// every register again. It drops what it held when the session expires, since the
// server promises never to go back only within one session.
type cache struct {
	session *Session
	wait    sync.WaitGroup
	quit    chan struct{}
	once    sync.Once

	mu sync.Mutex
	// changed is closed and replaced at every new connection.
	changed chan struct{}
	entries map[string]reading
	// expiries counts the sessions that are over: answers to requests from an earlier
	// session are dropped.
	expiries int
}

// openCache starts a cache of the registers keys, where znode returns a register's path, once
// there is a session.
func openCache(ctx context.Context, open func(events func(zk.Event)) (*Session, error), keys []string, znode func(string) string) (*cache, error) {
	c := &cache{
		quit:    make(chan struct{}),
		changed: make(chan struct{}),
		entries: make(map[string]reading, len(keys)),
	}
	var err error
	if c.session, err = open(c.observe); err != nil {
		return nil, err
	}
	if err := c.session.ready(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	for _, key := range keys {
		c.wait.Go(func() {
			c.follow(key, func() (reading, <-chan zk.Event, error) {
				data, stat, events, err := c.session.GetW(znode(key))
				if err != nil {
					return reading{}, nil, err
				}
				seen, err := decode(data, stat)
				return seen, events, err
			})
		})
	}
	return c, nil
}

// observe follows the session's state. It is called from the library's own
// goroutines.
func (c *cache) observe(e zk.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch e.State {
	case zk.StateHasSession:
		if e.Type == zk.EventSession {
			close(c.changed)
			c.changed = make(chan struct{})
		}
	case zk.StateExpired:
		c.expiries++
		clear(c.entries)
	}
}

// follow keeps one register up to date until the cache is closed.
func (c *cache) follow(key string, read func() (reading, <-chan zk.Event, error)) {
	for {
		c.mu.Lock()
		expiries, changed := c.expiries, c.changed
		c.mu.Unlock()
		seen, events, err := read()
		if err == nil {
			c.mu.Lock()
			if c.expiries == expiries {
				c.entries[key] = seen
			}
			c.mu.Unlock()
		}
		// Without a watch, another try is only worthwhile after a new connection.
		select {
		case <-events:
		case <-changed:
		case <-c.quit:
			return
		}
	}
}

// read returns what the cache holds.
func (c *cache) read(key string) (reading, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen, ok := c.entries[key]
	if !ok {
		return reading{}, errNotCached
	}
	return seen, nil
}

// Close ends the cache and its session.
func (c *cache) Close() error {
	c.once.Do(func() { close(c.quit) })
	err := c.session.Close()
	c.wait.Wait()
	return err
}
