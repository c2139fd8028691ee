package kafka

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// setupTimeout limits the handshake of TLS and the login. They go on when the request that needed them
	// has timed out, since a slow broker would otherwise finish none.
	setupTimeout = 30 * time.Second
	// idleTimeout is how long a connection is used after its last answer. A firewall may forget it silently.
	idleTimeout = time.Minute
)

// pool lends connections for one request each. Clients that share one need far fewer handshakes and
// logins, which can take all the time of a small broker.
type pool struct {
	ctx   context.Context
	close context.CancelFunc // ends all connections

	mu      sync.Mutex
	brokers map[string]*brokerPool // by address
}

// brokerPool is the connections to one broker that nobody uses, and the requests that wait for one.
type brokerPool struct {
	idle      []*connection           // the one that was used last is at the end
	waiting   []chan connectionResult // the oldest comes first
	settingUp int
}

// connectionResult is a connection, or why none could be set up.
type connectionResult struct {
	*connection
	err error
}

func newPool() *pool {
	ctx, cancel := context.WithCancel(context.Background())
	return &pool{ctx: ctx, close: cancel, brokers: map[string]*brokerPool{}}
}

// take returns the first connection to an address that is free: an old one or a new one.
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

// enqueueWaiter returns the channel on which a loan will come.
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
		_ = c.Close() // it carries nothing
	}
	p.dialForWaiters(access, address)
	return waiter
}

// cancelWaiter undoes a request.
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

// deliver passes a loan to the oldest request, or keeps its connection.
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

// dialForWaiters begins to set up connections for the requests that wait. mu must be locked.
func (p *pool) dialForWaiters(access *Access, address string) {
	s := p.brokers[address]
	for p.ctx.Err() == nil && s.settingUp < min(len(s.waiting), access.maxConcurrentHandshakes()) {
		s.settingUp++
		go p.dialAndDeliver(access, address)
	}
}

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
			defer c.Close()
			defer context.AfterFunc(p.ctx, func() { _ = c.Close() })()
			c.receiveResponses()
		}()
		s.deliver(connectionResult{connection: c})
	case ctx.Err() == nil: // requests have timeouts of their own
		s.deliver(connectionResult{err: err})
	}
	p.dialForWaiters(access, address)
}

// put takes back a connection whose request was answered.
func (p *pool) put(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.brokers[c.address].deliver(connectionResult{connection: c})
}

// putWhenAnswered discards the answer that is due on a connection, and then takes it back. If none comes
// within limit, it ends the connection. The result is closed after either.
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
			_ = c.Close() // it is given up
		}
	}()
	return finished
}
