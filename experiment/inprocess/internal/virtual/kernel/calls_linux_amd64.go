package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// call is a system call in progress, which holds the kernel's lock. Its arguments may point into a stack, so
// neither a call nor what it returns may be stored in the heap.
type call struct {
	*seeded.SystemCall
	kernel  *Kernel
	process *Process
	// request is nil unless the process is a guest.
	request *seeded.Request
}

// A handler answers a system call.
type handler func(call) (int, error)

// syscallEntry is a row of the table of system calls. Without a handler, the call is unsupported.
type syscallEntry struct {
	name    string
	handler handler
	seeded.Signature
}

func simulatedCall(name string, h handler, parameters ...seeded.Parameter) syscallEntry {
	e := syscallEntry{name: name, handler: h}
	copy(e.Parameters[:], parameters)
	return e
}

// harmlessCall returns the entry of a call that is passed on to the real kernel. It needs parameters
// only if the call is on a descriptor, since a guest cannot make such a call itself.
func harmlessCall(name string, parameters ...seeded.Parameter) syscallEntry {
	e := simulatedCall(name, call.PassOn, parameters...)
	e.IsHarmless = parameters == nil
	return e
}

func unsupportedCall(name string) syscallEntry { return syscallEntry{name: name} }

func (k *Kernel) SystemCall(raw *seeded.SystemCall) (result, errno uintptr) {
	return asRegisters(k.handleSyscall(seeded.Current(), raw))
}

func asRegisters(n int, err error) (result, errno uintptr) {
	if err != nil {
		return ^uintptr(0), uintptr(errnoOf(err))
	}
	return uintptr(n), 0
}

func (k *Kernel) handleSyscall(caller seeded.Process, raw *seeded.SystemCall) (int, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return entryOf(raw.Number, false).dispatchCall(call{SystemCall: raw, kernel: k, process: cmp.Or(k.processes[caller], &k.harness)})
}

func (e *syscallEntry) dispatchCall(c call) (int, error) {
	if e.handler == nil {
		return 0, c.refuseUnsupported("the system call "+cmp.Or(e.name, fmt.Sprint(c.Number)), syscall.ENOSYS)
	}
	return e.handler(c)
}

func errnoOf(err error) syscall.Errno {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	if errors.Is(err, net.ErrClosed) {
		return syscall.EAGAIN // package net then asks Poll
	}
	return syscall.EIO
}

func (c call) isOfNode() bool { return c.process != &c.kernel.harness }

func (c call) reportRemark(text, example string) {
	if c.isOfNode() && !c.process.ended {
		c.remarkAlways(text, example)
	}
}

// remarkAlways also does so for a caller that is no running node.
func (c call) remarkAlways(text, example string) {
	caller, _ := c.describeCaller()
	c.kernel.reportRemarkOnce(Remark{Text: text, Example: example, Caller: caller})
}

// describeCaller returns what the methods of seeded.Stack say of the goroutine that has made the call.
func (c call) describeCaller() (programCaller string, preparesChild bool) {
	if c.request != nil {
		return c.process.guest.DescribeCaller(c.request)
	}
	stack := seeded.OwnStack()
	return stack.ProgramCaller(), stack.PreparesChild()
}

// refuseUnsupported tells the user of something unsupported, and returns the error of a kernel that lacks it.
func (c call) refuseUnsupported(what string, errno syscall.Errno) error {
	c.remarkAlways(what+" is not simulated, and has failed with "+unix.ErrnoName(errno), "")
	return errno
}

// withLockReleased releases the kernel's lock while it calls a function that may wait.
func (k *Kernel) withLockReleased(f func()) {
	k.mu.Unlock()
	defer k.mu.Lock()
	f()
}

// asNode calls a function as a part of the caller's node, which gives it that node's clock and identifier. It may wait.
func (c call) asNode(f func()) { c.kernel.withLockReleased(func() { seeded.AsNode(f) }) }

// intArg returns an argument that C declares as int.
func (c call) intArg(i int) int { return int(int32(c.Args[i])) }

// bytesArg returns an argument whose length is the next one.
func (c call) bytesArg(i int) []byte { return sliceAt[byte](c, i) }

func sliceAt[T any](c call, i int) []T {
	if c.Pointer(i) == nil {
		return nil
	}
	return unsafe.Slice((*T)(c.Pointer(i)), uint32(c.Args[i+1]))
}

// storeResult writes a result to an argument, unless that is nil.
func storeResult[T any](c call, i int, value T) {
	if p := (*T)(c.Pointer(i)); p != nil {
		*p = value
	}
}

// stringArg returns an argument that ends with a zero.
func (c call) stringArg(i int) string { return unix.BytePtrToString((*byte)(c.Pointer(i))) }

// buffers is the caller's memory for a read or a write. It has a single buffer or a vector.
type buffers struct {
	single []byte
	vector []unix.Iovec
}

// ioBuffers returns the caller's memory for a read or write call: a vector for calls such as readv, and
// otherwise a single buffer.
func (c call) ioBuffers() buffers {
	switch c.Number {
	case unix.SYS_READV, unix.SYS_PREADV, unix.SYS_PREADV2, unix.SYS_WRITEV, unix.SYS_PWRITEV, unix.SYS_PWRITEV2:
		return buffers{vector: sliceAt[unix.Iovec](c, 1)}
	}
	return buffers{single: c.bytesArg(1)}
}

// joinedBytes returns the single buffer itself, or a copy of the vector's.
func (b buffers) joinedBytes() []byte {
	all := b.single
	for _, part := range b.vector {
		all = append(all, unsafe.Slice(part.Base, part.Len)...)
	}
	return all
}

// copyFrom copies data into the buffers, and returns how many bytes have fitted.
func (b buffers) copyFrom(data []byte) int {
	n := copy(b.single, data)
	for _, part := range b.vector {
		n += copy(unsafe.Slice(part.Base, part.Len), data[n:])
	}
	return n
}
