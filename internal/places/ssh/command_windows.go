package ssh

import (
	"context"
	"os/exec"
	"syscall"
)

// sshCommand returns an ssh that does not get Ctrl-C, after which faults are still healed.
func sshCommand(ctx context.Context, args []string, _ lentTerminal) (*exec.Cmd, error) {
	cmd := exec.CommandContext(ctx, "ssh", args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
	return cmd, cmd.Err
}

// lentTerminal does nothing, since every process group may use the console.
type lentTerminal struct{}

func lendTerminal() lentTerminal { return lentTerminal{} }

func (lentTerminal) takeBack() {}
