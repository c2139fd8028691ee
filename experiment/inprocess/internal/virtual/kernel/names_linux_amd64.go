package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

// The calls in this file go to the real kernel first, and to the mirror if they have succeeded. The mirror fails
// only for a file that has come to the directory in another way, as from C code. Faults do not reach such a file.

// looksAt returns the handler of a call that only reads what is at a path.
func looksAt(a pathArgument) handler {
	return func(c call) (int, error) {
		c.resolvePathArg(a, toRead)
		return c.PassOn()
	}
}

// statHandler returns the handler of stat or a call like it, which has its result in an argument.
func statHandler(a pathArgument, result int) handler {
	return func(c call) (int, error) {
		return c.stat(result, c.kernel.datedMirror(c.resolvePathArg(a, toRead).realPath(false)))
	}
}

// datedMirror returns the mirror that has the time of a file's last change, or nil.
//
// A write of C code gives the file a real time, which differs between plays. So the first look at it afterwards gives
// both the file and its mirror the virtual time. rqlite tells by that time whether SQLite has changed its database.
func (k *Kernel) datedMirror(realPath string) *memdisk.File {
	m := k.mirrorOf(realPath)
	if m.owner == nil || !m.owner.Bypassed {
		return m.open()
	}
	file, err := os.Lstat(realPath)
	if err != nil || !file.Mode().IsRegular() {
		return m.open()
	}
	known, err := m.owner.Files.Stat(m.name)
	if err != nil {
		_ = m.owner.Files.Spare(m.name)
	}
	if err != nil || !known.ModTime().Equal(file.ModTime()) {
		_ = os.Chtimes(realPath, time.Time{}, time.Now())
		_ = m.owner.Files.Chtimes(m.name, time.Time{}, time.Now())
	}
	return m.open()
}

// changeTarget is a path that a call is about to change.
type changeTarget struct {
	location location
	mirrorPath
}

// resolveTarget finds the file that a call is about to change. It keeps a process that has ended from
// changing its directory. A change of a file follows a symbolic link.
func (c call) resolveTarget(a pathArgument, use pathAccess) (changeTarget, error) {
	l := c.resolvePathArg(a, use)
	name := l.realPath(use == toChange)
	if c.process.ended && isWithin(c.process.Dir, name) {
		return changeTarget{}, syscall.EROFS
	}
	return changeTarget{l, c.kernel.mirrorOf(name)}, c.protectSource(name)
}

// changeHandler returns the handler of a call that changes one path. inMirror may be nil.
func changeHandler(a pathArgument, use pathAccess, inMirror func(call, mirrorPath) error) handler {
	return func(c call) (int, error) {
		t, err := c.resolveTarget(a, use)
		if err == nil {
			_, err = c.PassOn()
		}
		switch {
		case err != nil, inMirror == nil:
		case t.owner == nil:
			c.remarkOnWriteOutside(t.location)
		default:
			_ = inMirror(c, t.mirrorPath)
		}
		return 0, err
	}
}

// setsAttribute is for modes, owners and the like, which are durable at once.
func setsAttribute(a pathArgument) handler { return changeHandler(a, toChange, nil) }

// setAttributeOfFile is like setsAttribute for a descriptor, which need not be open for writing.
func (c call) setAttributeOfFile() (int, error) {
	if c.fileArg(0).opener != nil {
		if err := c.protectSource(pathOf(c.intArg(0))); err != nil {
			return 0, err
		}
	}
	return c.PassOn()
}

func removeHandler(a pathArgument) handler {
	return changeHandler(a, toReplace, func(_ call, m mirrorPath) error { return m.owner.Files.RemoveAll(m.name) })
}

func makesSymlink(a pathArgument) handler {
	return changeHandler(a, toReplace, func(_ call, m mirrorPath) error { return m.owner.Files.Spare(m.name) })
}

func makesNode(a pathArgument) handler {
	create := changeHandler(a, toReplace, func(c call, m mirrorPath) error {
		mode := c.Args[a.name+1]
		if mode&unix.S_IFMT&^unix.S_IFREG != 0 {
			return m.owner.Files.Spare(m.name)
		}
		return m.owner.Files.Import(m.name, nil, fs.FileMode(mode).Perm())
	})
	return func(c call) (int, error) { return c.withUmask(func() (int, error) { return create(c) }) }
}

