package place

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
)

// removeAtEnd is a shell script that removes a folder when its input ends, which it does with this program. It tries
// again, since the nodes may still write for a moment.
const removeAtEnd = `read -r _; rm -rf "$1"; sleep 1; rm -rf "$1"`

// PrivateFolder creates a temporary folder that only this user can read. It is removed by remove, or when this
// program dies.
func PrivateFolder() (dir string, remove func(), err error) {
	if dir, err = os.MkdirTemp("", "stalemate-private-"); err != nil {
		return "", nil, err
	}
	cmd := exec.Command("/bin/sh", "-c", removeAtEnd, "sh", dir)
	cmd.SysProcAttr = detachedProcAttr()
	if _, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", nil, errors.Join(fmt.Errorf("the watchdog of %s: %w", dir, err), os.Remove(dir))
	}
	return dir, func() {
		_ = os.RemoveAll(dir) // what a container has written may belong to another user
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}, nil
}
