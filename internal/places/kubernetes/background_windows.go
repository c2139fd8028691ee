package kubernetes

import "syscall"

// backgroundProcAttr keeps Ctrl-C from kubectl.
func backgroundProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
