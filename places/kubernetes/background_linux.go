package kubernetes

import "syscall"

// background makes kubectl end with this program, but not with Ctrl-C, after which faults are still healed.
func background() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
