//go:build unix

package background

import "syscall"

// DetachedProcAttr keeps the signals of a terminal or a process group from reaching a child.
func DetachedProcAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
