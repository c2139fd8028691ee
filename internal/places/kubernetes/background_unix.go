//go:build unix && !linux

package kubernetes

import "syscall"

// backgroundProcAttr keeps Ctrl-C from kubectl. If this program is killed, kubectl ends with its next output.
func backgroundProcAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
