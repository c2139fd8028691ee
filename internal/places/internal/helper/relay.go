package helper

import (
	"io"
	"time"

	"github.com/hashicorp/yamux"
)

// Conn is a TCP connection, or a stream that carries one.
type Conn interface {
	io.ReadWriteCloser
	// CloseWrite tells the other side that nothing more will come.
	CloseWrite() error
}

// streamConn is a stream whose first line was read.
type streamConn struct {
	io.Reader
	stream *yamux.Stream
}

func (c streamConn) Write(b []byte) (int, error) { return c.stream.Write(b) }

// CloseWrite closes the stream, which can still be read.
func (c streamConn) CloseWrite() error { return c.stream.Close() }

func (c streamConn) Close() error {
	_ = c.stream.SetDeadline(time.Now()) // which ends a Read
	return c.stream.Close()
}

// Relay copies between a client and its server until the server has finished, and closes both.
func Relay(client, server Conn) {
	defer client.Close()
	defer server.Close()
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.CloseWrite()
	}()
	_, _ = io.Copy(client, server)
}
