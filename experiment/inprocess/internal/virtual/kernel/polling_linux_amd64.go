package kernel

import (
	"cmp"
	"errors"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// This file lets calls wait in virtual time. The real kernel is only asked what is ready now.

// noTimeout is the timeout of a wait without an end. So is any other negative one.
const noTimeout time.Duration = -1

// recheckInterval is how soon a wait notices what another node or a child process has done to a real descriptor.
const recheckInterval = 100 * time.Millisecond

// retryWhileBlocked repeats a call while it returns EAGAIN, for a time by the caller's clock.
func (c call) retryWhileBlocked(timeout time.Duration, try func() (int, error)) (int, error) {
	var end time.Time
	for {
		n, err := try()
		if !errors.Is(err, syscall.EAGAIN) || timeout == 0 {
			return n, err
		}
		if timeout > 0 && end.IsZero() {
			c.asNode(func() { end = seeded.ToTrueClock(time.Now().Add(timeout)) })
		}
		if hasPassed(end) {
			return n, err
		}
		c.awaitChange(end)
	}
}

func hasPassed(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

// awaitChange returns when a descriptor may have changed, and at the latest at a deadline unless that is zero.
func (c call) awaitChange(deadline time.Time) {
	if soon := time.Now().Add(recheckInterval); deadline.IsZero() || soon.Before(deadline) {
		deadline = soon
	}
	if c.isOfNode() {
		c.kernel.withLockReleased(func() { c.process.Sockets.AwaitChange(deadline) })
	} else {
		c.kernel.withLockReleased(func() { time.Sleep(time.Until(deadline)) })
	}
}

// wakePollers is called for a change of a real descriptor, such as a write to an eventfd.
func (c call) wakePollers() {
	if c.isOfNode() {
		c.process.Sockets.NoteChange()
	}
}

// awaitAny is like retryWhileBlocked for a call that counts ready descriptors, and that has its timeout in an argument.
func (c call) awaitAny(argument int, count func() (int, error)) (int, error) {
	n, err := c.retryWhileBlocked(c.timeoutArg(argument), func() (int, error) {
		n, err := count()
		if (n == 0 && err == nil) || errors.Is(err, syscall.EINTR) {
			return 0, syscall.EAGAIN
		}
		return n, err
	})
	if errors.Is(err, syscall.EAGAIN) {
		return 0, nil
	}
	return n, err
}

func (c call) timeoutArg(argument int) time.Duration {
	switch {
	case c.Number == unix.SYS_POLL, c.Number == unix.SYS_EPOLL_WAIT, c.Number == unix.SYS_EPOLL_PWAIT:
		return time.Duration(c.intArg(argument)) * time.Millisecond
	case c.Pointer(argument) == nil:
		return noTimeout
	case c.Number == unix.SYS_SELECT:
		return time.Duration((*unix.Timeval)(c.Pointer(argument)).Nano())
	}
	return time.Duration((*unix.Timespec)(c.Pointer(argument)).Nano())
}

// eventsOf returns the wanted events that a socket has, plus errors and hang-ups. poll and epoll use the same bits.
func eventsOf(r memnet.Readiness, wanted uint32) uint32 {
	events := uint32(r)
	if r&memnet.Readable != 0 {
		events |= unix.EPOLLRDNORM
	}
	if r&memnet.Writable != 0 {
		events |= unix.EPOLLWRNORM
	}
	return events & (wanted | unix.EPOLLERR | unix.EPOLLHUP)
}

func (c call) poll() (int, error) {
	all := sliceAt[unix.PollFd](c, 0)
	return c.awaitAny(2, func() (ready int, err error) {
		_, err = unix.Poll(all, 0) // which takes our sockets for closed descriptors
		for i := range all {
			if s := c.kernel.socketOf(uintptr(all[i].Fd)); s != nil {
				all[i].Revents = int16(eventsOf(s.Status().Readiness, uint32(all[i].Events)))
			}
			if all[i].Revents != 0 {
				ready++
			}
		}
		return ready, err
	})
}

// selectFiles answers select, whose sets cannot hold the large numbers of our sockets.
func (c call) selectFiles() (int, error) {
	var sets [3]*unix.FdSet
	var wanted [3]unix.FdSet
	for i := range sets {
		sets[i] = cmp.Or((*unix.FdSet)(c.Pointer(1+i)), &wanted[i])
		wanted[i] = *sets[i]
	}
	return c.awaitAny(4, func() (int, error) {
		for i := range sets {
			*sets[i] = wanted[i]
		}
		return unix.Select(c.intArg(0), sets[0], sets[1], sets[2], new(unix.Timeval))
	})
}

// epollInterest is a socket that an instance of epoll watches. The real instance watches the real descriptors.
type epollInterest struct {
	socket *socket
	event  unix.EpollEvent
	// reported is set once the socket has been returned, when it had so many wakeups.
	reported bool
	wakeups  int
}

func (c call) controlEpoll(f *openFile) (int, error) {
	c.wakePollers()
	s := c.kernel.socketOf(c.Args[2])
	if s == nil {
		return c.PassOn()
	}
	i := slices.IndexFunc(f.interests, func(in *epollInterest) bool { return in.socket == s })
	event := (*unix.EpollEvent)(c.Pointer(3))
	switch op := c.intArg(1); {
	case op != unix.EPOLL_CTL_DEL && event == nil:
		return 0, syscall.EFAULT
	case op == unix.EPOLL_CTL_ADD && i >= 0:
		return 0, syscall.EEXIST
	case op == unix.EPOLL_CTL_ADD:
		f.interests = append(f.interests, &epollInterest{socket: s, event: *event})
	case i < 0:
		return 0, syscall.ENOENT
	case op == unix.EPOLL_CTL_MOD:
		f.interests[i] = &epollInterest{socket: s, event: *event}
	default:
		f.interests = slices.Delete(f.interests, i, i+1)
	}
	return 0, nil
}

func (c call) awaitEpoll(f *openFile) (int, error) {
	events := sliceAt[unix.EpollEvent](c, 1)
	return c.awaitAny(3, func() (int, error) {
		n, err := unix.EpollWait(c.intArg(0), events, 0)
		for left := len(f.interests); err == nil && left > 0 && n < len(events); left-- {
			next := f.interests[0]
			f.interests = f.interests[1:]
			status := next.socket.Status()
			if status.Closed {
				continue
			}
			f.interests = append(f.interests, next) // so that all get their turn
			if next.writeEvent(status, &events[n]) {
				n++
			}
		}
		return n, err
	})
}

// writeEvent writes the socket's event, and returns whether there is one.
func (in *epollInterest) writeEvent(status memnet.Status, to *unix.EpollEvent) bool {
	wanted := in.event.Events
	isSpent := wanted&unix.EPOLLONESHOT != 0 || (wanted&unix.EPOLLET != 0 && status.Wakeups == in.wakeups)
	events := eventsOf(status.Readiness, wanted)
	if events == 0 || (in.reported && isSpent) {
		return false
	}
	in.reported = true
	in.wakeups = status.Wakeups
	*to = in.event
	to.Events = events
	return true
}
