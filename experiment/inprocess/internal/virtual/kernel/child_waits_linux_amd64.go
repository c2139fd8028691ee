package kernel

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// This file keeps the speed of child processes from changing the run. A node and its children take turns: the node
// looks at a pipe or a child only when all children are at rest, which means that they wait or have ended.
//
//	node                           cat
//	waits for cat to exit          waits for input, so other goroutines go on
//	writes "a", closes the pipe    prints "a" and exits, while the clock stands
//	reads "a"

// childWaitTimeout is for how much real time the clock stands. A child that takes longer may be a server.
const childWaitTimeout = 5 * time.Second

func realTime() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // every kernel has this clock
	return time.Duration(now.Nano())
}

func pauseForChildren() {
	_ = unix.Nanosleep(&unix.Timespec{Nsec: int64(200 * time.Microsecond)}, nil) // a shorter pause does no harm
}

// expectChild is called just before a process starts a child.
func (k *Kernel) expectChild(p *Process) {
	c := call{kernel: k, process: p}
	if p.children == nil {
		p.children = newChildren(c.realPid())
	}
	p.children.markParent()
	p.children.areStarting++
	time.AfterFunc(time.Microsecond, func() {
		seeded.AsKernel(func() {
			k.mu.Lock()
			defer k.mu.Unlock()
			c.letChildrenWork()
			p.children.areStarting--
			p.children.tieLifelines()
		})
	})
}

// isWithinChildWaitTimeout reports whether the clock still stands for a wait that began at some real time.
func (k *Kernel) isWithinChildWaitTimeout(began time.Duration) bool {
	if realTime()-began > childWaitTimeout {
		k.outrunsChildren = true
		k.reportRemarkOnce(Remark{Text: outranChild})
	}
	return !k.outrunsChildren
}

// letChildrenWork returns when they are at rest. One look is too few, since a child may wake another during it.
func (c call) letChildrenWork() {
	all := c.process.children
	if all == nil || (all.areAtRest && all.areStarting == 0) {
		return
	}
	before := childActivity{anyRuns: true}
	for began := realTime(); c.kernel.isWithinChildWaitTimeout(began); {
		now := all.sampleActivity()
		if now.anyRuns {
			pauseForChildren()
		} else if now == before {
			break
		}
		before = now
	}
	all.areAtRest = true
	all.anyLives = before.anyLives
}

// beforeWakingChildren is called before the node does something that they may wait for.
func (c call) beforeWakingChildren() {
	c.letChildrenWork()
	if all := c.process.children; all != nil && all.anyLives {
		all.areAtRest = false
	}
}

// holdClockForChildren reports whether a wait for children is over. The clock stands while they wait for something
// real, as sleep does. It returns false if they may wait for the node.
func (c call) holdClockForChildren(isOver func() bool) bool {
	c.kernel.withLockReleased(func() { time.Sleep(time.Microsecond) }) // other goroutines first feed and close their pipes
	for began := realTime(); ; pauseForChildren() {
		c.letChildrenWork()
		if isOver() {
			return true
		}
		all := c.process.children
		if all == nil || !all.anyLives || c.mayKeepChildWaiting() || !c.kernel.isWithinChildWaitTimeout(began) {
			return false
		}
		all.areAtRest = false
		c.wakePollers()
	}
}

// mayKeepChildWaiting reports whether the caller can still write to a child, or has yet to read a child's output.
func (c call) mayKeepChildWaiting() bool {
	for fd, f := range c.kernel.files {
		if f.opener != c.process || f.pipes == nil {
			continue
		}
		flags, _ := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0) // it is open
		unread, _ := unix.IoctlGetUint32(fd, unix.TIOCINQ)      // an eventfd has none
		mayBeAwaited := flags&unix.O_ACCMODE == unix.O_WRONLY || unread > 0
		if mayBeAwaited && (f.isOfChild || c.process.children.haveFileOpen(pathOf(fd))) {
			return true
		}
	}
	return false
}

// awaitsChild returns the handler of wait4 or waitid, given the argument that has the options. The one before it is for
// the status, and the one after it for the usage.
func awaitsChild(options int) handler {
	return func(c call) (n int, err error) {
		if !c.isOfNode() {
			return c.PassOn()
		}
		status := options - 1
		usage := options + 1
		defer storeResult(c, usage, unix.Rusage{})
		returnsAtOnce := c.Args[options]&unix.WNOHANG != 0
		if c.Number == unix.SYS_WAIT4 || c.Pointer(status) != nil { // otherwise nothing would tell whether it has ended
			c.Args[options] |= unix.WNOHANG
		}
		isOver := func() bool {
			n, err = c.inCaller(status, usage)
			if err != nil || c.Number == unix.SYS_WAIT4 {
				return err != nil || n > 0
			}
			info := (*unix.Siginfo)(c.Pointer(status))
			return info == nil || info.Signo != 0
		}
		c.letChildrenWork()
		if isOver() || returnsAtOnce {
			return n, err
		}
		for !c.holdClockForChildren(isOver) {
			c.awaitChange(time.Time{})
		}
		return n, err
	}
}
