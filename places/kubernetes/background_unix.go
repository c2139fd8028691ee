//go:build unix && !linux

package kubernetes

import "syscall"

// background keeps Ctrl-C from kubectl. If this program is killed, kubectl ends with its next output.
func background() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
