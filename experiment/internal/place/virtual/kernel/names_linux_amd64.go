package kernel

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/memdisk"
)

// The calls in this file go to the real kernel first, and to the mirror if they have succeeded. The mirror fails
// only for a file that has come to the directory in another way, as from C code. Faults do not reach such a file.

// pathOf returns the absolute path of an open file, without symbolic links.
func pathOf(fd int) string {
	name, _ := os.Readlink("/proc/self/fd/" + strconv.Itoa(fd)) // without one it is in no directory
	return name
}

func isWithin(dir, name string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// inMirror returns the name that a path has in the mirror, or "" if it is outside the process's directory.
func (p *Process) inMirror(name string) string {
	if !isWithin(p.Dir, name) {
		return ""
	}
	return memdisk.MirrorRoot + name[len(p.Dir):]
}

// mirrorAt is like inMirror for a name that is relative to an open directory, and need not exist.
func (p *Process) mirrorAt(dir int, name string) string {
	parent, base := path.Split(strings.TrimRight(name, "/"))
	fd, err := unix.Openat(dir, cmp.Or(parent, "."), unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return ""
	}
	defer unix.Close(fd)
	return p.inMirror(path.Join(pathOf(fd), base))
}

// named returns the name in the mirror for a directory and a name among the arguments.
func (c call) named(i int) string { return c.process.mirrorAt(c.number(i), c.text(i+1)) }

func (c call) open() (int, error) {
	p := c.process
	if p.ended && c.named(0) != "" {
		return 0, syscall.EROFS
	}
	f := &openFile{owner: p, flags: c.number(2)}
	c.Args[2] &^= unix.O_SYNC | unix.O_DIRECT
	fd, err := c.PassOn()
	if err != nil {
		return 0, err
	}
	name := pathOf(fd)
	if isWithin("/proc", name) || isWithin("/sys", name) { // they differ from play to play
		return 0, cmp.Or[error](unix.Close(fd), syscall.ENOENT)
	}
	f.random = name == "/dev/urandom" || name == "/dev/random"
	if mirrored := p.inMirror(name); mirrored != "" && !p.ended {
		flags := f.flags & (unix.O_ACCMODE | unix.O_APPEND | unix.O_TRUNC)
		if f.flags&unix.O_CREAT != 0 && isEmpty(fd) {
			flags |= unix.O_CREAT
		}
		f.mirror, _ = p.Files.OpenFile(mirrored, flags, fs.FileMode(c.Args[3]))
	}
	c.kernel.addFile(fd, f)
	return fd, nil
}

func isEmpty(fd int) bool {
	var s unix.Stat_t
	return unix.Fstat(fd, &s) == nil && s.Size == 0
}

// changeName answers the calls that change what one name stands for.
func (c call) changeName() (int, error) {
	var name string
	switch c.Number {
	case unix.SYS_SYMLINKAT:
		name = c.named(1)
	case unix.SYS_TRUNCATE:
		target, _ := filepath.EvalSymlinks(c.text(0)) // the call reports that
		name = c.process.mirrorAt(unix.AT_FDCWD, target)
	default:
		name = c.named(0)
	}
	if name != "" && c.process.ended {
		return 0, syscall.EROFS
	}
	_, err := c.PassOn()
	if err == nil && name != "" {
		_ = c.changeMirror(name)
	}
	return 0, err
}

func (c call) changeMirror(name string) error {
	files := c.process.Files
	switch c.Number {
	case unix.SYS_MKDIRAT:
		return files.Mkdir(name, fs.FileMode(c.Args[2]))
	case unix.SYS_UNLINKAT:
		return files.RemoveAll(name)
	case unix.SYS_SYMLINKAT:
		return files.Spare(name)
	case unix.SYS_UTIMENSAT:
		times := (*[2]unix.Timespec)(c.Pointer(2))
		if times == nil || times[1].Nsec >= int64(time.Second) { // which stands for no time
			return nil
		}
		return files.Chtimes(name, time.Time{}, time.Unix(times[1].Unix()))
	}
	f, err := files.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return f.Truncate(int64(c.Args[1]))
}

func (c call) renameOrLink() (int, error) {
	from := c.named(0)
	to := c.named(2)
	switch {
	case from == "" && to == "":
		return c.PassOn()
	case c.process.ended:
		return 0, syscall.EROFS
	case c.Number == unix.SYS_RENAMEAT2 && c.number(4)&^unix.RENAME_NOREPLACE != 0:
		return 0, syscall.EINVAL // as on a file system that cannot exchange names
	}
	if _, err := c.PassOn(); err != nil {
		return 0, err
	}
	files := c.process.Files
	repeat := files.Rename
	if c.Number == unix.SYS_LINKAT {
		repeat = files.Link
	}
	if from != "" && to != "" && repeat(from, to) == nil {
		return 0, nil
	}
	if c.Number != unix.SYS_LINKAT {
		_ = files.RemoveAll(from)
	}
	if to != "" { // it has come from elsewhere
		_ = files.RemoveAll(to)
		_ = files.Spare(to)
	}
	return 0, nil
}

func (c call) statName() (int, error) {
	var info fs.FileInfo
	if name := c.named(0); name != "" {
		info, _ = c.process.Files.Stat(name)
	}
	return c.stat(2, info)
}

// readDirectory sorts the entries, whose order differs between file systems.
func (c call) readDirectory() (int, error) {
	const lengthAt, nameAt = unsafe.Offsetof(unix.Dirent{}.Reclen), unsafe.Offsetof(unix.Dirent{}.Name)
	n, err := c.PassOn()
	var entries [][]byte
	for rest := append([]byte(nil), c.bytes(1)[:n]...); len(rest) > 0; {
		length := binary.NativeEndian.Uint16(rest[lengthAt:])
		entries = append(entries, rest[:length])
		rest = rest[length:]
	}
	slices.SortFunc(entries, func(a, b []byte) int { return bytes.Compare(a[nameAt:], b[nameAt:]) })
	return copy(c.bytes(1), bytes.Join(entries, nil)), err
}
