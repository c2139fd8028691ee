package migrationtest

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync"
)

// proxy forwards TCP connections to one address, and can be blocked to imitate a network partition.
type proxy struct {
	listener net.Listener
	target   string
	workers  sync.WaitGroup

	mu sync.Mutex
	// open is done while the proxy is blocked. Each connection ends with the context under which it began.
	open       context.Context
	cancelOpen context.CancelFunc
	// trigger is the text of blockAt, or nil.
	trigger []byte
}

func startProxy(address, target string) (*proxy, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	p := &proxy{listener: listener, target: target}
	p.open, p.cancelOpen = context.WithCancel(context.Background())
	p.workers.Go(p.accept)
	return p, nil
}

func (p *proxy) address() string { return p.listener.Addr().String() }

// block closes all connections, and closes new ones at once until unblock is called.
func (p *proxy) block() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cancelOpen()
}

// blockAt blocks the proxy as soon as a client sends a text. The server does not get that request.
func (p *proxy) blockAt(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trigger = []byte(text)
}

// requestFilter writes a client's requests to the server, until one of them has the trigger of blockAt.
type requestFilter struct {
	proxy  *proxy
	server io.Writer
}

func (f requestFilter) Write(request []byte) (int, error) {
	f.proxy.mu.Lock()
	trigger := f.proxy.trigger
	f.proxy.mu.Unlock()
	if trigger != nil && bytes.Contains(request, trigger) {
		f.proxy.block()
		return 0, net.ErrClosed
	}
	return f.server.Write(request)
}

func (p *proxy) unblock() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trigger = nil
	if p.open.Err() != nil {
		p.open, p.cancelOpen = context.WithCancel(context.Background())
	}
}

func (p *proxy) close() {
	p.listener.Close()
	p.block()
	p.workers.Wait()
}

func (p *proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		p.mu.Lock()
		open := p.open
		p.mu.Unlock()
		p.workers.Go(func() { p.forward(open, client) })
	}
}

// forward copies in both directions until either side closes or ctx ends. It reports no errors: the
// client sees a closed connection, as it would without a proxy.
func (p *proxy) forward(ctx context.Context, client net.Conn) {
	defer client.Close()
	var dialer net.Dialer
	server, err := dialer.DialContext(ctx, "tcp", p.target)
	if err != nil {
		return
	}
	defer server.Close()

	ended := make(chan struct{}, 2)
	copyBytes := func(to io.Writer, from net.Conn) {
		_, _ = io.Copy(to, from) // any end of one direction ends the connection
		ended <- struct{}{}
	}
	p.workers.Go(func() { copyBytes(requestFilter{p, server}, client) })
	p.workers.Go(func() { copyBytes(client, server) })
	select {
	case <-ended:
	case <-ctx.Done():
	}
}
