//go:build unix

package ssh

import (
	"context"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// sshCommand returns an ssh in a process group of its own, so that faults can still be healed after Ctrl-C. Ignoring
// that signal would not do: the client of a shared connection handles it regardless, also the one for a jump host.
//
// It ignores Ctrl-Z, which would stop it with the terminal in its hands.
func sshCommand(ctx context.Context, args []string, terminal lentTerminal) (*exec.Cmd, error) {
	path, err := exec.LookPath("ssh")
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `trap "" TSTP; exec "$0" "$@"`, path}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if terminal.file != nil {
		cmd.SysProcAttr.Foreground = true
		cmd.SysProcAttr.Ctty = int(terminal.file.Fd())
	}
	return cmd, err
}

// lentTerminal is our terminal while an ssh logs in, since that may ask for a passphrase.
type lentTerminal struct {
	file  *os.File // nil unless this program is in the foreground of a terminal
	group int      // ours
}

// lendTerminal returns the terminal for sshCommand. The caller must call takeBack.
func lendTerminal() lentTerminal {
	file, err := os.Open("/dev/tty")
	if err != nil {
		return lentTerminal{}
	}
	group, _ := unix.Getpgid(0) // it cannot fail for the caller
	foreground, err := unix.IoctlGetInt(int(file.Fd()), unix.TIOCGPGRP)
	if err != nil || foreground != group {
		file.Close()
		return lentTerminal{}
	}
	signal.Ignore(syscall.SIGTTOU) // which would stop us when we take it back
	return lentTerminal{file: file, group: group}
}

func (t lentTerminal) takeBack() {
	if t.file == nil {
		return
	}
	defer t.file.Close()
	_ = unix.IoctlSetPointerInt(int(t.file.Fd()), unix.TIOCSPGRP, t.group) // it fails only if the terminal is gone
	// A program in our pipeline, such as less, has stopped if it has used the terminal meanwhile.
	_ = syscall.Kill(0, syscall.SIGCONT)
}
