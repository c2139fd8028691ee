//go:build unix

package place

import "syscall"

// detachedProcAttr keeps the signals of a terminal or a process group from reaching a child.
func detachedProcAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
