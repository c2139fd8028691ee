package kernel

import (
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// A pipe is a real descriptor between the goroutines of a node, who wait for it in virtual time. It may also be
// an eventfd or a Unix socket.
type pipe struct {
	// caller has no arguments.
	caller    call
	fd        int
	file      *openFile
	closed    bool
	deadlines map[memnet.Readiness]time.Time
}

func (c call) newPipeFile() *openFile {
	f := &openFile{opener: c.process}
	_, f.isOfChild = c.describeCaller()
	if c.isOfNode() {
		f.pipes = map[uintptr]*pipe{}
	}
	return f
}

func (c call) newEventFile() (int, error) { return c.addDescriptor(c.newPipeFile()) }

// newPair returns the handler of a call that writes two descriptors to an argument.
func newPair(argument int) handler {
	return func(c call) (int, error) {
		if _, err := c.PassOn(); err != nil {
			return 0, err
		}
		pair := (*[2]int32)(c.Pointer(argument))
		for i := range pair {
			fd, err := c.addFile(int(pair[i]), c.newPipeFile())
			if err != nil {
				return 0, err
			}
			pair[i] = int32(fd)
		}
		return 0, nil
	}
}

func isReady(fd int, what memnet.Readiness) bool {
	n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: int16(what)}}, 0) // the caller asks again
	return n > 0
}

// lookAtPipe reports whether a wait is over, once the children have done what they can.
func (c call) lookAtPipe(f *openFile, isOver func() bool) bool {
	if f.isOfChild {
		return c.holdClockForChildren(isOver)
	}
	c.letChildrenWork()
	return isOver()
}

// awaitBlockingPipe returns when a read of the call's descriptor would not block.
func (c call) awaitBlockingPipe(f *openFile) {
	if f.pipes == nil {
		return
	}
	fd := c.intArg(0)
	flags, _ := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0) // the read reports that
	for flags&unix.O_NONBLOCK == 0 && !c.lookAtPipe(f, func() bool { return isReady(fd, memnet.Readable) }) {
		c.awaitChange(time.Time{})
	}
}

func (p *pipe) CheckDeadline(what memnet.Readiness) error {
	p.caller.kernel.mu.Lock()
	defer p.caller.kernel.mu.Unlock()
	return p.checkDeadline(what)
}

func (p *pipe) checkDeadline(what memnet.Readiness) error {
	switch {
	case p.closed:
		return net.ErrClosed
	case hasPassed(p.deadlines[what]):
		return os.ErrDeadlineExceeded
	}
	return nil
}

func (p *pipe) Await(what memnet.Readiness) error {
	p.caller.kernel.mu.Lock()
	defer p.caller.kernel.mu.Unlock()
	isOver := func() bool { return p.checkDeadline(what) != nil || isReady(p.fd, what) }
	for !p.caller.lookAtPipe(p.file, isOver) {
		p.caller.awaitChange(p.deadlines[what])
	}
	return p.checkDeadline(what)
}

func (p *pipe) SetDeadlineFor(what memnet.Readiness, t time.Time) error {
	p.caller.kernel.mu.Lock()
	defer p.caller.kernel.mu.Unlock()
	p.deadlines[what&memnet.Readable] = t
	p.deadlines[what&memnet.Writable] = t
	p.caller.wakePollers()
	return nil
}

// Close only ends the waits.
func (p *pipe) Close() error {
	p.caller.kernel.mu.Lock()
	defer p.caller.kernel.mu.Unlock()
	p.closed = true
	p.caller.wakePollers()
	return nil
}
