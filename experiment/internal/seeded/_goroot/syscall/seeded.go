package syscall

import (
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
