package place

import "syscall"

// detachedProcAttr keeps an interrupt typed at the console from reaching a child.
func detachedProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
