//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The wrapper is here and not a command, so that it also works in tests and in users' programs.
// During init the goroutine stays on its thread, which alone gets the filter.
func init() {
	if len(os.Args) < 2 || os.Args[1] != wrapFlag {
		return
	}
	debug.SetGCPercent(-1) // the collector may write, and nobody answers yet
	var err error
	if len(os.Args) < 4 { // see Find
		var listener int
		if listener, err = installFilter(); err == nil {
			unix.Close(listener)
			unix.Exit(0)
		}
	} else {
		err = become(os.Args[2], os.Args[3:])
	}
	fmt.Fprintln(os.Stderr, err)
	unix.Exit(127)
}

// Find returns why programs on this machine cannot have a Disk, or nil if they can.
func Find(ctx context.Context) error {
	if out, err := exec.CommandContext(ctx, "/proc/self/exe", wrapFlag).CombinedOutput(); err != nil {
		return fmt.Errorf("disk faults need Linux 5.19 or newer, and no other seccomp listener around stalemate: %s (%w)", strings.TrimSpace(string(out)), err)
	}
	return nil
}

// socketName is the disk's socket in Config.Control.
const socketName = "disk.sock"

// become replaces this program with a command under the filter.
func become(control string, command []string) error {
	path, err := exec.LookPath(command[0])
	if err != nil {
		return err
	}
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err == nil {
		err = unix.Connect(socket, &unix.SockaddrUnix{Name: control + "/" + socketName})
	}
	if err != nil {
		return fmt.Errorf("disk faults need stalemate and its nodes on one kernel: %w", err)
	}
	listener, err := installFilter()
	if err != nil {
		return err
	}
	err = unix.Sendmsg(socket, []byte{0}, unix.UnixRights(listener), nil, 0)
	unix.Close(listener)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s: %w", path, syscall.Exec(path, command, os.Environ()))
}

// installFilter filters the calls of this thread, and returns the listener.
func installFilter() (int, error) {
	const (
		load    = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		ifEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		ifAny   = unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K
		answer  = unix.BPF_RET | unix.BPF_K
		missing = unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)
		x32     = 1 << 30
	)
	arch := uint32(unix.AUDIT_ARCH_X86_64)
	if runtime.GOARCH == "arm64" {
		arch = unix.AUDIT_ARCH_AARCH64
	}
	// Whatever could sync unseen is missing: calls of other architectures, and asynchronous I/O.
	code := []unix.SockFilter{
		{Code: load, K: 4}, {Code: ifEqual, K: arch, Jt: 1}, {Code: answer, K: missing},
		{Code: load, K: 0}, {Code: ifAny, K: x32, Jf: 1}, {Code: answer, K: missing},
		{Code: ifEqual, K: unix.SYS_IO_URING_SETUP, Jf: 1}, {Code: answer, K: missing},
		{Code: ifEqual, K: unix.SYS_IO_SETUP, Jf: 1}, {Code: answer, K: missing},
	}
	for number := range signatures {
		code = append(code, unix.SockFilter{Code: ifEqual, K: number, Jf: 1}, unix.SockFilter{Code: answer, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	code = append(code, unix.SockFilter{Code: answer, K: unix.SECCOMP_RET_ALLOW})
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, os.NewSyscallError("prctl", err)
	}
	// As on a real disk, only a fatal signal ends the wait of a call that we have received.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	program := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	listener, _, errno := unix.RawSyscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return 0, os.NewSyscallError("seccomp", errno)
	}
	return int(listener), nil
}
