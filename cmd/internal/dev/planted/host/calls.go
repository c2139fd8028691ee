package host

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// Nodes call each other on the port that also serves HTTP. A connection has one call at a time: a line
// with "@", the name of a method and the request as JSON, and then a line with the reply.
const callMark = '@'

// ErrRejected is the error of a call whose handler has no reply.
var ErrRejected = errors.New("the peer rejected the call")

// Methods answer calls, by their names. A nil reply rejects the call.
type Methods map[string]func(request []byte) (reply []byte)

// Handle adds a method.
func Handle[Q, A any](m Methods, name string, handle func(Q) (A, bool)) {
	m[name] = func(text []byte) []byte {
		var request Q
		if json.Unmarshal(text, &request) != nil {
			return nil
		}
		reply, ok := handle(request)
		if !ok {
			return nil
		}
		text, err := json.Marshal(reply)
		Must(err)
		return text
	}
}

type conn struct {
	net.Conn
	lines *bufio.Reader
}

func newConn(c net.Conn) conn { return conn{c, bufio.NewReaderSize(c, 1024)} }

func (c conn) Read(b []byte) (int, error) { return c.lines.Read(b) }

// Serve answers calls until the listener is closed. Other connections go to clients, unless that is nil.
func Serve(l net.Listener, methods Methods, clients http.Handler) error {
	others := handedOver{l, make(chan net.Conn)}
	if clients != nil {
		go func() { Must(http.Serve(others, clients)) }()
	}
	for {
		accepted, err := l.Accept()
		if err != nil {
			return err
		}
		go func() {
			c := newConn(accepted)
			if first, err := c.lines.Peek(1); err == nil && first[0] != callMark && clients != nil {
				others.conns <- c
				return
			}
			c.answer(methods)
		}()
	}
}

// handedOver is a listener whose connections another one has accepted.
type handedOver struct {
	net.Listener
	conns chan net.Conn
}

func (l handedOver) Accept() (net.Conn, error) { return <-l.conns, nil }

func (c conn) answer(methods Methods) {
	defer c.Close()
	for {
		line, err := c.lines.ReadBytes('\n')
		space := slices.Index(line, ' ')
		if err != nil || space < 1 {
			return
		}
		var reply []byte
		if method := methods[string(line[1:space])]; method != nil {
			reply = method(line[space+1:])
		}
		if _, err := c.Write(append(reply, '\n')); err != nil {
			return
		}
	}
}

// Call calls a method of a peer once, and waits for at most timeout.
func Call[A, Q any](h *Host, peer, method string, request Q, timeout time.Duration) (reply A, err error) {
	text, err := json.Marshal(request)
	Must(err)
	deadline := time.Now().Add(timeout)
	c, err := h.connect(peer, deadline)
	if err != nil {
		return reply, err
	}
	text, err = c.exchange(slices.Concat([]byte(string(callMark)+method+" "), text, []byte{'\n'}), deadline)
	if err != nil {
		h.idle.drop(peer) // they are probably broken too
		return reply, errors.Join(err, c.Close())
	}
	h.idle.put(peer, c)
	if len(text) == 1 {
		return reply, ErrRejected
	}
	err = json.Unmarshal(text, &reply)
	return reply, err
}

func (c conn) exchange(request []byte, deadline time.Time) ([]byte, error) {
	if err := c.SetDeadline(deadline); err != nil {
		return nil, err
	}
	if _, err := c.Write(request); err != nil {
		return nil, err
	}
	return c.lines.ReadBytes('\n')
}

func (h *Host) connect(peer string, deadline time.Time) (conn, error) {
	if c, ok := h.idle.take(peer); ok {
		return c, nil
	}
	ctx, cancel := context.WithDeadline(h.Context, deadline)
	defer cancel()
	c, err := h.Dial(ctx, "tcp", peer)
	if err != nil {
		return conn{}, err
	}
	return newConn(c), nil
}

// idleConns are the connections without a call, by peer.
type idleConns struct {
	mu    sync.Mutex
	conns map[string][]conn
}

func (p *idleConns) take(peer string) (c conn, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.conns[peer]) - 1
	if last < 0 {
		return c, false
	}
	c = p.conns[peer][last]
	p.conns[peer] = p.conns[peer][:last]
	return c, true
}

func (p *idleConns) put(peer string, c conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conns == nil {
		p.conns = map[string][]conn{}
	}
	p.conns[peer] = append(p.conns[peer], c)
}

func (p *idleConns) drop(peer string) {
	for c, ok := p.take(peer); ok; c, ok = p.take(peer) {
		_ = c.Close() // nothing was under way
	}
}
