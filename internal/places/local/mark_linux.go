package local

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// applyTo marks a process that has just started, with a limit that Linux keeps but does not enforce.
// If that fails or comes too late for a child, the environment still has the mark.
func (m mark) applyTo(pid int) {
	var limit unix.Rlimit
	if m != 0 && unix.Getrlimit(unix.RLIMIT_LOCKS, &limit) == nil {
		limit.Cur = uint64(m)
		set := func() error { return unix.Prlimit(pid, unix.RLIMIT_LOCKS, &limit, nil) }
		if errors.Is(set(), unix.EPERM) && os.Getuid() == 0 {
			_ = withNobodysIDs(set)
		}
	}
}

// withNobodysIDs calls do on a thread whose real user and group are set to the ids of Nobody. In a
// container even root may set limits only for processes with its own real ids.
func withNobodysIDs(do func() error) error {
	uid, gid, err := Nobody()
	if err != nil {
		return err
	}
	setReal := func(uid, gid int) { // unlike syscall.Setresuid, of this thread alone
		const same = ^uintptr(0)
		_, _, _ = unix.RawSyscall(unix.SYS_SETRESGID, uintptr(gid), same, same)
		_, _, _ = unix.RawSyscall(unix.SYS_SETRESUID, uintptr(uid), same, same)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer setReal(os.Getuid(), os.Getgid())
	setReal(uid, gid)
	return do()
}

// isOn reports whether a process has this mark.
func (m mark) isOn(pid int) bool {
	has := func(file string) bool {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
		return bytes.Contains(text, []byte(m.String()))
	}
	return m != 0 && (has("limits") || has("environ"))
}
