package seeded

import "unsafe"

// This file is also compiled into package runtime, and into the package of guests. The linker makes one variable of all.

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
	clock       func() Clock
	setClock    func(Process, Clock)
	noteLocks   func(more int)
	locks       func() []Lock
	monotonic   func() int64
	instant     func() clockState
	setInstant  func(clockState)

	// It sets these only in a guest.
	enterAsGuest func()
	awaitOthers  func() (nextTimer int64)
	goroutine    func() uintptr
	callers      func(goroutine uintptr, addresses []uintptr) int

	// Packages os/signal and net/http set these, if the program has them.
	Signal           func(p Process, number int) (handled bool)
	NewHeaderDecoder func(emit func(name, value string)) (decode func(block []byte) error)

	// The runtime reads these.
	preemption Preemption
	// historyBegan is in nanoseconds since 1970, or 0.
	historyBegan int64
	// passesTurns is set in a guest, and in a process that has guests.
	passesTurns bool

	// Run sets these. Most are the methods of a Kernel. They are no interface, since the linker would not see
	// that the runtime's calls go to these methods, and would drop them.
	systemCall func(*SystemCall) (result, errno uintptr)
	poll       func(op PollOp, fd uintptr, mode int, timeout int64) PollResult
	Lookup     func(name string) (ip [4]byte, found bool)
	Exit       func(status int)
	panicked   func(value any)
	recovered  func(value any)
	notice     func(Occurrence)
	NameOf     func(ip string) string
	kindOf     func(pc uintptr) callerKind
}

// clockState is the state of the true clock: the time of its last jump, and its latest reading.
type clockState struct{ now, lastReading int64 }

// callerKind says whose code a return address is in.
type callerKind uint8

const (
	programCaller callerKind = iota
	loggerCaller
	// libraryCaller is the rest of the standard library.
	libraryCaller
	// machineCaller is stalemate's network and disks.
	machineCaller
)

// An Occurrence is something that a node does without a system call, and that the user should know of.
type Occurrence uint8

// The occurrences.
const (
	CalledC Occurrence = iota
	StartedChild
	// LookedUpRecords is a query of DNS for something other than addresses and their names.
	LookedUpRecords
	// Spun is a goroutine that has been slowed by a second.
	Spun
)

// A Lock is a call that has locked a mutex or waits to do so.
type Lock struct {
	Mutex, Caller uintptr
	Goroutine     uint64
}

// Clock says how the clocks of a process differ from the true time of the run. The zero value is exact.
type Clock struct {
	// At the true time since, the monotonic clock was ahead by gained. It gains drift in each further nanosecond.
	since, gained int64
	drift         float64
	// offset is how far the wall clock is ahead of the monotonic one.
	offset int64
}

func (c Clock) gainedAt(now int64) int64 { return c.gained + int64(float64(now-c.since)*c.drift) }

// trueLength returns how long the clock takes to advance by some nanoseconds.
func (c Clock) trueLength(length int64) int64 {
	const longest = 1 << 61
	if c.drift == 0 || length <= 0 {
		return length
	}
	return int64(min(float64(length)/(1+c.drift), longest)) + 1
}

// Preemption holds up goroutines where they lock, send or select. It does so in a Share of these steps, for up to
// Longest nanoseconds.
type Preemption struct {
	Share   float64
	Longest int64
}

// Process is a group of goroutines that are paused and killed together. A goroutine or a timer belongs to the
// process that has started it. The goroutines and timers of stalemate itself belong to 0.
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
	// onStack has the arguments that point into the caller's stack. Unlike Args, they move with it.
	onStack [6]unsafe.Pointer
}

// The descriptors of a Kernel's sockets are in this range, far above the descriptors of files.
const (
	FirstSocket = 1 << 28
	lastSocket  = 1<<29 - 1
)

// IsSocket reports whether a descriptor is one of a Kernel.
func IsSocket(fd uintptr) bool { return fd >= FirstSocket && fd <= lastSocket }

// PollOp is what package internal/poll wants of a socket or a pipe.
type PollOp int

const (
	// PollCheck asks whether the socket is closed or past its deadline, and PollWait also waits until it is ready.
	PollCheck PollOp = iota
	PollWait
	// PollSetDeadline has the nanoseconds from now, or 0 for no deadline.
	PollSetDeadline
	// PollUnblock ends all waits, before the socket is closed.
	PollUnblock
	// PollOpen asks whether the kernel, and not the real poller, watches a new descriptor.
	PollOpen
)

// PollResult has the values that package internal/poll expects.
type PollResult int

const (
	PollReady PollResult = iota
	PollClosed
	PollTimedOut
)

// The environment of a seeded program has its seed, and the nanoseconds since 1970 at which its clock
// starts. A guest's environment ends with its Process.
const (
	guestVariable = "STALEMATE_RUNTIME_GUEST"
	seedVariable  = "STALEMATE_RUNTIME_SEED"
	clockVariable = "STALEMATE_RUNTIME_CLOCK"
)
