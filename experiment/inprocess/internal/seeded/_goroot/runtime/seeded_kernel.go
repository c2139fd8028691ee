package runtime

import "unsafe"

// SeededHasKernel reports whether the caller's system calls go to our kernel. Calls between a fork and
// an exec do not, and the thread is locked meanwhile.
//
//go:nosplit
func SeededHasKernel() bool {
	self := getg()
	return seededOwns(self) && !self.seeded.inKernel && self.m.locks == 0
}

// SeededProcess returns the process whose code the caller runs, or 0.
func SeededProcess() Process {
	if !seededInNode() {
		return 0
	}
	return getg().seeded.process
}

// SeededPid returns an identifier for the caller's process, which no real one has. Programs seed themselves from it.
func SeededPid() int {
	const first, count = 5_000_000, 1_000_000
	return first + int(seededRun.seed%count) + int(SeededProcess())
}

func seededSetInKernel(in bool) (before bool) {
	s := &getg().seeded
	before = s.inKernel
	s.inKernel = in
	return before
}

// SeededSystemCall passes a call to the kernel. The stack must not move until the addresses in it are pointers again.
//
//go:nosplit
func SeededSystemCall(number, a1, a2, a3, a4, a5, a6 uintptr) (result, errno uintptr) {
	self := getg()
	call := SystemCall{Number: number, Args: [6]uintptr{a1, a2, a3, a4, a5, a6}}
	for i := range call.Args {
		if self.stack.lo <= call.Args[i] && call.Args[i] < self.stack.hi {
			call.onStack[i] = unsafe.Pointer(call.Args[i])
		}
	}
	const write = 1 // which may be the line of a log
	if self.seeded.process != 0 && number != write {
		seededSpend(seededCallCost)
	}
	self.seeded.inKernel = true
	result, errno = SeededHooks.systemCall((*SystemCall)(noescape(unsafe.Pointer(&call))))
	self.seeded.inKernel = false
	return result, errno
}

// seededPolled is added to a descriptor that our kernel watches. Package internal/poll keeps the sum in place
// of an address, which never has that bit.
const seededPolled = 1 << 62

// SeededIsPolled reports whether a value is such a sum.
func SeededIsPolled(context uintptr) bool { return context&seededPolled != 0 }

// SeededPollOpen returns that sum, or 0 for a descriptor of the real poller.
func SeededPollOpen(fd int) uintptr {
	context := uintptr(fd) | seededPolled
	if !SeededHasKernel() || SeededPoll(PollOpen, context, 0, 0) != int(PollReady) {
		return 0
	}
	return context
}

// SeededPoll passes a request of package internal/poll to the kernel.
func SeededPoll(op PollOp, context uintptr, mode int, timeout int64) int {
	if !seededOwns(getg()) {
		return int(PollClosed)
	}
	timeout = seededOwnSkew().trueLength(timeout)
	before := seededSetInKernel(true)
	result := SeededHooks.poll(op, context&^seededPolled, mode, timeout)
	seededSetInKernel(before)
	return int(result)
}

// SeededNotice tells the kernel of something that the caller's node does.
func SeededNotice(what Occurrence) {
	if seededInNode() {
		SeededHooks.notice(what)
	}
}

// seededCalledC is set once the kernel knows of that.
var seededCalledC bool

//go:yeswritebarrierrec
func seededNoticeC(caller uintptr) {
	if !seededCalledC && seededInNode() && seededKindOf(caller) == programCaller {
		seededCalledC = true
		SeededNotice(CalledC)
	}
}

// seededDirectCall catches unix.Sync and unix.Exit of golang.org/x/sys. Their function in assembly makes the call
// itself, after entersyscall. So this makes the call in our kernel, and replaces its number by a harmless one.
// pc and frame belong to the caller of entersyscall.
//
//go:nosplit
func seededDirectCall(pc, frame uintptr) {
	const sync, exitGroup, getpid = 162, 231, 39
	f := (*struct{ link, returnAddress, number, argument uintptr })(unsafe.Pointer(frame))
	if (f.number == sync || f.number == exitGroup) && seededAnswerDirectCall(pc, f.number, f.argument) {
		f.number = getpid
	}
}

//go:yeswritebarrierrec
func seededAnswerDirectCall(pc, number, argument uintptr) bool {
	if funcname(findfunc(pc)) != "golang.org/x/sys/unix.SyscallNoError" {
		return false
	}
	SeededSystemCall(number, argument, 0, 0, 0, 0, 0)
	return true
}
