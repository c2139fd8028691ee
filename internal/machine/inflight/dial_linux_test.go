package inflight

import (
	"context"
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyAWatchLimitsRetransmissions(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for want, ctx := range map[int]context.Context{0: t.Context(), 20_000: ForWatch(t.Context())} {
		conn, err := Dial(ctx, "tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		file, err := conn.(*net.TCPConn).File()
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		got, err := unix.GetsockoptInt(int(file.Fd()), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT)
		if got != want {
			t.Errorf("the limit is %d ms, want %d: %v", got, want, err)
		}
	}
}
