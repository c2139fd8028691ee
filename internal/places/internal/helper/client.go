package helper

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

// Flag, as the only argument, makes any program for Linux that imports this package the helper.
const Flag = "--stalemate-helper"

// RemoteFlag is like Flag for a helper whose connection may be lost without being closed. That helper
// ends, and so do its faults, at most Lease after the last answer of its client.
const RemoteFlag = "--stalemate-remote-helper"

// Client talks to a helper. Its methods may be called at the same time.
type Client struct{ session *yamux.Session }

// NewClient returns a client that uses the input and output of a helper.
func NewClient(conn io.ReadWriteCloser) (*Client, error) {
	session, err := yamux.Client(conn, sessionConfig())
	return &Client{session}, err
}

// NewRemoteClient is like NewClient for a helper with RemoteFlag. It gives that up after a Lease of silence.
func NewRemoteClient(conn io.ReadWriteCloser) (*Client, error) {
	session, err := yamux.Client(conn, leasedConfig(Lease))
	return &Client{session}, err
}

// Close ends the helper.
func (c *Client) Close() error { return c.session.Close() }

// Ended reports whether the helper has ended.
func (c *Client) Ended() bool { return c.session.IsClosed() }

// errEnded is the error of a request that the helper did not answer.
var errEnded = errors.New("the helper has ended")

// openStream sends a request, and returns its answer and its stream.
func (c *Client) openStream(ctx context.Context, r request) (response, Conn, error) {
	stream, err := c.session.OpenStream()
	if err != nil {
		return response{}, nil, errEnded
	}
	in := bufio.NewReader(stream)
	stop := context.AfterFunc(ctx, func() { _ = stream.SetDeadline(time.Now()) })
	var a response
	if err = json.NewEncoder(stream).Encode(r); err == nil {
		a, err = readLine[response](in)
	}
	switch inTime := stop(); {
	case !inTime:
		err = context.Cause(ctx)
	case err != nil:
		err = errEnded
	case a.Error != "":
		err = errors.New(a.Error)
	default:
		return a, streamConn{in, stream}, nil
	}
	stream.Close()
	return response{}, nil, err
}

func (c *Client) sendRequest(ctx context.Context, r request) (response, error) {
	a, conn, err := c.openStream(ctx, r)
	if err == nil {
		conn.Close()
	}
	return a, err
}

// Look returns what the container does now. With ownPorts, only the ports of its own processes count,
// which matters if it shares its network.
func (c *Client) Look(ctx context.Context, ownPorts bool) (View, error) {
	a, err := c.sendRequest(ctx, request{Do: doLook, OwnPorts: ownPorts})
	return a.View, err
}

// Dial opens a TCP connection from inside the container.
func (c *Client) Dial(ctx context.Context, address string) (Conn, error) {
	_, conn, err := c.openStream(ctx, request{Do: doDial, Name: address})
	return conn, err
}

// ReadFile returns a small file as the container's first process sees it.
func (c *Client) ReadFile(ctx context.Context, path string) ([]byte, error) {
	a, err := c.sendRequest(ctx, request{Do: doRead, Name: path})
	return a.File, err
}

// ReadClock returns what the clocks of the helper's kernel show.
func (c *Client) ReadClock(ctx context.Context) (clock.Moment, error) {
	a, err := c.sendRequest(ctx, request{Do: doClock})
	if err == nil && a.Clock.Wall.IsZero() {
		err = errors.New("the helper is of an older version of stalemate")
	}
	return a.Clock, err
}

// SetPaused stops or continues all other processes of a container in which the helper is the first.
func (c *Client) SetPaused(ctx context.Context, paused bool) error {
	r := request{Do: doResume}
	if paused {
		r.Do = doPause
	}
	_, err := c.sendRequest(ctx, r)
	return err
}

// Claim returns an error if another helper in this network has called it, and still runs.
func (c *Client) Claim(ctx context.Context) error {
	_, err := c.sendRequest(ctx, request{Do: doClaim})
	return err
}

// Attach chooses the container that ReadFile, Freeze and Kill act on, by the id that its runtime has given it.
func (c *Client) Attach(ctx context.Context, container string) error {
	_, err := c.sendRequest(ctx, request{Do: doAttach, Name: container})
	return err
}

// Freeze returns once all threads of that container stand still. They do until Thaw, or until the helper ends.
func (c *Client) Freeze(ctx context.Context) error {
	_, err := c.sendRequest(ctx, request{Do: doFreeze})
	return err
}

// Thaw ends a Freeze, if there is one.
func (c *Client) Thaw(ctx context.Context) error {
	_, err := c.sendRequest(ctx, request{Do: doThaw})
	return err
}

// Kill kills all processes of that container. That usually ends the helper before it can answer, so the
// caller has to look for the effect.
func (c *Client) Kill(ctx context.Context) error {
	if _, err := c.sendRequest(ctx, request{Do: doKill}); !errors.Is(err, errEnded) {
		return err
	}
	return nil
}

// Shape sets the state of the links to all peers at once. Every call names the same peers, and the
// first precedes all calls of Reset and Hold.
func (c *Client) Shape(ctx context.Context, peers map[string]Peer) error {
	_, err := c.sendRequest(ctx, request{Do: doShape, Peers: peers})
	return err
}

// Reset resets the TCP connections with a peer at both ends, and returns their number.
func (c *Client) Reset(ctx context.Context, peer string) (int, error) {
	a, err := c.sendRequest(ctx, request{Do: doReset, Name: peer})
	return a.Reset, err
}

// Hold is like links.Mesh.Hold, or like HoldMessage or CatchMessages if m is not nil.
func (c *Client) Hold(ctx context.Context, peer string, m *Message) error {
	_, err := c.sendRequest(ctx, request{Do: doHold, Name: peer, Message: m})
	return err
}

// Release ends a Hold.
func (c *Client) Release(ctx context.Context, peer string) error {
	_, err := c.sendRequest(ctx, request{Do: doRelease, Name: peer})
	return err
}

// Count returns the counts of the link to each peer.
func (c *Client) Count(ctx context.Context) (map[string]Counts, error) {
	a, err := c.sendRequest(ctx, request{Do: doCount})
	return a.Counts, err
}
