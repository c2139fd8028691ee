package kubernetes

import "syscall"

// backgroundProcAttr makes kubectl end with this program, but not with Ctrl-C, after which faults are still healed.
func backgroundProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
