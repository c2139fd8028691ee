//go:build linux && (amd64 || arm64)

package disk

import (
	"os"
	"runtime"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Instructions of a filter, and the places in the kernel's struct seccomp_data that they load.
const (
	load    = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
	ifEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	ifAny   = unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K
	answer  = unix.BPF_RET | unix.BPF_K

	atNumber, atArch, atArguments = 0, 4, 16
)

var (
	allow  = unix.SockFilter{Code: answer, K: unix.SECCOMP_RET_ALLOW}
	hold   = unix.SockFilter{Code: answer, K: unix.SECCOMP_RET_USER_NOTIF}
	refuse = unix.SockFilter{Code: answer, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)}
)

// seccompFilter returns the code that holds the calls which some letters stand for.
func seccompFilter(held string) []unix.SockFilter {
	files := strings.Contains(held, holdFiles)
	const x32 = 1 << 30
	arch := uint32(unix.AUDIT_ARCH_X86_64)
	if runtime.GOARCH == "arm64" {
		arch = unix.AUDIT_ARCH_AARCH64
	}
	// On a disk, whatever could sync unseen is missing: calls of other architectures, and asynchronous I/O.
	unseen := allow
	if files {
		unseen = refuse
	}
	code := []unix.SockFilter{
		{Code: load, K: atArch}, {Code: ifEqual, K: arch, Jt: 1}, unseen,
		{Code: load, K: atNumber}, {Code: ifAny, K: x32, Jf: 1}, unseen,
	}
	on := func(number uint32, then ...unix.SockFilter) {
		code = append(append(code, unix.SockFilter{Code: ifEqual, K: number, Jf: uint8(len(then))}), then...)
	}
	if files {
		on(unix.SYS_IO_URING_SETUP, refuse)
		on(unix.SYS_IO_SETUP, refuse)
		argument := func(i int) unix.SockFilter { return unix.SockFilter{Code: load, K: atArguments + 8*uint32(i)} }
		for number, s := range signatures {
			switch {
			case s.flags != 0:
				on(number, argument(s.flags), unix.SockFilter{Code: ifAny, K: changingOpenFlags, Jf: 1}, hold, allow)
			case s.kind == mapsFile: // if it is writable and shared, and has a file
				on(number, argument(2), unix.SockFilter{Code: ifAny, K: unix.PROT_WRITE, Jf: 4},
					argument(3), unix.SockFilter{Code: ifAny, K: unix.MAP_SHARED, Jf: 2},
					unix.SockFilter{Code: ifAny, K: unix.MAP_ANONYMOUS, Jt: 1}, hold, allow)
			default:
				on(number, hold)
			}
		}
	}
	if strings.Contains(held, holdDials) {
		on(unix.SYS_SENDMSG, unix.SockFilter{Code: load, K: atArguments + 8*2}, unix.SockFilter{Code: ifAny, K: unheldFlag, Jf: 1}, allow, hold)
		for number, arg := range addressArguments { // unless both halves of the pointer are 0
			at := atArguments + 8*uint32(arg)
			on(number, unix.SockFilter{Code: load, K: at}, unix.SockFilter{Code: ifEqual, Jf: 3},
				unix.SockFilter{Code: load, K: at + 4}, unix.SockFilter{Code: ifEqual, Jf: 1}, allow, hold)
		}
	}
	return append(code, allow)
}

// installFilter filters the calls of this thread, and returns the listener.
func installFilter(held string) (int, error) {
	// As on a real disk, only a fatal signal ends the wait of a call that we have received.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	code := seccompFilter(held)
	program := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	install := func() (int, unix.Errno) {
		listener, _, errno := unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
		return int(listener), errno
	}
	listener, errno := install()
	if errno == unix.EACCES { // only an administrator may keep set-user-ID programs working
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			return 0, os.NewSyscallError("prctl", err)
		}
		listener, errno = install()
	}
	if errno != 0 {
		return 0, os.NewSyscallError("seccomp", errno)
	}
	return listener, nil
}
