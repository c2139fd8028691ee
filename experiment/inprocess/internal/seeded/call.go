package seeded

import "unsafe"

// Active reports whether this program has the seeded runtime.
func Active() bool { return SeededHooks.run != nil }

// AsKernel calls f as if it were a part of the kernel: its system calls are real, and it reads the clock
// without moving it.
func AsKernel(f func()) {
	if Active() {
		defer SeededHooks.setInKernel(SeededHooks.setInKernel(true))
	}
	f()
}

// Signal hands a signal to the channels that the process has given to signal.Notify. It reports whether the process
// catches or ignores the signal.
func (p Process) Signal(number int) bool {
	return SeededHooks.Signal != nil && SeededHooks.Signal(p, number)
}

// Pointer returns an argument that is an address. It may point into a stack, so it must not be stored in the heap.
func (c *SystemCall) Pointer(i int) unsafe.Pointer {
	if c.onStack[i] != nil {
		return c.onStack[i]
	}
	return *(*unsafe.Pointer)(unsafe.Pointer(&c.Args[i]))
}

// SetPointer replaces an argument that is an address.
func (c *SystemCall) SetPointer(i int, p unsafe.Pointer) { c.onStack[i] = p }

// currentArgs returns the arguments for the real kernel. They hold until the stack grows.
func (c *SystemCall) currentArgs() [6]uintptr {
	args := c.Args
	for i := range args {
		if c.onStack[i] != nil {
			args[i] = uintptr(c.onStack[i])
		}
	}
	return args
}

// Debugging says where a guest stops its debugger.
type Debugging uintptr

// The places to stop.
const (
	StopAtStart Debugging = 1 << iota
	StopAtExit
)
