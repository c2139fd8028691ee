//go:build !linux

package inflight

import "syscall"

// limitRetransmissions keeps the limit of the operating system.
func limitRetransmissions(_, _ string, _ syscall.RawConn) error { return nil }
