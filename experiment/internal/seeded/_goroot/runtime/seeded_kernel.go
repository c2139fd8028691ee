package runtime

import "unsafe"

// SeededHasKernel reports whether the caller's system calls go to our kernel. Those between a fork and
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
	self.seeded.inKernel = true
	result, errno = SeededHooks.systemCall((*SystemCall)(noescape(unsafe.Pointer(&call))))
	self.seeded.inKernel = false
	return result, errno
}

// SeededPoll passes a request of package internal/poll to the kernel.
func SeededPoll(op PollOp, fd uintptr, mode int, timeout int64) int {
	if !seededOwns(getg()) {
		return int(PollClosed)
	}
	timeout = seededOwnSkew().trueLength(timeout)
	before := seededSetInKernel(true)
	result := SeededHooks.poll(op, fd, mode, timeout)
	seededSetInKernel(before)
	return int(result)
}
