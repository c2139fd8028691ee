package zookeeper

import (
	"sync"
	"sync/atomic"
	"time"
)

// reconnectPause is how long a session waits between two attempts to reach its
// server. The server is often known to be down, so there has to be a pause. But it
// has to be short, since the moment in which a server serves again is one that the
// checks are made for.
const reconnectPause = 25 * time.Millisecond

// hosts is a zk.HostProvider whose list of servers never changes and often has only
// one server. The library's own provider, given one address, fails every queued
// request and sleeps a second before each attempt to reconnect; this one reports that
// the list never starts over, so that queued requests wait for the connection
// instead.
//
// Next is the only place where the library's connection loop can be told to end while
// no server can be reached: after release, Next reports that the list starts over,
// and the loop then checks whether it should quit.
type hosts struct {
	addresses []string
	pause     time.Duration
	turns     *reconnectLimiter // which the sessions of one server may share

	// failsQueued makes queued requests fail after all. A watch needs that, since it would take a request that waits for
	// the connection for one that hangs in the server.
	failsQueued atomic.Bool

	mu       sync.Mutex
	tried    int
	released chan struct{}
	once     sync.Once
}

func newHosts(addresses ...string) *hosts {
	return &hosts{addresses: addresses, pause: reconnectPause, turns: new(reconnectLimiter), released: make(chan struct{})}
}

// Init does nothing: the addresses are known, and the library has shuffled its
// copy of them.
func (h *hosts) Init([]string) error { return nil }

// Len returns the number of servers.
func (h *hosts) Len() int { return len(h.addresses) }

// Next returns the servers in turn, the first immediately and each other after a
// pause.
func (h *hosts) Next() (server string, retryStart bool) {
	h.mu.Lock()
	attempt := h.tried
	h.tried++
	h.mu.Unlock()
	server = h.addresses[attempt%len(h.addresses)]
	if attempt > 0 {
		wait, served := h.turns.reserveAttempt(h.pause)
		select {
		case <-time.After(wait):
		case <-served:
		case <-h.released:
		}
	}
	select {
	case <-h.released:
		return server, true
	default:
		return server, attempt > 0 && h.failsQueued.Load()
	}
}

// Connected is called after each successful handshake; the pause stays, since
// a server that has lost its quorum accepts a client only to drop it.
func (h *hosts) Connected() { h.turns.wakeAll() }

// release ends the waiting in Next, now and in the future.
func (h *hosts) release() { h.once.Do(func() { close(h.released) }) }
