package protocol

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"
)

// Connections are those of one client to the nodes of a cluster: one to each, made when
// it is first needed. Over each goes one request at a time, as a frame: four bytes of
// length, big-endian, and as many bytes as they say. So does its answer.
type Connections struct {
	Addresses map[ID]string // host:port
	open      map[ID]*connection
}

type connection struct {
	net.Conn
	answers chan []byte // closed when the connection is broken
}

// maxAnswer is how many bytes an answer may have.
const maxAnswer = 16 << 20

// Exchange sends a frame, whose length stands in it, and gives the answer's without its
// length. A connection on which no answer came in time is given up.
func (c *Connections) Exchange(ctx context.Context, to ID, frame []byte, timeout time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, ErrTimeout)
	defer cancel()
	conn, err := c.connect(ctx, to)
	if err != nil {
		return nil, err
	}
	deadline, _ := ctx.Deadline()
	err = conn.SetWriteDeadline(deadline)
	if err == nil {
		_, err = conn.Write(frame)
	}
	if err == nil {
		select {
		case answer, ok := <-conn.answers:
			if ok {
				return answer, nil
			}
			err = ErrReset
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	c.drop(to)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = ErrTimeout
	case ctx.Err() == nil:
		err = ErrReset
	}
	return nil, err
}

// connect returns the connection to a node, a new one where the last is
// broken.
func (c *Connections) connect(ctx context.Context, to ID) (*connection, error) {
	if conn := c.open[to]; conn != nil {
		select {
		case <-conn.answers: // closed: nothing else comes unasked
			c.drop(to)
		default:
			return conn, nil
		}
	}
	dialled, err := dialTCP(ctx, c.Addresses[to])
	switch {
	case ctx.Err() != nil:
		if err == nil {
			_ = dialled.Close() // nobody will use it
		}
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, err
	}
	conn := &connection{dialled, make(chan []byte, 1)}
	if c.open == nil {
		c.open = map[ID]*connection{}
	}
	c.open[to] = conn
	go conn.receive()
	return conn, nil
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, ErrUnreachable
	}
	return conn, nil
}

func (c *Connections) drop(to ID) {
	c.open[to].Close()
	delete(c.open, to)
}

// receive reads answers until the connection ends.
func (c *connection) receive() {
	defer close(c.answers)
	r := bufio.NewReader(c)
	for {
		answer, err := ReadFrame(r, maxAnswer)
		if err != nil {
			return
		}
		select {
		case c.answers <- answer:
		default:
			return // two answers to one request
		}
	}
}

// Close ends all connections.
func (c *Connections) Close() (err error) {
	for _, conn := range c.open {
		err = errors.Join(err, conn.Close())
	}
	c.open = nil
	return err
}

// ReadFrame reads a frame without its length. It takes no more memory than bytes have
// arrived, whatever length a frame claims.
func ReadFrame(r io.Reader, limit int) ([]byte, error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return nil, err
	}
	n := int64(binary.BigEndian.Uint32(length[:]))
	if n > int64(limit) {
		return nil, fmt.Errorf("frame of %d bytes: expected at most %d", n, limit)
	}
	var frame bytes.Buffer
	_, err := io.CopyN(&frame, r, n)
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return frame.Bytes(), err
}