func (c call) truncateMirror(m mirrorPath) error {
	if f := m.open(); f != nil {
		return f.Truncate(int64(c.Args[1]))
	}
	return nil
}

// setsTimes returns the handler of utimensat or one of its predecessors.
func setsTimes(a pathArgument) handler {
	return changeHandler(a, toChange, func(c call, m mirrorPath) error {
		given := c.Pointer(a.name + 1)
		if c.Number == unix.SYS_UTIMENSAT && given != nil {
			switch (*[2]unix.Timespec)(given)[1].Nsec {
			case unix.UTIME_OMIT:
				return nil
			case unix.UTIME_NOW:
				given = nil
			}
		}
		if given == nil {
			return m.owner.Files.Chtimes(m.name, time.Time{}, time.Now())
		}
		info, err := os.Stat(m.owner.Dir + m.name[len(memdisk.MirrorRoot):])
		if err != nil {
			return err
		}
		return m.owner.Files.Chtimes(m.name, time.Time{}, info.ModTime())
	})
}

// makesDirectory asks the mirror first, whose disk may be full.
func makesDirectory(a pathArgument) handler {
	return func(c call) (int, error) {
		t, err := c.resolveTarget(a, toReplace)
		if err != nil {
			return 0, err
		}
		if t.owner == nil {
			if _, err = c.withUmask(c.PassOn); err == nil {
				c.remarkOnWriteOutside(t.location)
			}
			return 0, err
		}
		refusal := t.owner.Files.Mkdir(t.name, fs.FileMode(c.Args[a.name+1]))
		if errors.Is(refusal, syscall.ENOSPC) {
			return 0, refusal
		}
		if _, err = c.withUmask(c.PassOn); err != nil && refusal == nil {
			_ = t.owner.Files.Remove(t.name)
		}
		return 0, err
	}
}

func renameHandler(a, b pathArgument) handler {
	return func(c call) (int, error) {
		flags := 0
		if c.Number == unix.SYS_RENAMEAT2 {
			flags = c.intArg(4)
		}
		if flags&^(unix.RENAME_NOREPLACE|unix.RENAME_EXCHANGE) != 0 {
			return 0, c.refuseUnsupported(fmt.Sprintf("renameat2 with the flags %#x", flags), syscall.EINVAL)
		}
		from, err := c.resolveTarget(a, toReplace)
		to, other := c.resolveTarget(b, toReplace)
		if err = cmp.Or(err, other); err != nil {
			return 0, err
		}
		if _, err := c.PassOn(); err != nil {
			return 0, err
		}
		repeat := (*memdisk.Volume).Rename
		if flags&unix.RENAME_EXCHANGE != 0 {
			repeat = (*memdisk.Volume).Exchange
		}
		if to.owner == nil || from.owner != to.owner || repeat(to.owner.Files, from.name, to.name) != nil {
			c.loseTrack(from)
			c.loseTrack(to)
		}
		return 0, nil
	}
}

// loseTrack is for a name whose file has come from outside the mirror, or has gone there.
func (c call) loseTrack(t changeTarget) {
	if t.owner == nil {
		c.remarkOnWriteOutside(t.location)
		return
	}
	_ = t.owner.Files.RemoveAll(t.name)
	if pathExists(t.location.realPath(false)) {
		_ = t.owner.Files.Spare(t.name)
	}
}

func linkHandler(a, b pathArgument) handler {
	return func(c call) (int, error) {
		from := c.resolvePathArg(a, toChange)
		name := from.realPath(c.Number == unix.SYS_LINKAT && c.Args[4]&unix.AT_SYMLINK_FOLLOW != 0)
		to, err := c.resolveTarget(b, toReplace)
		if err = cmp.Or(err, c.protectSource(name)); err == nil {
			_, err = c.PassOn()
		}
		if err != nil {
			return 0, err
		}
		source := c.kernel.mirrorOf(name)
		f := source.open()
		if f == nil {
			f = c.kernel.unnamedMirror(name)
		}
		if f == nil || source.owner != to.owner || f.LinkAs(to.name) != nil {
			c.loseTrack(to)
		}
		return 0, nil
	}
}

// unnamedMirror returns the mirror of an open file which was removed or never had a name, or nil.
func (d *descriptors) unnamedMirror(realPath string) *memdisk.File {
	for fd, f := range d.files {
		if f.mirror != nil && pathOf(fd) == realPath {
			return f.mirror
		}
	}
	return nil
}
