//go:build !unix

package runcmd

import "io/fs"

// diskUsage returns the disk space that a file takes, in bytes. Outside Unix the number of
// allocated blocks is not available, so this is the file's length.
func diskUsage(info fs.FileInfo) int64 { return info.Size() }
