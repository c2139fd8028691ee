package tcp

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

const (
	// maxCalls is how many requests to one peer may wait to be sent or answered.
	// Further requests are refused.
	maxCalls = 1024
	// The pause before a peer is dialled again doubles from firstBackoff on.
	firstBackoff = 20 * time.Millisecond
	maxBackoff   = 500 * time.Millisecond
	dialTimeout  = 5 * time.Second
	// writeTimeout is how long a peer may read nothing before its connection is
	// closed.
	writeTimeout = 10 * time.Second
)

// peer is another node to which requests are sent.
type peer struct {
	n       *Node
	address string

	mu      sync.Mutex
	wake    chan struct{} // has capacity 1; signals that something has changed
	waiting []*call       // not sent yet, oldest first
	sent    map[int32]*call
	lastID  int32
	conn    net.Conn
	heard   time.Duration // when something last came in on conn
	running bool
}

// call is a request that has no answer yet.
type call struct {
	id    int32
	frame []byte
	sent  time.Duration
	timer *time.Timer
	done  func(node.Message, error)
}

func newPeer(n *Node, address string) *peer {
	return &peer{n: n, address: address, wake: make(chan struct{}, 1), sent: map[int32]*call{}}
}

// call sends a request, and posts done to the loop when it ends.
func (p *peer) call(m node.Message, timeout time.Duration, done func(node.Message, error)) {
	c := &call{done: done}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastID++
	c.id = p.lastID
	var err error
	if len(p.waiting)+len(p.sent) >= maxCalls {
		err = node.ErrUnreachable
	} else {
		c.frame, err = p.n.config.Protocol.AppendRequest(nil, c.id, p.n.config.Self, m)
	}
	if err != nil {
		p.n.loop.post(func() { done(nil, err) })
		return
	}
	c.timer = time.AfterFunc(timeout, func() { p.expire(c) })
	p.waiting = append(p.waiting, c)
	if !p.running {
		p.running = true
		p.n.tasks.Go(p.run)
	}
	p.poke()
}

func (p *peer) poke() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// end ends a call with a result. The caller must have removed it from waiting and sent.
func (p *peer) end(c *call, m node.Message, err error) {
	c.timer.Stop()
	p.n.loop.post(func() { c.done(m, err) })
}

// expire ends a call that has timed out. If nothing has arrived on the connection since the
// call was sent, it also closes the connection.
func (p *peer) expire(c *call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sent[c.id] == c {
		delete(p.sent, c.id)
		if p.conn != nil && p.heard < c.sent {
			p.conn.Close()
			p.conn = nil // waiting calls use the next one
		}
		p.end(c, nil, node.ErrTimeout)
		return
	}
	if i := slices.Index(p.waiting, c); i >= 0 {
		p.waiting = slices.Delete(p.waiting, i, i+1)
		p.end(c, nil, node.ErrTimeout)
	}
}

// run connects to the peer whenever there is something to send, until the node stops.
func (p *peer) run() {
	backoff := firstBackoff
	dialer := net.Dialer{Timeout: dialTimeout}
	for p.wait() {
		conn, err := dialer.DialContext(p.n.ctx, "tcp", p.address)
		if err != nil {
			p.refuse(err)
		} else if p.serve(conn) {
			backoff = firstBackoff
			continue
		}
		sleep.For(p.n.ctx, backoff/2+rand.N(backoff/2))
		backoff = min(2*backoff, maxBackoff)
	}
}

// wait waits until there is something to send. It returns false if the node stops first.
func (p *peer) wait() bool {
	for p.n.ctx.Err() == nil {
		p.mu.Lock()
		ok := len(p.waiting) > 0
		p.mu.Unlock()
		if ok {
			return true
		}
		select {
		case <-p.wake:
		case <-p.n.ctx.Done():
		}
	}
	return false
}

// refuse ends the waiting calls after a failed dial. If the dial timed out, the peer may be
// cut off, and the calls continue to wait for their own timeouts.
func (p *peer) refuse(err error) {
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() || errors.Is(err, context.Canceled) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.waiting {
		p.end(c, nil, node.ErrUnreachable)
	}
	p.waiting = nil
}

// serve sends requests and receives answers until the connection breaks. It reports whether
// any answer has arrived.
func (p *peer) serve(conn net.Conn) (heard bool) {
	defer conn.Close()
	release := context.AfterFunc(p.n.ctx, func() { conn.Close() })
	defer release()
	p.mu.Lock()
	p.conn, p.heard = conn, 0
	p.mu.Unlock()
	broken := make(chan struct{})
	go func() {
		defer close(broken)
		p.receive(conn)
	}()
	p.send(conn, broken)
	conn.Close()
	<-broken
	p.mu.Lock()
	defer p.mu.Unlock()
	heard = p.heard > 0
	p.conn = nil
	for id, c := range p.sent {
		delete(p.sent, id)
		p.end(c, nil, node.ErrReset)
	}
	return heard
}

// send writes all waiting calls together, and repeats this until the connection is closed.
func (p *peer) send(conn net.Conn, broken <-chan struct{}) {
	for {
		p.mu.Lock()
		if p.conn != conn {
			p.mu.Unlock()
			return
		}
		batch := make(net.Buffers, 0, len(p.waiting))
		for _, c := range p.waiting {
			batch = append(batch, c.frame)
			c.frame, c.sent = nil, clock.Now()
			p.sent[c.id] = c
		}
		p.waiting = nil
		p.mu.Unlock()
		if len(batch) > 0 {
			if err := conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
				return
			}
			if _, err := batch.WriteTo(conn); err != nil {
				return
			}
		}
		select {
		case <-p.wake:
		case <-broken:
			return
		}
	}
}

// receive ends calls with the answers that arrive.
func (p *peer) receive(conn net.Conn) {
	r := newFrameReader(conn, p.n.config.MaxFrame, frameTimeout)
	for {
		frame, err := r.next()
		if err != nil {
			return
		}
		id, err := p.n.config.Protocol.ResponseID(frame)
		if err != nil {
			return
		}
		p.mu.Lock()
		p.heard = clock.Now()
		c := p.sent[id]
		delete(p.sent, id)
		p.mu.Unlock()
		if c == nil {
			continue // it has timed out
		}
		m, err := p.n.config.Protocol.ParseResponse(frame)
		p.end(c, m, err)
	}
}
