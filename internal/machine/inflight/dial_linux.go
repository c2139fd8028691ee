package inflight

import (
	"syscall"

	"golang.org/x/sys/unix"
)

func limitRetransmissions(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		// This fails for a Unix socket, which does not need it.
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(maxUnacknowledgedTime.Milliseconds()))
	})
}
