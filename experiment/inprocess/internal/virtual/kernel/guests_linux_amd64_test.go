package kernel

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// outlook is what a guest would know of a socket, from the last call on it.
type outlook struct {
	memnet.Outlook
	input    []byte
	outdated *atomic.Bool
}

func (s *simulation) callAsGuest(caller seeded.Process, c *seeded.SystemCall) (int, error) {
	synctest.Wait() // nothing else runs during the turn of a guest
	used := s.socketOf(c.Args[0])
	if used == nil || used.kind != unix.SOCK_STREAM {
		return s.callWithCopies(caller, c)
	}
	o, known := s.outlooks[used]
	if !known || o.outdated.Load() {
		o = outlookOf(used)
	}
	n, err := s.callWithCopies(caller, c)
	if !o.agreesWith(call{SystemCall: c}, n, err) {
		panic(fmt.Sprintf("%s has returned %d and %v, but the outlook was %+v", systemCalls[c.Number].name, n, err, o.Outlook))
	}
	s.outlooks[used] = outlookOf(used)
	return n, err
}

func outlookOf(s *socket) outlook {
	o := outlook{input: make([]byte, 32<<10), outdated: new(atomic.Bool)}
	o.Outlook = s.Outlook(o.input, func() { o.outdated.Store(true) })
	return o
}

func (o outlook) agreesWith(c call, n int, err error) bool {
	size := int(c.Args[2])
	switch {
	case c.Number == unix.SYS_ACCEPT4 && o.NoConnection, c.Number == unix.SYS_READ && size > 0 && o.Unread == 0 && o.ThenWaits:
		return errors.Is(err, syscall.EAGAIN)
	case c.Number == unix.SYS_READ && o.Unread > 0:
		return err == nil && bytes.Equal(c.bytesArg(1)[:n], o.input[:min(size, o.Unread)])
	case c.Number == unix.SYS_WRITE && size > 0 && size <= o.Room:
		return err == nil && n == size
	}
	return true
}

func (s *simulation) callWithCopies(caller seeded.Process, c *seeded.SystemCall) (int, error) {
	e := entryOf(c.Number, false)
	memory, err := unix.Mmap(-1, 0, int(e.Size(c))+1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	check(err)
	defer func() { check(unix.Munmap(memory)) }()
	start := unsafe.Pointer(&memory[0])
	args := e.Pack(c, start, uintptr(start))
	for i, arg := range args {
		if isAddress := arg >= 1<<40 && arg < 1<<47; isAddress && arg == c.Args[i] {
			panic(fmt.Sprintf("the table lacks parameter %d of %s", i, e.name))
		}
	}
	n, err := s.handleSyscall(caller, &seeded.SystemCall{Number: c.Number, Args: args})
	if err == nil {
		e.Unpack(c, start, uintptr(n))
	}
	return n, err
}
