package kernel

import (
	"crypto/rand"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"github.com/spf13/afero"
	"golang.org/x/sys/unix"
)

// openFile is a real descriptor that a process has opened.
type openFile struct {
	owner *Process
	flags int
	// mirror is nil unless the file is in the owner's directory.
	mirror afero.File
	// random is set for /dev/urandom.
	random bool
}

func (d *descriptors) addFile(fd int, f *openFile) {
	if d.files == nil {
		d.files = map[int]*openFile{}
	}
	d.files[fd] = f
}

// onFile answers a call whose first argument may be the descriptor of a file.
func (c call) onFile() (int, error) {
	fd := c.number(0)
	f := c.kernel.files[fd]
	writes := c.Number == unix.SYS_WRITE || c.Number == unix.SYS_WRITEV
	switch {
	case c.process != nil && writes && fd == unix.Stdout:
		return c.print(c.process.Stdout)
	case c.process != nil && writes && fd == unix.Stderr:
		return c.print(c.process.Stderr)
	case f == nil:
		return c.PassOn()
	}
	switch c.Number {
	case unix.SYS_CLOSE:
		delete(c.kernel.files, fd)
	case unix.SYS_READ:
		if f.random {
			data := make([]byte, c.Args[2])
			_, err := rand.Read(data)
			return copy(c.bytes(1), data), err
		}
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		return 0, c.sync(f)
	case unix.SYS_DUP, unix.SYS_FCNTL:
		return c.control(f)
	}
	if f.mirror == nil {
		return c.PassOn()
	}
	return c.onMirroredFile(f)
}

func (c call) onMirroredFile(f *openFile) (int, error) {
	switch c.Number {
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64, unix.SYS_PWRITEV:
		return c.write(f)
	case unix.SYS_FTRUNCATE:
		return 0, c.truncate(f, int64(c.Args[1]))
	case unix.SYS_FALLOCATE:
		return 0, c.allocate(f)
	case unix.SYS_FSTAT:
		info, _ := f.mirror.Stat() // it is never closed
		return c.stat(1, info)
	}
	return c.PassOn()
}

func (c call) print(output io.Writer) (n int, err error) {
	c.kernel.unlocked(func() { n, err = output.Write(c.written()) })
	return n, err
}

func (c call) control(f *openFile) (int, error) {
	result, err := c.PassOn()
	switch command := c.number(1); {
	case err != nil:
	case c.Number == unix.SYS_DUP, command == unix.F_DUPFD, command == unix.F_DUPFD_CLOEXEC:
		c.kernel.addFile(result, new(*f))
	case command == unix.F_SETLK, command == unix.F_SETLKW:
		f.owner.LockedRecords = true
	}
	return result, err
}

// write begins with the mirror, which may wait or take only a part. Nothing waits between the two writes, so no
// kill comes between them.
func (c call) write(f *openFile) (n int, err error) {
	fd := c.number(0)
	data := c.written()
	atOffset := c.Number == unix.SYS_PWRITE64 || c.Number == unix.SYS_PWRITEV
	offset := int64(c.Args[3])
	if !atOffset {
		if offset, err = unix.Seek(fd, 0, io.SeekCurrent); err != nil {
			return 0, err
		}
	}
	mirror := f.mirror
	c.kernel.unlocked(func() {
		if f.flags&unix.O_APPEND != 0 {
			n, err = mirror.Write(data)
		} else {
			n, err = mirror.WriteAt(data, offset)
		}
	})
	switch {
	case n == 0:
		return 0, err
	case atOffset:
		n, err = unix.Pwrite(fd, data[:n], offset)
	default:
		n, err = unix.Write(fd, data[:n])
	}
	if err == nil && f.flags&unix.O_DSYNC != 0 { // which O_SYNC includes
		err = c.sync(f)
	}
	return n, err
}

// sync leaves the real file alone, which only has to outlast the run.
func (c call) sync(f *openFile) (err error) {
	if mirror := f.mirror; mirror != nil {
		c.kernel.unlocked(func() { err = mirror.Sync() })
	}
	return err
}

func (c call) syncAll() (int, error) {
	if !c.process.ended {
		c.process.Files.SyncAll()
	}
	return 0, nil
}

func (c call) truncate(f *openFile, size int64) error {
	if err := unix.Ftruncate(c.number(0), size); err != nil {
		return err
	}
	return f.mirror.Truncate(size)
}

// allocate reserves no space, and only makes the file longer.
func (c call) allocate(f *openFile) error {
	info, _ := f.mirror.Stat() // it is never closed
	end := int64(c.Args[2] + c.Args[3])
	switch mode := c.number(1); {
	case mode&^unix.FALLOC_FL_KEEP_SIZE != 0:
		return syscall.EOPNOTSUPP
	case mode == 0 && end > info.Size():
		return c.truncate(f, end)
	}
	return nil
}

// stat passes the call on, and gives the result in an argument the virtual times of a file. info may be nil.
func (c call) stat(argument int, info fs.FileInfo) (int, error) {
	_, err := c.PassOn()
	if err == nil && info != nil {
		s := (*unix.Stat_t)(c.Pointer(argument))
		s.Mtim = unix.NsecToTimespec(info.ModTime().UnixNano())
		s.Atim = s.Mtim
		s.Ctim = s.Mtim
	}
	return 0, err
}

// mapping is memory that shows a file in the directory of its owner.
type mapping struct {
	owner                      *Process
	address, size, permissions uintptr
}

func (c call) mapMemory() (int, error) {
	address, err := c.PassOn()
	f := c.kernel.files[c.number(4)]
	if err != nil || f == nil || f.mirror == nil {
		return address, err
	}
	c.kernel.mappings = append(c.kernel.mappings, mapping{f.owner, uintptr(address), c.Args[1], c.Args[2]})
	if c.Args[2]&unix.PROT_WRITE != 0 && c.Args[3]&unix.MAP_SHARED != 0 {
		f.owner.WroteMapped = true
		_ = f.owner.Files.Spare(f.owner.inMirror(pathOf(c.number(4)))) // it may have been removed
	}
	return address, nil
}

func (c call) unmapMemory() (int, error) {
	c.kernel.mappings = slices.DeleteFunc(c.kernel.mappings, func(m mapping) bool { return m.address == c.Args[0] })
	return c.PassOn()
}

// release frees what a process holds. Code that runs when its context ends may still use its descriptors and
// addresses, so those stay taken, and lead to nothing. Files outside its directory stay open, since a package
// variable may share them.
func (d *descriptors) release(p *Process) {
	for fd, f := range d.files {
		if f.owner != p {
			continue
		}
		_ = unix.Flock(fd, unix.LOCK_UN) // not all files can have locks
		_ = unix.FcntlFlock(uintptr(fd), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK})
		if f.mirror != nil {
			f.mirror = nil
			replaceWithNull(fd)
		}
	}
	d.mappings = slices.DeleteFunc(d.mappings, func(m mapping) bool {
		if m.owner == p {
			const zeros = unix.MAP_FIXED | unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_NORESERVE
			_, _, _ = unix.Syscall6(unix.SYS_MMAP, m.address, m.size, m.permissions, zeros, ^uintptr(0), 0) // at worst it stays
		}
		return m.owner == p
	})
}

func replaceWithNull(fd int) {
	null, err := unix.Open(os.DevNull, unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		_ = unix.Close(fd) // then its number may be used again
		return
	}
	_ = unix.Dup3(null, fd, unix.O_CLOEXEC) // both are open
	_ = unix.Close(null)
}
