package background

import "syscall"

// DetachedProcAttr keeps an interrupt typed at the console from reaching a child.
func DetachedProcAttr() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
