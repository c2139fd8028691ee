package kernel

import (
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// This file has what only the calls of a guest need.

// guestCalls stand for the other methods of seeded.Kernel. The first has the number seeded.CallPoll.
var guestCalls = [...]syscallEntry{
	0:                                      simulatedCall("poll", call.pollForGuest),
	seeded.CallLookup - seeded.CallPoll:    simulatedCall("lookup", call.lookupForGuest, aText, bytesOut),
	seeded.CallNameOf - seeded.CallPoll:    simulatedCall("name of", call.nameForGuest, aText, bytesOut),
	seeded.CallNotice - seeded.CallPoll:    simulatedCall("notice", call.noticeOfGuest),
	seeded.CallRecovered - seeded.CallPoll: simulatedCall("recovered", call.recoveredInGuest, aText),
	seeded.CallBorrow - seeded.CallPoll:    simulatedCall("borrow", func(c call) (int, error) { return c.openInGuest(c.intArg(0)) }, aFile),
}

func (c call) pollForGuest() (result int, _ error) {
	c.kernel.withLockReleased(func() {
		result = int(c.kernel.Poll(seeded.PollOp(c.Args[0]), c.Args[1], c.intArg(2), int64(c.Args[3])))
	})
	return result, nil
}

func (c call) lookupForGuest() (length int, _ error) {
	c.kernel.withLockReleased(func() {
		if ip, found := c.kernel.Lookup(c.stringArg(0)); found {
			length = copy(c.bytesArg(1), ip[:])
		}
	})
	return length, nil
}

func (c call) nameForGuest() (length int, _ error) {
	c.kernel.withLockReleased(func() { length = copy(c.bytesArg(1), c.kernel.NameOf(c.stringArg(0))) })
	return length, nil
}

func (c call) noticeOfGuest() (int, error) {
	what := seeded.Occurrence(c.Args[0])
	text := textsOfOccurrences[what]
	if what == seeded.CalledC {
		text = guestCalledC
	}
	if what == seeded.CalledC || what == seeded.StartedChild {
		c.process.guest.habits.Bypassed = true
		c.process.children = c.process.guest.children
	}
	if what == seeded.StartedChild {
		c.kernel.expectChild(c.process)
	}
	c.reportRemark(text, "")
	return 0, nil
}

func (c call) recoveredInGuest() (int, error) {
	c.reportRemark(recoveredPanic, c.stringArg(0))
	return 0, nil
}

// inCaller makes the call for real, in the process that it has come from. It is told which arguments are addresses.
func (c call) inCaller(addresses ...int) (int, error) {
	g := c.process.guest
	if g == nil {
		return c.PassOn()
	}
	args := c.Args
	for _, i := range addresses {
		args[i] = g.OwnAddress(args[i])
	}
	return g.MakeCall(c.Number, "", args)
}

// openInGuest has the guest open the file of a descriptor, and returns the guest's own one.
func (c call) openInGuest(fd int) (int, error) {
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0)
	if err != nil {
		return 0, err
	}
	flags = flags&(unix.O_ACCMODE|unix.O_APPEND) | unix.O_CLOEXEC
	own, err := c.process.guest.MakeCall(unix.SYS_OPEN, fmt.Sprintf("/proc/%d/fd/%d", syscall.Getpid(), fd), [6]uintptr{1: uintptr(flags)})
	if position, _ := absoluteOffset(fd, atPosition); err == nil && position > 0 { // a pipe has none
		_, err = c.process.guest.MakeCall(unix.SYS_LSEEK, "", [6]uintptr{uintptr(own), uintptr(position)})
	}
	return own, err
}

func (g *guest) closeOwn(fd int) {
	_, _ = g.MakeCall(unix.SYS_CLOSE, "", [6]uintptr{uintptr(fd)}) // it is open
}

// aboveOwnFilesOfGuests moves a descriptor, so that a guest can tell it from the descriptors that its C code opens.
func aboveOwnFilesOfGuests(fd int) (int, error) {
	if fd >= seeded.FirstHostFile {
		unix.CloseOnExec(fd) // or the next guest would inherit it
		return fd, nil
	}
	defer unix.Close(fd)
	return unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, seeded.FirstHostFile)
}
