package kernel

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

// descriptors is one table of file descriptors for all processes, since a package variable may pass a
// descriptor from node to node.
type descriptors struct {
	// sockets is indexed by the descriptor minus seeded.FirstSocket. No number is used twice, and
	// closed sockets are nil.
	sockets  []*socket
	files    map[int]*openFile
	mappings []mapping
	// unixNames has the name that a node has given to each real address of a Unix socket.
	unixNames map[string]string
	// outrunsChildren is set once the clock no longer waits for child processes.
	outrunsChildren bool
}

// processState is what a real process would have for itself.
type processState struct {
	// workingDir is zero until the process has changed it.
	workingDir nodePath
	// redirected has the real descriptors that stand for the process's descriptors 0, 1 and 2, if it
	// has replaced them.
	redirected [3]int
	// guest is set if this is the real process of a program. Its clients are another Process, which has it as its program.
	guest, program *guest
	// tools are the further programs that the node has run.
	tools []*guest
	// children is nil until it may have some.
	children *children
	// umask is nil until it has set one.
	umask *int
}

// openFile is behind a real descriptor and its duplicates.
type openFile struct {
	// opener is nil if the file was opened before the run.
	opener *Process
	path   nodePath
	flags  int
	// mirror is nil unless the file is in the directory of a process, which is its owner.
	mirror *memdisk.File
	owner  *Process
	// input and output, unless they are nil, take the place of the real file.
	input  io.Reader
	output io.Writer
	// interests are the sockets that an instance of epoll watches.
	interests []*epollInterest
	// pipes is nil unless the file is a pipe. It has an entry for each descriptor that an os.File uses.
	pipes map[uintptr]*pipe
	// isOfChild is set for a pipe that package os/exec has made.
	isOfChild       bool
	isStandardInput bool
	// unix is nil unless the file is a Unix socket.
	unix *unixSocket
	// unlisted are the entries of a directory that have been read ahead.
	unlisted [][]byte
}

type (
	fileHandler   func(call, *openFile) (int, error)
	socketHandler func(call, *socket) (int, error)
)

// byDescriptor returns the handler of a call whose first argument is a descriptor.
func byDescriptor(onFile fileHandler, onSocket socketHandler) handler {
	return func(c call) (int, error) {
		if !seeded.IsSocket(c.Args[0]) {
			return onFile(c, c.fileArg(0))
		}
		if s := c.kernel.socketOf(c.Args[0]); s != nil {
			return onSocket(c, s)
		}
		return 0, syscall.EBADF
	}
}

// onFiles is like byDescriptor for a call that fails on sockets.
func onFiles(h fileHandler, onSocket syscall.Errno) handler {
	return byDescriptor(h, func(call, *socket) (int, error) { return 0, onSocket })
}

// onSockets is like byDescriptor for a call that the real kernel answers for files and for Unix sockets.
func onSockets(h socketHandler) handler { return byDescriptor(call.useRealFile, h) }

// isStandard reports whether a descriptor is the standard input, output or error of a node. The real ones
// connect this process with the test.
func (c call) isStandard(fd int) bool { return c.isOfNode() && fd >= unix.Stdin && fd <= unix.Stderr }

// fileArg returns the file of an argument, and changes the argument if the process has redirected it.
func (c call) fileArg(i int) *openFile {
	if fd := c.intArg(i); c.isStandard(fd) {
		if c.process.redirected[fd] == 0 {
			return c.process.standardFile(fd)
		}
		c.Args[i] = uintptr(c.process.redirected[fd])
	}
	if f := c.kernel.files[c.intArg(i)]; f != nil {
		return f
	}
	return new(openFile)
}

func (p *Process) standardFile(fd int) *openFile {
	return &openFile{opener: p, isStandardInput: fd == unix.Stdin, input: strings.NewReader(""), output: [...]io.Writer{io.Discard, p.Stdout, p.Stderr}[fd]}
}

// addFile returns the descriptor as the caller gets it.
func (c call) addFile(fd int, f *openFile) (_ int, err error) {
	if g := c.process.guest; g != nil {
		if fd, err = aboveOwnFilesOfGuests(fd); err != nil {
			return 0, err
		}
		g.noteChange(uintptr(fd))
	}
	if c.kernel.files == nil {
		c.kernel.files = map[int]*openFile{}
	}
	c.kernel.files[fd] = f
	return fd, nil
}

// newFile passes on a call that returns the descriptor of a file without a name.
func (c call) newFile() (int, error) { return c.addDescriptor(&openFile{opener: c.process}) }

// checkEarlyFile is called before data passes through the call's descriptor.
func (c call) checkEarlyFile(f *openFile) error {
	fd := c.intArg(0)
	if f.opener != nil || fd <= unix.Stderr {
		return nil
	}
	switch _, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE); {
	case err == nil:
		c.remarkAlways(usedEarlySocket, "")
		return syscall.ENETDOWN
	case errors.Is(err, syscall.ENOTSOCK) && c.isOfNode():
		c.reportRemark(usedEarlyFile, pathOf(fd))
	}
	return nil
}

