//go:build unix

package runcmd

import (
	"io/fs"
	"syscall"
)

// diskUsage returns the disk space that a file takes, in bytes. It counts allocated blocks instead
// of the length, because the logs and indexes of many servers are sparse files.
func diskUsage(info fs.FileInfo) int64 {
	const blockSize = 512
	return info.Sys().(*syscall.Stat_t).Blocks * blockSize
}
