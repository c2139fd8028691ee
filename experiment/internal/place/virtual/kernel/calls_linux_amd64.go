package kernel

import (
	"errors"
	"net"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/memnet"
	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

// descriptors are those of all processes, since a package variable may pass one from node to node.
type descriptors struct {
	// sockets has that of the descriptor seeded.FirstSocket first. No number is used twice, and closed ones are nil.
	sockets  []*socket
	files    map[int]*openFile
	mappings []mapping
}

// call is a system call in progress, which holds the kernel's lock. Its arguments may point into a stack, so
// neither a call nor what it returns may be stored in the heap.
type call struct {
	*seeded.SystemCall
	kernel *Kernel
	// process is nil for stalemate itself.
	process *Process
}

func (k *Kernel) SystemCall(raw *seeded.SystemCall) (result, errno uintptr) {
	k.mu.Lock()
	defer k.mu.Unlock()
	n, err := call{raw, k, k.processes[seeded.Current()]}.answer()
	if err != nil {
		return ^uintptr(0), uintptr(errnoOf(err))
	}
	return uintptr(n), 0
}

func errnoOf(err error) syscall.Errno {
	switch errno, isErrno := errors.AsType[syscall.Errno](err); {
	case isErrno:
		return errno
	case errors.Is(err, memnet.ErrNoInput), errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, net.ErrClosed):
		return syscall.EAGAIN // package net then asks Poll
	}
	return syscall.EIO
}

// unlocked calls a function that may wait.
func (k *Kernel) unlocked(f func()) {
	k.mu.Unlock()
	defer k.mu.Lock()
	f()
}

func (c call) answer() (int, error) {
	switch {
	case c.Number == unix.SYS_SENDFILE, c.Number == unix.SYS_SPLICE, c.Number == unix.SYS_COPY_FILE_RANGE:
		return 0, syscall.EINVAL // Go then reads and writes
	case c.Number == unix.SYS_SOCKET:
		return c.newSocket()
	case seeded.IsSocket(c.Args[0]):
		return c.onSocket()
	case c.process == nil:
		return c.onFile()
	}
	switch c.Number {
	case unix.SYS_OPENAT:
		return c.open()
	case unix.SYS_MKDIRAT, unix.SYS_UNLINKAT, unix.SYS_SYMLINKAT, unix.SYS_TRUNCATE, unix.SYS_UTIMENSAT:
		return c.changeName()
	case unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_LINKAT:
		return c.renameOrLink()
	case unix.SYS_NEWFSTATAT:
		return c.statName()
	case unix.SYS_GETDENTS64:
		return c.readDirectory()
	case unix.SYS_MMAP:
		return c.mapMemory()
	case unix.SYS_MUNMAP:
		return c.unmapMemory()
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		return c.syncAll()
	case unix.SYS_MSYNC, unix.SYS_SYNC_FILE_RANGE: // the first is for spared files, and the second makes nothing durable
		return 0, nil
	case unix.SYS_UNAME, unix.SYS_SYSINFO, unix.SYS_STATFS, unix.SYS_FSTATFS, unix.SYS_GETRUSAGE:
		return c.describeMachine()
	}
	return c.onFile()
}

// number returns an argument that C declares as int.
func (c call) number(i int) int { return int(int32(c.Args[i])) }

// bytes returns an argument whose length is the next one.
func (c call) bytes(i int) []byte { return unsafe.Slice((*byte)(c.Pointer(i)), c.Args[i+1]) }

// text returns an argument that ends with a zero.
func (c call) text(i int) string { return unix.BytePtrToString((*byte)(c.Pointer(i))) }

// written returns a copy of the data of write, writev or a call like them.
func (c call) written() []byte {
	if c.Number == unix.SYS_WRITEV || c.Number == unix.SYS_PWRITEV {
		return gather((*unix.Iovec)(c.Pointer(1)), c.number(2))
	}
	return append([]byte(nil), c.bytes(1)...)
}

func gather(first *unix.Iovec, count int) (all []byte) {
	for _, part := range unsafe.Slice(first, count) {
		all = append(all, unsafe.Slice(part.Base, part.Len)...)
	}
	return all
}

// describeMachine gives answers that are the same in each play.
func (c call) describeMachine() (int, error) {
	const memory, block, blocks = 16 << 30, 4096, 1 << 26
	if _, err := c.PassOn(); err != nil {
		return 0, err
	}
	switch c.Number {
	case unix.SYS_UNAME:
		name := (*unix.Utsname)(c.Pointer(0)).Nodename[:]
		clear(name)
		copy(name[:len(name)-1], c.process.Hostname)
	case unix.SYS_SYSINFO:
		*(*unix.Sysinfo_t)(c.Pointer(0)) = unix.Sysinfo_t{Totalram: memory, Freeram: memory / 2, Unit: 1}
	case unix.SYS_GETRUSAGE:
		*(*unix.Rusage)(c.Pointer(1)) = unix.Rusage{}
	default:
		*(*unix.Statfs_t)(c.Pointer(1)) = unix.Statfs_t{
			Type: unix.EXT4_SUPER_MAGIC, Bsize: block, Frsize: block, Namelen: unix.NAME_MAX,
			Blocks: blocks, Bfree: blocks / 2, Bavail: blocks / 2, Files: blocks, Ffree: blocks / 2,
		}
	}
	return 0, nil
}
