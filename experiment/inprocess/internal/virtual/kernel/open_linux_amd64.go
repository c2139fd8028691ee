package kernel

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

const (
	// simulatedFlags have their effect in the mirror, and would only slow the real file.
	simulatedFlags = unix.O_SYNC | unix.O_DIRECT
	// largeFileFlag is O_LARGEFILE as the kernel and musl have it.
	largeFileFlag  = 0o100000
	supportedFlags = simulatedFlags | largeFileFlag | unix.O_ACCMODE | unix.O_APPEND | unix.O_CLOEXEC | unix.O_CREAT | unix.O_DIRECTORY |
		unix.O_EXCL | unix.O_NOATIME | unix.O_NOCTTY | unix.O_NOFOLLOW | unix.O_NONBLOCK | unix.O_PATH | unix.O_TMPFILE | unix.O_TRUNC
)

// openHandler returns the handler of open or openat.
func openHandler(a pathArgument) handler {
	return func(c call) (int, error) {
		return c.open(a, unix.OpenHow{Flags: uint64(c.intArg(a.name + 1)), Mode: uint64(c.Args[a.name+2])})
	}
}

func (c call) create() (int, error) {
	return c.open(pathIn(0), unix.OpenHow{Flags: unix.O_CREAT | unix.O_WRONLY | unix.O_TRUNC, Mode: uint64(c.Args[1])})
}

// openWithHow answers openat2.
func (c call) openWithHow() (int, error) {
	return c.open(dirAndPathIn(0), *(*unix.OpenHow)(c.Pointer(2)))
}

func accessOf(flags int) pathAccess {
	switch {
	case flags&(unix.O_ACCMODE|unix.O_CREAT|unix.O_TRUNC) == 0:
		return toRead
	case flags&unix.O_CREAT != 0 && flags&(unix.O_TRUNC|unix.O_EXCL) != 0:
		return toReplace
	}
	return toChange
}

func (c call) open(a pathArgument, how unix.OpenHow) (int, error) {
	f := &openFile{opener: c.process, flags: int(how.Flags)}
	if unknown := f.flags &^ supportedFlags; unknown != 0 {
		return 0, c.refuseUnsupported(fmt.Sprintf("open with the flags %#o", unknown), syscall.EINVAL)
	}
	if f.flags&unix.O_PATH != 0 { // Linux then ignores the others
		f.flags = unix.O_PATH
	}
	given := c.stringArg(a.name)
	if fd := slices.Index([]string{"/dev/stdin", "/dev/stdout", "/dev/stderr"}, given); c.isStandard(fd) {
		*c.SystemCall = seeded.SystemCall{Number: unix.SYS_FCNTL, Args: [6]uintptr{uintptr(fd), unix.F_DUPFD_CLOEXEC}}
		return c.addDescriptor(c.fileArg(0))
	}
	l := c.resolvePathArg(a, accessOf(f.flags))
	f.path = l.known
	switch {
	case c.process.ended && isWithin(c.process.Dir, l.realPath(false)):
		return 0, syscall.EROFS
	case how.Resolve != 0 && l.name != given:
		return 0, c.refuseUnsupported("openat2 with limits in the working directory", syscall.ENOSYS)
	}
	if accessOf(f.flags) != toRead {
		if err := c.protectSource(l.destinationPath()); err != nil {
			return 0, err
		}
	}
	fd, err := c.openReal(l, how)
	if err != nil {
		return 0, err
	}
	if err := c.classifyOpenedFile(fd, f, l); err != nil {
		return 0, cmp.Or(unix.Close(fd), err)
	}
	return c.addFile(fd, f)
}

func (c call) openReal(l location, how unix.OpenHow) (int, error) {
	if how.Mode == 0 {
		return l.open(how)
	}
	return c.withUmask(func() (int, error) { return l.open(how) })
}

func (l location) open(how unix.OpenHow) (int, error) {
	how.Flags &^= simulatedFlags
	if how.Resolve != 0 {
		return unix.Openat2(l.dir, l.name, &how)
	}
	return unix.Openat(l.dir, l.name, int(how.Flags), uint32(how.Mode))
}

// classifyOpenedFile looks at what has been opened, and gives it a mirror or whatever else stands in for it.
func (c call) classifyOpenedFile(fd int, f *openFile, l location) error {
	var info unix.Stat_t
	if err := unix.Fstat(fd, &info); err != nil {
		return err
	}
	name := pathOf(fd)
	m := c.kernel.mirrorOf(name)
	kind := info.Mode & unix.S_IFMT
	switch {
	case c.isOfNode() && (isWithin("/proc", name) || isWithin("/sys", name)): // they differ from play to play
		return c.refuseUnsupported("a file in /proc or /sys", syscall.ENOENT)
	case name == "/dev/urandom", name == "/dev/random":
		f.input = rand.Reader
	case m.owner != nil && (kind == unix.S_IFREG || kind == unix.S_IFDIR):
		f.owner = m.owner
		f.mirror = m.openAs(f.flags, &info)
	case kind == unix.S_IFIFO:
		f.pipes = c.newPipeFile().pipes
	case kind != unix.S_IFCHR && accessOf(f.flags) != toRead:
		c.remarkOnWriteOutside(l)
	case kind == unix.S_IFREG && l.inSource:
		c.remarkOnSource(l.name)
	}
	return nil
}

// openAs repeats in the mirror what an open has done to a real file.
func (m mirrorPath) openAs(flags int, info *unix.Stat_t) *memdisk.File {
	perm := fs.FileMode(info.Mode).Perm()
	if flags&unix.O_TMPFILE == unix.O_TMPFILE {
		return m.owner.Files.CreateUnnamed(perm)
	}
	if info.Size > 0 { // then it is not new, and the mirror cannot know its content
		flags &^= unix.O_CREAT
	}
	return m.owner.Files.OpenMirror(m.name, flags&(unix.O_CREAT|unix.O_TRUNC), perm)
}

// remarkOnWriteOutside does not show the temporary directory, whose path is a worker's own.
func (c call) remarkOnWriteOutside(l location) {
	name := l.known.name
	if temporary := cmp.Or(c.process.tempDir, os.TempDir()); isWithin(temporary, name) {
		name = "$TMPDIR" + name[len(temporary):]
	}
	c.reportRemark(wroteOutside, name)
}
