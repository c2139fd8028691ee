package kafka

import (
	"bufio"
	"context"
	"errors"
	"net"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/systems/protocol"
)

const (
	// lateResponseTimeout is how long a connection is kept for an answer that nobody waits for any more.
	lateResponseTimeout = 10 * time.Second
	// maxResponseSize is the maximum size of an answer, in bytes.
	maxResponseSize = 16 << 20
)

// connection carries one request at a time to a broker. No request is sent while an earlier one is
// unanswered, so a late answer cannot be taken for that of another.
type connection struct {
	net.Conn
	address       string
	responses     chan []byte // closed when the connection has ended
	setupDuration time.Duration
	idleSince     time.Time
}

// receiveResponses reads answers until the connection ends.
func (c *connection) receiveResponses() {
	defer close(c.responses)
	r := bufio.NewReader(c)
	for {
		response, err := protocol.ReadFrame(r, maxResponseSize)
		if err != nil {
			return
		}
		select {
		case c.responses <- response:
		default:
			return // two answers to one request
		}
	}
}

// isClosed reports whether an idle connection has ended. Nothing else comes unasked.
func (c *connection) isClosed() bool {
	select {
	case <-c.responses:
		return true
	default:
		return false
	}
}

// send sends a frame. The connection is of no use after an error.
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

// connections are how one client reaches brokers. It sends one request at a time.
type connections struct {
	addresses map[protocol.ID]string
	access    *Access // nil for brokers that require nothing
	pool      *pool
	// timedOutRequests has a channel for each broker that has let a request time out. It is closed once that
	// request is over.
	timedOutRequests map[protocol.ID]<-chan struct{}
	lastUsed         *connection // that has answered
}

// newConnections returns those of a client. They are its own, unless the clients of the cluster share a pool.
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

// exchange sends a frame that begins with its length, and returns that of the answer without it.
func (cs *connections) exchange(ctx context.Context, to protocol.ID, frame []byte, timeout time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, protocol.ErrTimeout)
	defer cancel()
	if finished := cs.timedOutRequests[to]; finished != nil { // so that a client occupies only one connection to a broker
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
	if err := c.send(frame, deadline); err != nil {
		_ = c.Close() // the failure is already reported
		return nil, err
	}
	select {
	case response, open := <-c.responses:
		if !open {
			return nil, protocol.ErrReset
		}
		cs.lastUsed = c
		cs.pool.put(c)
		return response, nil
	case <-ctx.Done():
	}
	if cs.access.secured() {
		cs.timedOutRequests[to] = cs.pool.putWhenAnswered(c, cs.access.scaleTimeout(lateResponseTimeout))
	} else {
		_ = c.Close() // a new one costs less than the wait
	}
	return nil, context.Cause(ctx)
}

// Close ends the connections, unless they are shared.
func (cs *connections) Close() error {
	if !cs.sharesPool() {
		cs.pool.close()
	}
	return nil
}
