//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"syscall"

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
	if len(os.Args) < 5 { // see Find
		var listener int
		if listener, err = installFilter(holdFiles + holdDials); err == nil {
			unix.Close(listener)
			unix.Exit(0)
		}
	} else {
		err = execUnderFilter(os.Args[2], os.Args[3], os.Args[4:])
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

// execUnderFilter replaces this program with a command under the filter.
func execUnderFilter(control, held string, command []string) error {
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
	listener, err := installFilter(held)
	if err != nil {
		return err
	}
	err = unix.Sendmsg(socket, []byte{0}, unix.UnixRights(listener), nil, unheldFlag)
	unix.Close(listener)
	if err != nil {
		return err
	}
	_, _ = unix.Write(-1, nil) // waits for the disk, so that its start is over before the command can fork
	return fmt.Errorf("%s: %w", path, syscall.Exec(path, command, os.Environ()))
}
