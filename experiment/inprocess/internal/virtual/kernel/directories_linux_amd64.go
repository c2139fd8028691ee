package kernel

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// readDirectory lists a directory in the order of its names, since the real order differs between file systems.
func (c call) readDirectory(f *openFile) (n int, err error) {
	if f.opener == nil { // nothing can be kept for the next call
		return c.PassOn()
	}
	if len(f.unlisted) == 0 {
		if f.unlisted, err = sortedEntries(c.intArg(0)); err != nil {
			return 0, err
		}
	}
	buffer := c.bytesArg(1)
	for len(f.unlisted) > 0 && n+len(f.unlisted[0]) <= len(buffer) {
		n += copy(buffer[n:], f.unlisted[0])
		f.unlisted = f.unlisted[1:]
	}
	if n == 0 && len(f.unlisted) > 0 {
		return 0, syscall.EINVAL
	}
	return n, nil
}

// sortedEntries reads a real directory to its end. Each entry is a struct linux_dirent64.
func sortedEntries(fd int) (entries [][]byte, _ error) {
	const lengthAt, nameAt = unsafe.Offsetof(unix.Dirent{}.Reclen), unsafe.Offsetof(unix.Dirent{}.Name)
	var buffer [4096]byte
	for {
		n, err := unix.Getdents(fd, buffer[:])
		if n <= 0 {
			slices.SortFunc(entries, func(a, b []byte) int { return bytes.Compare(a[nameAt:], b[nameAt:]) })
			return entries, err
		}
		for rest := slices.Clone(buffer[:n]); len(rest) > 0; {
			length := binary.NativeEndian.Uint16(rest[lengthAt:])
			entries = append(entries, rest[:length])
			rest = rest[length:]
		}
	}
}

// seek answers lseek, which also rewinds a directory.
func (c call) seek(f *openFile) (int, error) {
	if c.intArg(2) == io.SeekStart {
		f.unlisted = nil
	}
	return c.PassOn()
}
