//go:build linux || darwin

package memdisk

import "syscall"

// syncFlags make each write durable. On macOS, O_SYNC does not include O_DSYNC.
const syncFlags = syscall.O_SYNC | syscall.O_DSYNC
