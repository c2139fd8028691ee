package fleet

import (
	"context"
	"io"
	"net"
	"net/netip"
	"sync"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// forwarder is a fixed address on this machine for a port that is not published, or elsewhere after
// each start.
type forwarder struct {
	net.Listener
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// dialFor opens the connection to which a client's connection is forwarded.
type dialFor func(ctx context.Context, client io.ReadWriter) (helper.Conn, error)

// startForwarder passes each connection on to a new one.
func startForwarder(dial dialFor) (*forwarder, error) {
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(loopback, 0)))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	w := &forwarder{Listener: l, cancel: cancel}
	serve := func(client *net.TCPConn) {
		defer client.Close()
		defer context.AfterFunc(ctx, func() { client.Close() })()
		server, err := dial(ctx, client)
		if err != nil {
			return
		}
		defer context.AfterFunc(ctx, func() { server.Close() })()
		helper.Relay(client, server)
	}
	w.running.Go(func() {
		for ctx.Err() == nil {
			if client, err := l.AcceptTCP(); err == nil {
				w.running.Go(func() { serve(client) })
			}
		}
	})
	return w, nil
}

// close ends all connections.
func (w *forwarder) close() {
	w.cancel()
	w.Close()
	w.running.Wait()
}
