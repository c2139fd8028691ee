package kernel

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestFilesAnswerAsOnLinux(t *testing.T) {
	needs.Declare(t, needs.Slow)
	compareWithLinux(t, runFileProgram, onLinuxDisk)
}

type fileProgram struct {
	*program
	root  int
	files []int
	// unit divides all sizes and offsets. It is a page if the disk may be full.
	unit int
	full bool
}

func runFileProgram(base *program) {
	const page = 4096
	p := &fileProgram{program: base, unit: oneOf(base, 1, 700, page)}
	p.try(0, unix.SYS_UMASK, oneOf(base, 0, 0o022, 0o077))
	p.root = p.try(0, unix.SYS_OPEN, p.text(p.dir()), unix.O_DIRECTORY)
	p.try(0, unix.SYS_MKDIRAT, p.root, p.text("d"), 0o700)
	for range 40 {
		if p.unit == page && p.IntN(6) == 0 {
			p.full = !p.full
			p.note("full: %v", p.full)
		}
		p.setFull(p.full)
		if len(p.files) == 0 || p.IntN(5) < 2 {
			oneOf(base, p.open, p.open, p.changeName, p.changeTwoNames)()
		} else {
			oneOf(base, p.write, p.write, p.write, p.read, p.resize, p.control, p.copy)(p.IntN(len(p.files)))
		}
	}
	p.setFull(false)
	p.do(unix.SYS_SYNCFS, "", p.root)
	for _, fd := range append(p.files, p.root) {
		p.try(0, unix.SYS_CLOSE, fd)
	}
	p.list()
	p.restart()
	p.note("after a power loss:")
	p.list()
}

func (p *program) text(s string) int { return p.buffer([]byte(s + "\x00")) }
func (p *fileProgram) size() int     { return p.unit * p.IntN(4) }

func (p *fileProgram) do(number uintptr, details string, args ...int) int {
	return p.noteResult(number, details, p.try(0, number, args...))
}

// drawnPath has the arguments for a name, without and with a directory.
type drawnPath struct {
	name           string
	plain, dir, at int
}

func (p *fileProgram) path() drawnPath {
	name := oneOf(p.program, "a", "a", "a", "b", "b", "d", "e", "d/a", "e/a", "d/../b", "./a", "e/")
	plain := p.text(oneOf(p.program, name, p.dir()+"/"+name))
	return oneOf(p.program, drawnPath{name, plain, unix.AT_FDCWD, plain}, drawnPath{name, plain, p.root, p.text(name)})
}

// addFile makes a call that returns a descriptor. It keeps only files, since file systems differ on directories.
func (p *fileProgram) addFile(number uintptr, details string, args ...int) {
	var info unix.Stat_t
	fd := p.try(0, number, args...)
	p.noteResult(number, fmt.Sprint(details, " as ", len(p.files)), min(fd, 0))
	if p.try(0, unix.SYS_FSTAT, fd, addressOf(p.program, &info)) == 0 && info.Mode&unix.S_IFMT == unix.S_IFREG {
		p.files = append(p.files, fd)
	} else {
		p.try(0, unix.SYS_CLOSE, fd)
	}
}

func (p *fileProgram) open() {
	at := p.path()
	flags := unix.O_CREAT | oneOf(p.program, unix.O_RDWR, unix.O_RDWR, unix.O_RDWR, unix.O_WRONLY, unix.O_RDONLY) |
		oneOf(p.program, 0, 0, 0, unix.O_APPEND, unix.O_TRUNC, unix.O_EXCL, unix.O_SYNC, unix.O_DSYNC, unix.O_NOFOLLOW)
	switch details := fmt.Sprintf("%s %#o", at.name, flags); p.IntN(7) {
	case 0:
		p.addFile(unix.SYS_CREAT, at.name, at.plain, 0o600)
	case 1:
		p.addFile(unix.SYS_OPEN, details, at.plain, flags, 0o666)
	case 2:
		p.addFile(unix.SYS_OPEN, details+" without O_CREAT", at.plain, flags&^unix.O_CREAT)
	case 3:
		p.addFile(unix.SYS_OPENAT2, details, at.dir, at.at, addressOf(p.program, &unix.OpenHow{Flags: uint64(flags), Mode: 0o600}), unix.SizeofOpenHow)
	case 4:
		p.addFile(unix.SYS_OPENAT, "O_TMPFILE", p.root, p.text("."), unix.O_TMPFILE|unix.O_RDWR, 0o600)
	default:
		p.addFile(unix.SYS_OPENAT, details, at.dir, at.at, flags, 0o600)
	}
}

func (p *fileProgram) changeName() {
	at := p.path()
	switch way := p.IntN(10); {
	case way == 0 && !p.full: // a directory takes space on ext4, but not on tmpfs
		p.do(unix.SYS_MKDIR, at.name, at.plain, 0o777)
	case way == 1 && !p.full:
		p.do(unix.SYS_MKDIRAT, at.name, at.dir, at.at, 0o700)
	case way == 2:
		p.do(oneOf[uintptr](p.program, unix.SYS_UNLINK, unix.SYS_RMDIR), at.name, at.plain)
	case way == 3:
		p.do(unix.SYS_UNLINKAT, at.name, at.dir, at.at, oneOf(p.program, 0, unix.AT_REMOVEDIR))
	case way == 4:
		p.do(unix.SYS_SYMLINK, at.name, p.text(oneOf(p.program, "a", "b", "d")), at.plain)
	case way == 5:
		p.do(unix.SYS_MKNOD, at.name, at.plain, unix.S_IFREG|0o666)
	case way == 6:
		p.do(unix.SYS_CHMOD, at.name, at.plain, 0o750)
	case way == 7:
		p.do(unix.SYS_ACCESS, at.name, at.plain, unix.W_OK)
	default:
		p.do(unix.SYS_TRUNCATE, at.name, at.plain, p.size())
	}
}

