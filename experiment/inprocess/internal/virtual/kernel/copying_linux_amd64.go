package kernel

import (
	"io"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// The calls in this file copy from a file, by a read and a write.

// maxCopyBytes is how many bytes one call copies at most. Callers have to expect a part.
const maxCopyBytes = 1 << 20

// copyFrom reads a file at an offset, or with nil at its position. It advances that by what write has taken.
func copyFrom(fd int, offset *int64, count uintptr, write func([]byte) (int, error)) (int, error) {
	var info unix.Stat_t
	start, err := absoluteOffset(fd, offsetAt(offset))
	if err != nil || unix.Fstat(fd, &info) != nil || info.Mode&unix.S_IFMT != unix.S_IFREG {
		return 0, syscall.EINVAL
	}
	data := make([]byte, min(count, maxCopyBytes, uintptr(max(0, info.Size-start))))
	n, err := unix.Pread(fd, data, start)
	if err == nil {
		n, err = write(data[:n])
	}
	switch {
	case err != nil:
	case offset == nil:
		_, err = unix.Seek(fd, start+int64(n), io.SeekStart)
	default:
		*offset += int64(n)
	}
	return n, err
}

func offsetAt(offset *int64) int64 {
	if offset == nil {
		return atPosition
	}
	return *offset
}

func (c call) sendFileToFile(f *openFile) (int, error) {
	return copyFrom(c.intArg(1), (*int64)(c.Pointer(2)), c.Args[3], func(data []byte) (int, error) {
		if f.isWritable() && f.flags&unix.O_APPEND != 0 {
			return 0, syscall.EINVAL
		}
		return c.write(f, data, atPosition, f.flags)
	})
}

func (c call) sendFileToSocket(s *socket) (int, error) {
	return copyFrom(c.intArg(1), (*int64)(c.Pointer(2)), c.Args[3], func(data []byte) (int, error) {
		return c.send(s, data, nil, 0)
	})
}

func (c call) copyFileRange() (int, error) {
	from := c.intArg(0)
	c.Args[0] = c.Args[2] // which is where write expects it
	f := c.fileArg(0)
	var source, target unix.Stat_t
	_ = unix.Fstat(from, &source) // copyFrom reports that
	isFile := unix.Fstat(c.intArg(0), &target) == nil && target.Mode&unix.S_IFMT == unix.S_IFREG
	if !isFile || source.Ino == target.Ino || c.Args[5] != 0 {
		return 0, syscall.EINVAL // callers then read and write
	}
	if f.flags&unix.O_APPEND != 0 {
		return 0, syscall.EBADF
	}
	to := (*int64)(c.Pointer(3))
	n, err := copyFrom(from, (*int64)(c.Pointer(1)), c.Args[4], func(data []byte) (int, error) {
		return c.write(f, data, offsetAt(to), f.flags)
	})
	if err == nil && to != nil {
		*to += int64(n)
	}
	return n, err
}

// splice fails with the error after which package io reads and writes. Go itself splices only from a socket.
func (c call) splice() (int, error) {
	if seeded.IsSocket(c.Args[0]) || c.fileArg(0).unix != nil {
		return 0, syscall.EINVAL
	}
	return 0, c.refuseUnsupported("the system call splice", syscall.EINVAL)
}
