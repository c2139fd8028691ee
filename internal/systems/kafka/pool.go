package kafka

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// setupTimeout limits the setup of a connection, including TLS and the login. The setup
	// continues after the request that needed it has timed out, since a slow broker would otherwise
	// never complete one.
	setupTimeout = 30 * time.Second
	// idleTimeout is how long an idle connection is reused. A firewall may silently drop older
	// ones.
	idleTimeout = time.Minute
)

// pool is a pool of connections to brokers. A client takes a connection for one request, and puts
// it back after the response. Clients that share a pool need far fewer TLS handshakes and logins,
// which can otherwise use up all the CPU time of a small broker.
type pool struct {
	ctx   context.Context
	close context.CancelFunc // ends all connections

	mu      sync.Mutex
	brokers map[string]*brokerPool // by address
}

// brokerPool is the part of a pool that belongs to one broker.
type brokerPool struct {
	idle    []*connection           // the most recently used is last
	waiting []chan connectionResult // callers of take, oldest first
	// settingUp counts the connections that are being opened.
	settingUp int
}

// connectionResult is what a waiter receives: a connection, or the error of opening one.
type connectionResult struct {
	*connection
	err error
}

func newPool() *pool { return newPoolWithin(context.Background()) }

// newPoolWithin returns a pool that opens its connections with the values of ctx.
func newPoolWithin(ctx context.Context) *pool {
	ctx, cancel := context.WithCancel(ctx)
	return &pool{ctx: ctx, close: cancel, brokers: map[string]*brokerPool{}}
}

// take returns a connection to an address: an idle one if there is any, or else the first that is
// put back or newly opened.
func (p *pool) take(ctx context.Context, access *Access, address string) (*connection, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	waiter := p.enqueueWaiter(access, address)
	select {
	case result := <-waiter:
		return result.connection, result.err
	case <-p.ctx.Done():
		return nil, net.ErrClosed
	case <-ctx.Done():
		p.cancelWaiter(address, waiter)
		return nil, context.Cause(ctx)
	}
}

// enqueueWaiter returns the channel on which the caller will receive a connection. It delivers an
// idle connection at once, and closes expired ones on the way.
func (p *pool) enqueueWaiter(access *Access, address string) chan connectionResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.brokers[address] == nil {
		p.brokers[address] = new(brokerPool)
	}
	s := p.brokers[address]
	waiter := make(chan connectionResult, 1)
	s.waiting = append(s.waiting, waiter)
	for len(s.idle) > 0 {
		c := s.idle[len(s.idle)-1]
		s.idle = s.idle[:len(s.idle)-1]
		if !c.isClosed() && time.Since(c.idleSince) < idleTimeout {
			s.deliver(connectionResult{connection: c})
			return waiter
		}
		_ = c.Close() // no request is in flight on it
	}
	p.dialForWaiters(access, address)
	return waiter
}

// cancelWaiter removes a waiter that has given up. If a connection was delivered to it in the
// meantime, that connection is passed on.
func (p *pool) cancelWaiter(address string, waiter chan connectionResult) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.brokers[address]
	s.waiting = slices.DeleteFunc(s.waiting, func(other chan connectionResult) bool { return other == waiter })
	select {
	case result := <-waiter:
		if result.err == nil {
			s.deliver(result)
		}
	default:
	}
}

// deliver passes a result to the oldest waiter. If nobody waits, a connection becomes idle, and an
// error is dropped. The caller must hold the pool's mutex.
func (s *brokerPool) deliver(result connectionResult) {
	switch {
	case len(s.waiting) > 0:
		s.waiting[0] <- result
		s.waiting = s.waiting[1:]
	case result.err == nil:
		result.idleSince = time.Now()
		s.idle = append(s.idle, result.connection)
	}
}

// dialForWaiters starts to open one connection for each waiter, up to the limit on concurrent
// handshakes. The caller must hold p.mu.
func (p *pool) dialForWaiters(access *Access, address string) {
	s := p.brokers[address]
	for p.ctx.Err() == nil && s.settingUp < min(len(s.waiting), access.maxConcurrentHandshakes()) {
		s.settingUp++
		go p.dialAndDeliver(access, address)
	}
}

// dialAndDeliver opens one connection and delivers the result. It runs in its own goroutine.
func (p *pool) dialAndDeliver(access *Access, address string) {
	ctx, cancel := context.WithTimeout(p.ctx, setupTimeout)
	defer cancel()
	began := time.Now()
	conn, err := access.dial(ctx, address)
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.brokers[address]
	s.settingUp--
	switch {
	case err == nil:
		c := &connection{Conn: conn, address: address, responses: make(chan []byte, 1), setupDuration: time.Since(began)}
		go func() {
			// Close the connection when it ends, or when the pool is closed.
			defer c.Close()
			defer context.AfterFunc(p.ctx, func() { _ = c.Close() })()
			c.receiveResponses()
		}()
		s.deliver(connectionResult{connection: c})
	case ctx.Err() == nil:
		// A setup that timed out is not reported, since each waiter has a timeout of its own.
		s.deliver(connectionResult{err: err})
	}
	p.dialForWaiters(access, address)
}

// put returns a connection to the pool after its response has arrived.
func (p *pool) put(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.brokers[c.address].deliver(connectionResult{connection: c})
}

// putWhenAnswered takes a connection whose request has timed out. In the background, it discards
// the late response and then returns the connection to the pool. If no response arrives within
// limit, it closes the connection. The returned channel is closed in either case.
func (p *pool) putWhenAnswered(c *connection, limit time.Duration) <-chan struct{} {
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		select {
		case _, open := <-c.responses:
			if open {
				p.put(c)
			}
		case <-time.After(limit):
			_ = c.Close()
		}
	}()
	return finished
}
