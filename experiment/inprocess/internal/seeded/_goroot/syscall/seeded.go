package syscall

import (
	guest "internal/seeded"
	"runtime"
	"unsafe"
)

//go:nosplit
//go:norace
func seededCall(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	result, errno := runtime.SeededSystemCall(number, a1, a2, a3, a4, a5, a6)
	return result, 0, Errno(errno)
}

func seededGettimeofday(tv *Timeval) Errno {
	_, _, err := RawSyscall(SYS_GETTIMEOFDAY, uintptr(unsafe.Pointer(tv)), 0, 0)
	return err
}

// SeededFcntl is for packages os and net, whose own fcntl goes through the runtime.
func SeededFcntl(fd, cmd, arg int) (int, error) { return fcntl(fd, cmd, arg) }

// seededForkExec starts the child of a guest. The guest first opens its own copies of the files that
// the child inherits.
func seededForkExec(argv0 string, argv []string, attr ProcAttr) (pid int, err error) {
	attr.Files = append([]uintptr(nil), attr.Files...)
	for i, fd := range attr.Files {
		if int(fd) < guest.FirstHostFile {
			continue
		}
		own, errno := guest.Borrow(fd)
		if errno != 0 {
			return 0, Errno(errno)
		}
		defer guest.AsKernel(func() { Close(int(own)) })
		attr.Files[i] = own
	}
	guest.AsKernel(func() { pid, err = forkExec(argv0, argv, &attr) })
	return pid, err
}
