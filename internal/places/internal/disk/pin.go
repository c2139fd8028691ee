//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"io/fs"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// inode identifies a file under all its names. Once the file is gone, another may get the same.
type inode struct{ device, number uint64 }

func inodeOf(stat *unix.Stat_t) inode { return inode{stat.Dev, stat.Ino} }

// pin is a descriptor that follows a file or folder through renames, and keeps its inode from
// being used again. It needs no permission on the file.
type pin int

const noPin pin = -1

func pinPath(path string, flags int) (pin, error) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_CLOEXEC|flags, 0)
	if err != nil {
		return noPin, err
	}
	return pin(fd), nil
}

// path returns a path that leads to the file.
func (p pin) path() string { return "/proc/self/fd/" + strconv.Itoa(int(p)) }

// stat returns zeros for noPin.
func (p pin) stat() *unix.Stat_t {
	var stat unix.Stat_t
	_ = unix.Fstat(int(p), &stat)
	return &stat
}

func (p pin) isDeleted() bool { return p.stat().Nlink == 0 }

func (p pin) close() {
	if p != noPin {
		unix.Close(int(p))
	}
}

// open opens the file. If its mode forbids that, the mode is changed for a moment.
func (p pin) open(flags int) (*os.File, error) {
	f, err := os.OpenFile(p.path(), flags, 0)
	if !errors.Is(err, fs.ErrPermission) {
		return f, err
	}
	mode := p.stat().Mode &^ unix.S_IFMT
	if unix.Chmod(p.path(), mode|0o600) != nil {
		return nil, err
	}
	defer func() { _ = unix.Chmod(p.path(), mode) }() // it has just worked
	return os.OpenFile(p.path(), flags, 0)
}
