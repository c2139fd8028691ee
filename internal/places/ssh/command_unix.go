//go:build unix

package ssh

import (
	"context"
	"os/exec"
)

// sshCommand returns an ssh that ignores Ctrl-C, after which faults are still healed. It stays in the foreground of the
// terminal, since it may ask for a passphrase.
func sshCommand(ctx context.Context, args []string) (*exec.Cmd, error) {
	path, err := exec.LookPath("ssh")
	return exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `trap "" INT; exec "$0" "$@"`, path}, args...)...), err
}