func (p *fileProgram) changeTwoNames() {
	a := p.path()
	b := p.path()
	switch names := a.name + " " + b.name; p.IntN(4) {
	case 0:
		p.do(oneOf[uintptr](p.program, unix.SYS_RENAME, unix.SYS_LINK), names, a.plain, b.plain)
	case 1:
		p.do(unix.SYS_LINKAT, names, a.dir, a.at, b.dir, b.at, oneOf(p.program, 0, unix.AT_SYMLINK_FOLLOW))
	default:
		flags := oneOf(p.program, 0, unix.RENAME_NOREPLACE, unix.RENAME_EXCHANGE)
		p.do(unix.SYS_RENAMEAT2, fmt.Sprint(names, " ", flags), a.dir, a.at, b.dir, b.at, flags)
	}
}

// transfer makes one of two calls with a single buffer, or one of three with a vector.
func (p *fileProgram) transfer(i int, b []byte, flags int, numbers [5]uintptr) {
	way := p.IntN(len(numbers))
	offset := oneOf(p.program, p.size(), p.size(), -1)
	details := fmt.Sprint(i, len(b), offset, flags)
	if way < 2 {
		p.do(numbers[way], details, p.files[i], p.buffer(b), len(b), offset)
	} else {
		p.do(numbers[way], details, p.files[i], addressOf(p.program, p.vector(b)), 2, offset, 0, flags)
	}
}

func (p *fileProgram) write(i int) {
	flags := oneOf(p.program, 0, unix.RWF_APPEND, unix.RWF_DSYNC)
	p.transfer(i, p.data(p.size()), flags, [...]uintptr{unix.SYS_WRITE, unix.SYS_PWRITE64, unix.SYS_WRITEV, unix.SYS_PWRITEV, unix.SYS_PWRITEV2})
}

func (p *fileProgram) read(i int) {
	b := make([]byte, p.size())
	p.transfer(i, b, 0, [...]uintptr{unix.SYS_READ, unix.SYS_PREAD64, unix.SYS_READV, unix.SYS_PREADV, unix.SYS_PREADV2})
	p.note("  %x", crc32.ChecksumIEEE(b))
}

func (p *fileProgram) resize(i int) {
	size := p.size()
	if p.IntN(3) == 0 {
		p.do(unix.SYS_FTRUNCATE, fmt.Sprint(i, size), p.files[i], size)
		return
	}
	mode := oneOf(p.program, 0, unix.FALLOC_FL_KEEP_SIZE)
	offset := p.size()
	p.do(unix.SYS_FALLOCATE, fmt.Sprint(i, mode, offset, size), p.files[i], mode, offset, size)
}

func (p *fileProgram) control(i int) {
	fd := p.files[i]
	other := p.IntN(len(p.files))
	switch name := fmt.Sprint(i); p.IntN(8) {
	case 0:
		p.addFile(oneOf[uintptr](p.program, unix.SYS_DUP, unix.SYS_FCNTL), name, fd, unix.F_DUPFD)
	case 1:
		number := oneOf[uintptr](p.program, unix.SYS_DUP2, unix.SYS_DUP3)
		p.noteResult(number, fmt.Sprint(i, other), min(0, p.try(0, number, fd, p.files[other])))
	case 2:
		p.do(unix.SYS_FCNTL, name, fd, unix.F_SETFL, oneOf(p.program, 0, unix.O_APPEND))
		p.do(unix.SYS_FCNTL, name, fd, unix.F_GETFL)
	case 3:
		p.do(unix.SYS_LSEEK, name, fd, p.size(), p.IntN(3))
	case 4:
		p.do(unix.SYS_FLOCK, name, fd, unix.LOCK_NB|oneOf(p.program, unix.LOCK_EX, unix.LOCK_SH, unix.LOCK_UN))
	case 5:
		p.do(oneOf[uintptr](p.program, unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNC_FILE_RANGE), name, fd)
	default:
		to := p.path()
		p.do(unix.SYS_LINKAT, name+" "+to.name, unix.AT_FDCWD, p.text(fmt.Sprint("/proc/self/fd/", fd)), to.dir, to.at, unix.AT_SYMLINK_FOLLOW)
	}
}

// copy copies between two different files.
func (p *fileProgram) copy(to int) {
	from := p.IntN(len(p.files))
	var a, b unix.Stat_t
	check(errors.Join(unix.Fstat(p.files[from], &a), unix.Fstat(p.files[to], &b)))
	offsets := &[2]int{p.size(), p.size()}
	source := oneOf(p.program, 0, addressOf(p.program, &offsets[0]))
	switch {
	case a.Ino == b.Ino:
	case p.IntN(2) == 0:
		p.do(unix.SYS_SENDFILE, fmt.Sprint(to, from), p.files[to], p.files[from], source, p.unit+p.size())
	default:
		p.do(unix.SYS_COPY_FILE_RANGE, fmt.Sprint(from, to), p.files[from], source, p.files[to], oneOf(p.program, 0, addressOf(p.program, &offsets[1])), p.unit+p.size())
	}
	p.note("  %d", *offsets)
}

func (p *fileProgram) list() {
	check(filepath.Walk(p.dir(), func(name string, info fs.FileInfo, err error) error {
		if err == nil && name != p.dir() {
			data, _ := os.ReadFile(name) // only a file has any
			p.note("%s %v %d %x", name[len(p.dir()):], info.Mode(), len(data), crc32.ChecksumIEEE(data))
		}
		return err
	}))
}
