// Package ports gives tests a port that no other test takes.
package ports

import (
	"net"
	"testing"
)

// Closed returns an address that refuses connections until the test listens on it. An open connection keeps the port in
// use, so that the kernel does not give it to another program meanwhile.
func Closed(t testing.TB) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	keepOpen := func(conn net.Conn, err error) {
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
	}
	keepOpen(net.Dial("tcp", listener.Addr().String()))
	keepOpen(listener.Accept())
	return listener.Addr().String()
}
