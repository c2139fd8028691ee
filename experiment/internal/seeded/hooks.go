package seeded

import "unsafe"

// This file is compiled twice: here, and as a part of package runtime. The linker makes one variable of both.

// SeededHooks is zero in a program that was built without the overlay.
//
//go:linkname SeededHooks stalemate.seededHooks
var SeededHooks struct {
	// The runtime sets these. See the functions that call them.
	run         func(func())
	process     func() Process
	setProcess  func(Process)
	setState    func(Process, processState)
	setInKernel func(bool) (before bool)

	// Run sets these. Most are the methods of a Kernel. They are no interface, since the linker would not see
	// that the runtime's calls are of those methods, and would drop them.
	systemCall func(*SystemCall) (result, errno uintptr)
	poll       func(op PollOp, fd uintptr, mode int, timeout int64) PollResult
	Lookup     func(name string) (ip [4]byte, found bool)
	Exit       func(status int)
	panicked   func(value any)
	isLogger   func(pc uintptr) bool
}

// Process is a group of goroutines that are paused and killed together. A goroutine or a timer belongs to the
// process that has started it. Those of stalemate itself belong to 0.
type Process int32

type processState uint8

const (
	processRuns processState = iota
	processPaused
	processKilled
)

// SystemCall has the number and the arguments of one.
type SystemCall struct {
	Number uintptr
	Args   [6]uintptr
	// onStack has those arguments that point into the caller's stack. Unlike Args, they move with it.
	onStack [6]unsafe.Pointer
}

// The descriptors of a Kernel's sockets are in this range, far above those of files.
const (
	FirstSocket = 1 << 28
	lastSocket  = 1<<29 - 1
)

// IsSocket reports whether a descriptor is one of a Kernel.
func IsSocket(fd uintptr) bool { return fd >= FirstSocket && fd <= lastSocket }

// PollOp is what package internal/poll wants of a socket.
type PollOp int

const (
	// PollCheck asks whether the socket is closed or past its deadline, and PollWait also waits until it is ready.
	PollCheck PollOp = iota
	PollWait
	// PollSetDeadline has the nanoseconds from now, or 0 for no deadline.
	PollSetDeadline
	// PollUnblock ends all waits, before the socket is closed.
	PollUnblock
)

// PollResult has the values that package internal/poll expects.
type PollResult int

const (
	PollReady PollResult = iota
	PollClosed
	PollTimedOut
)

// The environment of a seeded program has its seed, and the nanoseconds since 1970 at which its clock starts.
const (
	seedVariable  = "STALEMATE_RUNTIME_SEED"
	clockVariable = "STALEMATE_RUNTIME_CLOCK"
)
