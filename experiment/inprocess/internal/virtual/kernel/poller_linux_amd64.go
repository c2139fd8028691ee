package kernel

import (
	"net"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// This file stands in for the poller of Go's runtime, for our sockets and for the real pipes of nodes.

// pollable is a memnet.Socket or a pipe.
type pollable interface {
	CheckDeadline(memnet.Readiness) error
	Await(memnet.Readiness) error
	SetDeadlineFor(memnet.Readiness, time.Time) error
	Close() error
}

// pollableOf returns nil for a descriptor that is closed, or that the real poller has to watch.
func (k *Kernel) pollableOf(op seeded.PollOp, fd uintptr) pollable {
	k.mu.Lock()
	defer k.mu.Unlock()
	if s := k.socketOf(fd); s != nil {
		return s
	}
	f := k.files[int(fd)]
	if f == nil || f.pipes == nil {
		return nil
	}
	if op == seeded.PollOpen {
		f.pipes[fd] = &pipe{caller: call{kernel: k, process: f.opener}, fd: int(fd), file: f, deadlines: map[memnet.Readiness]time.Time{}}
	}
	if p := f.pipes[fd]; p != nil {
		return p
	}
	return nil
}

func (k *Kernel) Poll(op seeded.PollOp, fd uintptr, mode int, timeout int64) seeded.PollResult {
	s := k.pollableOf(op, fd)
	if s == nil {
		return seeded.PollClosed
	}
	var what memnet.Readiness
	if mode != 'w' {
		what |= memnet.Readable
	}
	if mode != 'r' {
		what |= memnet.Writable
	}
	var err error
	switch op {
	case seeded.PollCheck:
		err = s.CheckDeadline(what)
	case seeded.PollWait:
		err = s.Await(what)
	case seeded.PollSetDeadline:
		err = s.SetDeadlineFor(what, deadlineAfter(time.Duration(timeout)))
	case seeded.PollUnblock:
		err = s.Close()
	}
	switch err {
	case net.ErrClosed:
		return seeded.PollClosed
	case os.ErrDeadlineExceeded:
		return seeded.PollTimedOut
	}
	return seeded.PollReady
}

func deadlineAfter(timeout time.Duration) (deadline time.Time) {
	if timeout != 0 {
		deadline = time.Now().Add(timeout.Round(time.Microsecond))
	}
	if timeout > 0 { // the node's readings of the clock are some nanoseconds ahead of ours
		deadline = deadline.Add(time.Microsecond)
	}
	return deadline
}
