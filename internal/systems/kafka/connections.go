package kafka

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file sends raw request frames to brokers, over connections that it borrows from a pool
// (pool.go). Faults make many requests time out, so it takes care that a late response is never
// mistaken for the response to a later request.

const (
	// lateResponseTimeout is how long a connection is kept open for the response to a request that
	// has timed out.
	lateResponseTimeout = 10 * time.Second
	// maxResponseSize is in bytes. It is enough for the metadata of about a million partitions, which has no pages.
	maxResponseSize = 128 << 20
)

// connection is a connection to a broker with at most one request in flight.
type connection struct {
	net.Conn
	address   string
	responses chan []byte // closed when the connection has ended
	// oversize is the size of a response above maxResponseSize that has ended the connection. Read it only after responses is closed.
	oversize int64
	// setupDuration is how long it took to connect, including TLS and the login.
	setupDuration time.Duration
	idleSince     time.Time
	// awaitsResponse means that the last exchange has stopped waiting, so its response may still arrive.
	awaitsResponse bool
}

// receiveResponses passes each response to c.responses until the connection ends. The pool runs it
// in a goroutine, and closes the connection when it returns.
func (c *connection) receiveResponses() {
	defer close(c.responses)
	r := bufio.NewReader(c)
	for {
		c.oversize = peekOversize(r)
		response, err := protocol.ReadFrame(r, maxResponseSize)
		if err != nil {
			return
		}
		select {
		case c.responses <- response:
		default:
			return // the broker sent two responses to one request
		}
	}
}

// peekOversize returns the size of the next response if that is above the limit, and otherwise 0. It also checks the
// correlation id, because the first bytes of TLS or HTTP look like a large size too.
func peekOversize(r *bufio.Reader) int64 {
	const sizeLength, headerLength = 4, 8
	header, err := r.Peek(sizeLength)
	if err != nil || binary.BigEndian.Uint32(header) <= maxResponseSize {
		return 0
	}
	header, _ = r.Peek(min(headerLength, r.Buffered())) // without waiting for more
	if len(header) < headerLength || binary.BigEndian.Uint32(header[sizeLength:]) != 1 {
		return 0
	}
	return int64(binary.BigEndian.Uint32(header))
}

// isClosed reports whether an idle connection can no longer be used. That is so if the channel is
// closed, or has a response although no request is in flight.
func (c *connection) isClosed() bool {
	select {
	case <-c.responses:
		return true
	default:
		return false
	}
}

// send writes a request frame. The connection cannot be used after an error.
func (c *connection) send(frame []byte, deadline time.Time) error {
	err := c.SetWriteDeadline(deadline)
	if err == nil {
		_, err = c.Write(frame)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return protocol.ErrTimeout
	case err != nil:
		return protocol.ErrReset
	}
	return nil
}

// exchange sends a request frame by a deadline, and waits for the response until ctx is over.
func (c *connection) exchange(ctx context.Context, frame []byte, sendDeadline time.Time) ([]byte, error) {
	c.awaitsResponse = false
	if err := c.send(frame, sendDeadline); err != nil {
		return nil, err
	}
	select {
	case response, open := <-c.responses:
		switch {
		case open:
			return response, nil
		case c.oversize > 0:
			return nil, fmt.Errorf("its response has %d MiB, and stalemate reads at most %d MiB, or about a million partitions", c.oversize>>20, maxResponseSize>>20)
		}
		return nil, protocol.ErrReset
	case <-ctx.Done():
		c.awaitsResponse = true
		return nil, context.Cause(ctx)
	}
}

// connections is one client's access to all brokers. The client sends one request at a time.
type connections struct {
	addresses map[protocol.ID]string
	access    *Access // the TLS and login settings; nil if there are none
	pool      *pool
	// timedOutRequests has a channel for each broker at which a request has timed out on a
	// connection that was kept. The channel is closed once the late response has arrived, or the
	// connection has been given up.
	timedOutRequests map[protocol.ID]<-chan struct{}
	// lastUsed is the connection that delivered the latest response.
	lastUsed *connection
}

// newConnections returns the connections for a new client. They come from the cluster's shared pool
// if access has one, and otherwise from a private pool.
func newConnections(addresses map[protocol.ID]string, access *Access) connections {
	cs := connections{addresses: addresses, access: access, timedOutRequests: map[protocol.ID]<-chan struct{}{}}
	if cs.sharesPool() {
		cs.pool = access.shared
	} else {
		cs.pool = newPool()
	}
	return cs
}

func (cs *connections) sharesPool() bool { return cs.access != nil && cs.access.shared != nil }

// exchange sends a request frame to a broker, and returns the response. The request includes its
// length prefix, and the response does not.
func (cs *connections) exchange(ctx context.Context, to protocol.ID, frame []byte, timeout time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, protocol.ErrTimeout)
	defer cancel()
	// Wait for the previous request, so that a client never occupies more than one connection to a
	// broker. If ctx ends first, take fails at once, without using or opening a connection.
	if finished := cs.timedOutRequests[to]; finished != nil {
		select {
		case <-finished:
		case <-ctx.Done():
		}
	}
	c, err := cs.pool.take(ctx, cs.access, cs.addresses[to])
	if err != nil {
		return nil, err
	}
	deadline, _ := ctx.Deadline()
	response, err := c.exchange(ctx, frame, deadline)
	if err == nil {
		cs.lastUsed = c
		cs.pool.put(c)
		return response, nil
	}
	// Keep the connection of a request that has timed out only if a new one would need a TLS
	// handshake or a login.
	if c.awaitsResponse && cs.access.secured() {
		cs.timedOutRequests[to] = cs.pool.putWhenAnswered(c, cs.access.scaleTimeout(lateResponseTimeout))
	} else {
		_ = c.Close() // the failure is already reported
	}
	return nil, err
}

// Close ends the connections, unless they are shared.
func (cs *connections) Close() error {
	if !cs.sharesPool() {
		cs.pool.close()
	}
	return nil
}
