package tcp

import (
	"bufio"
	"net"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// frameReader reads frames from a connection.
type frameReader struct {
	conn  net.Conn
	bytes *bufio.Reader
	limit int           // maximum size of a frame in bytes
	whole time.Duration // maximum time from the first byte of a frame to its last
}

func newFrameReader(conn net.Conn, limit int, whole time.Duration) *frameReader {
	return &frameReader{conn, bufio.NewReader(conn), limit, whole}
}

// next returns the next frame without its length. There is no time limit between frames.
func (r *frameReader) next() ([]byte, error) {
	if err := r.conn.SetReadDeadline(time.Time{}); err != nil {
		return nil, err
	}
	if _, err := r.bytes.Peek(1); err != nil {
		return nil, err
	}
	if err := r.conn.SetReadDeadline(time.Now().Add(r.whole)); err != nil {
		return nil, err
	}
	return protocol.ReadFrame(r.bytes, r.limit)
}
