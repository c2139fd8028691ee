package kubernetes

import "syscall"

// background keeps Ctrl-C from kubectl.
func background() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