// useRealFile passes on a call that may move data.
func (c call) useRealFile(f *openFile) (int, error) {
	if err := c.checkEarlyFile(f); err != nil {
		return 0, err
	}
	c.beforeUse(f)
	return c.PassOn()
}

// beforeUse is called before a real file is read, written or closed. That may be what others wait for.
func (c call) beforeUse(f *openFile) {
	if f.pipes != nil {
		c.beforeWakingChildren()
	}
	c.wakePollers()
}

func (c call) close() (int, error) {
	fd := c.intArg(0)
	if s := c.kernel.socketOf(c.Args[0]); s != nil {
		c.kernel.sockets[fd-seeded.FirstSocket] = nil
		_ = s.Close() // Poll or a crash may have closed it
		return 0, nil
	}
	if c.isStandard(fd) {
		return 0, nil
	}
	f := c.fileArg(0)
	c.beforeUse(f)
	if f.mirror != nil {
		f.mirror.NoteClose()
	}
	delete(c.kernel.files, fd)
	return c.PassOn()
}

// addDescriptor passes on a call that returns a new descriptor of a file.
func (c call) addDescriptor(f *openFile) (int, error) {
	fd, err := c.PassOn()
	if err != nil {
		return 0, err
	}
	return c.addFile(fd, f)
}

// duplicateFileTo answers dup2 and dup3.
func (c call) duplicateFileTo(f *openFile) (int, error) {
	to := c.intArg(1)
	if !c.isStandard(to) {
		return c.addDescriptor(f)
	}
	fd, err := unix.FcntlInt(c.Args[0], unix.F_DUPFD_CLOEXEC, 0)
	if err == nil {
		fd, err = c.addFile(fd, f)
	}
	if err != nil {
		return 0, err
	}
	c.process.redirected[to] = fd
	return to, nil
}

// controlFile answers fcntl.
func (c call) controlFile(f *openFile) (int, error) {
	switch c.intArg(1) {
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		return c.addDescriptor(f)
	case unix.F_GETFL:
		flags, err := c.PassOn()
		return flags | f.flags&simulatedFlags, err
	case unix.F_SETFL:
		return c.setFlags(f)
	case unix.F_SETLK, unix.F_SETLKW: // which never waits, since all nodes are one real process
		c.process.LockedRecords = true
		return c.PassOn()
	case unix.F_OFD_SETLKW:
		c.Args[1] = unix.F_OFD_SETLK
		return c.retryWhileBlocked(noTimeout, c.PassOn)
	case unix.F_GETFD, unix.F_SETFD, unix.F_GETLK, unix.F_OFD_GETLK, unix.F_OFD_SETLK,
		unix.F_GETPIPE_SZ, unix.F_SETPIPE_SZ, unix.F_ADD_SEALS, unix.F_GET_SEALS:
		c.wakePollers()
		return c.PassOn()
	}
	return 0, c.refuseUnsupported(fmt.Sprint("the command ", c.intArg(1), " of fcntl"), syscall.EINVAL)
}

func (c call) setFlags(f *openFile) (int, error) {
	const changeable = unix.O_APPEND | unix.O_DIRECT
	flags := c.intArg(2)
	if flags&unix.O_ASYNC != 0 {
		return 0, c.refuseUnsupported("the flag O_ASYNC", syscall.EINVAL)
	}
	if f.output != nil {
		return 0, nil
	}
	c.Args[2] &^= simulatedFlags
	if _, err := c.PassOn(); err != nil {
		return 0, err
	}
	f.flags = f.flags&^changeable | flags&changeable
	return 0, nil
}

// lockFile answers flock, and waits in virtual time.
func (c call) lockFile(*openFile) (int, error) {
	c.wakePollers()
	if c.Args[1]&unix.LOCK_NB != 0 {
		return c.PassOn()
	}
	c.Args[1] |= unix.LOCK_NB
	return c.retryWhileBlocked(noTimeout, c.PassOn)
}

// controlDevice answers ioctl. Loggers ask whether they write to a terminal.
func (c call) controlDevice(*openFile) (int, error) {
	switch c.Args[1] {
	case unix.TCGETS, unix.TCGETS2, unix.TIOCGWINSZ, unix.TIOCINQ:
		return c.PassOn()
	}
	return 0, c.refuseUnsupported(fmt.Sprintf("the request %#x of ioctl", c.Args[1]), syscall.ENOTTY)
}

// releaseProcess frees what a process holds. Code that runs when its context ends may still use its descriptors and
// addresses, so they stay taken, and lead to nothing. Files outside its directory stay open, since a package
// variable may share them.
func (d *descriptors) releaseProcess(p *Process) {
	for _, g := range p.guests() {
		g.killAndCloseFiles()
	}
	p.children.kill()
	for fd, f := range d.files {
		if f.opener == p {
			_ = unix.Flock(fd, unix.LOCK_UN) // not all files can have locks
			_ = unix.FcntlFlock(uintptr(fd), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK})
		}
		if f.owner == p {
			f.mirror = nil
			replaceWithNull(fd)
		}
	}
	d.releaseMappings(p)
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
