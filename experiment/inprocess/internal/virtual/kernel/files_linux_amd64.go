package kernel

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

// This file has the calls on the content of an open file. A change begins with the mirror, which may wait or take
// only a part. Nothing waits between that and the real file, so no kill comes between them.

// atPosition is the offset that stands for the file's own position.
const atPosition = -1

// fileOffset returns the offset at which a read or write call accesses its file. It returns atPosition for
// calls that use the descriptor's current position, such as read and writev.
func (c call) fileOffset() (int64, error) {
	offset := int64(c.Args[3])
	switch c.Number {
	case unix.SYS_READ, unix.SYS_READV, unix.SYS_WRITE, unix.SYS_WRITEV:
		return atPosition, nil
	case unix.SYS_PREADV2, unix.SYS_PWRITEV2:
		if offset == atPosition {
			return offset, nil
		}
	}
	if offset < 0 {
		return 0, syscall.EINVAL
	}
	return offset, nil
}

func absoluteOffset(fd int, offset int64) (int64, error) {
	if offset == atPosition {
		return unix.Seek(fd, 0, io.SeekCurrent)
	}
	return offset, nil
}

// checkedOffset also refuses O_DIRECT unless it is for whole sectors.
func (c call) checkedOffset(f *openFile) (int64, error) {
	const sector = 512
	offset, err := c.fileOffset()
	if err != nil || f.mirror == nil || f.flags&unix.O_DIRECT == 0 {
		return offset, err
	}
	start, err := absoluteOffset(c.intArg(0), offset)
	if start%sector != 0 || len(c.ioBuffers().joinedBytes())%sector != 0 {
		return 0, syscall.EINVAL
	}
	return offset, err
}

func (c call) readFile(f *openFile) (int, error) {
	if f.isStandardInput && !c.process.ClosedInput && c.Args[2] > 0 { // nobody ever types anything
		c.kernel.awaitedInput.Store(true)
		c.kernel.withLockReleased(func() { select {} })
	}
	if f.input != nil {
		return fillFrom(f.input, c.ioBuffers()), nil
	}
	if _, err := c.checkedOffset(f); err != nil {
		return 0, err
	}
	c.awaitBlockingPipe(f)
	return c.useRealFile(f)
}

func fillFrom(input io.Reader, b buffers) int {
	data := make([]byte, len(b.joinedBytes()))
	n, _ := input.Read(data) // 0 is the end
	return b.copyFrom(data[:n])
}

func (c call) writeFile(f *openFile) (int, error) {
	offset, err := c.checkedOffset(f)
	if err != nil {
		return 0, err
	}
	flags := f.flags
	if c.Number == unix.SYS_PWRITEV2 {
		if c.Args[5]&^(unix.RWF_APPEND|unix.RWF_DSYNC|unix.RWF_SYNC|unix.RWF_HIPRI) != 0 {
			return 0, c.refuseUnsupported(fmt.Sprintf("pwritev2 with the flags %#x", c.Args[5]), syscall.EOPNOTSUPP)
		}
		for ofCall, ofFile := range map[uintptr]int{unix.RWF_APPEND: unix.O_APPEND, unix.RWF_DSYNC: unix.O_DSYNC, unix.RWF_SYNC: unix.O_SYNC} {
			if c.Args[5]&ofCall != 0 {
				flags |= ofFile
			}
		}
	}
	return c.write(f, c.ioBuffers().joinedBytes(), offset, flags)
}

func (f *openFile) isWritable() bool { return f.flags&unix.O_ACCMODE != unix.O_RDONLY }

// write writes to the call's descriptor, as if that had some flags.
func (c call) write(f *openFile, data []byte, offset int64, flags int) (n int, err error) {
	if f.output != nil {
		c.kernel.withLockReleased(func() { n, err = f.output.Write(slices.Clone(data)) })
		return n, err
	}
	if err := c.checkEarlyFile(f); err != nil {
		return 0, err
	}
	if f.mirror != nil && f.isWritable() {
		if n, err = c.writeMirror(f.mirror, data, offset, flags); n == 0 {
			return 0, err
		}
		data = data[:n]
	}
	c.beforeUse(f)
	switch fd := c.intArg(0); {
	case flags&^f.flags&unix.O_APPEND != 0:
		n, err = unix.Pwritev2(fd, [][]byte{slices.Clone(data)}, offset, unix.RWF_APPEND)
	case offset == atPosition:
		n, err = unix.Write(fd, data)
	default:
		n, err = unix.Pwrite(fd, data, offset)
	}
	switch {
	case err != nil, flags&unix.O_DSYNC == 0: // which O_SYNC includes
		return n, err
	case flags&unix.O_SYNC == unix.O_SYNC:
		return n, c.syncMirror(f, (*memdisk.File).Sync)
	}
	return n, c.syncMirror(f, (*memdisk.File).SyncData)
}

func (c call) writeMirror(mirror *memdisk.File, data []byte, offset int64, flags int) (n int, err error) {
	if flags&unix.O_APPEND != 0 {
		c.kernel.withLockReleased(func() { n, err = mirror.Append(data) })
	} else if offset, err = absoluteOffset(c.intArg(0), offset); err == nil {
		c.kernel.withLockReleased(func() { n, err = mirror.WriteAt(data, offset) })
	}
	return n, err
}

// syncFile answers fsync and fdatasync. It leaves the real file alone, which only has to outlast the run.
func (c call) syncFile(f *openFile) (int, error) {
	switch {
	case f.opener == nil, f.output != nil, f.flags&unix.O_PATH != 0:
		return c.useRealFile(f)
	case c.Number == unix.SYS_FDATASYNC:
		return 0, c.syncMirror(f, (*memdisk.File).SyncData)
	}
	return 0, c.syncMirror(f, (*memdisk.File).Sync)
}

func (c call) syncMirror(f *openFile, sync func(*memdisk.File) error) (err error) {
	if mirror := f.mirror; mirror != nil {
		c.kernel.withLockReleased(func() { err = sync(mirror) })
	}
	return err
}

// startWriteback answers sync_file_range, which makes nothing durable.
func (c call) startWriteback(*openFile) (int, error) {
	c.Args[3] = 0 // so the real kernel only checks the arguments
	return c.PassOn()
}

// syncAll answers sync and syncfs. Only the second can fail.
func (c call) syncAll() (_ int, err error) {
	if c.isOfNode() {
		c.kernel.withLockReleased(func() { err = c.process.Files.SyncAll() })
	}
	if c.Number == unix.SYS_SYNC {
		return 0, nil
	}
	return 0, err
}

func (c call) truncateFile(f *openFile) (int, error) { return 0, c.setSize(f, int64(c.Args[1])) }

func (c call) setSize(f *openFile, size int64) error {
	if err := unix.Ftruncate(c.intArg(0), size); err != nil || f.mirror == nil {
		return err
	}
	return f.mirror.Truncate(size)
}

// fallocate answers the system call of that name. It takes no space on the real disk.
func (c call) fallocate(f *openFile) (int, error) {
	mode := c.intArg(1)
	offset := int(c.Args[2])
	length := int(c.Args[3])
	switch {
	case f.mirror == nil, !f.isWritable(), offset < 0, length <= 0:
		return c.PassOn()
	case mode&^unix.FALLOC_FL_KEEP_SIZE != 0:
		return 0, c.refuseUnsupported(fmt.Sprintf("fallocate with the mode %#x", mode), syscall.EOPNOTSUPP)
	}
	if err := f.mirror.Reserve(offset, length); err != nil {
		return 0, err
	}
	var info unix.Stat_t
	_ = unix.Fstat(c.intArg(0), &info) // it is open
	if end := int64(offset + length); mode == 0 && end > info.Size {
		return 0, c.setSize(f, end)
	}
	return 0, nil
}

func (c call) statFile(f *openFile) (int, error) {
	if f.owner != nil && f.owner.Bypassed {
		return c.stat(1, cmp.Or(c.kernel.datedMirror(pathOf(c.intArg(0))), f.mirror))
	}
	return c.stat(1, f.mirror)
}

// stat passes the call on, and gives the result in an argument the virtual times of a file. mirror may be nil.
func (c call) stat(argument int, mirror *memdisk.File) (int, error) {
	if _, err := c.PassOn(); err != nil || mirror == nil {
		return 0, err
	}
	info, _ := mirror.Stat() // it is never closed
	at := unix.NsecToTimespec(info.ModTime().UnixNano())
	if c.Number == unix.SYS_STATX {
		s := (*unix.Statx_t)(c.Pointer(argument))
		s.Mtime = unix.StatxTimestamp{Sec: at.Sec, Nsec: uint32(at.Nsec)}
		s.Atime = s.Mtime
		s.Ctime = s.Mtime
		s.Btime = s.Mtime
		return 0, nil
	}
	s := (*unix.Stat_t)(c.Pointer(argument))
	s.Mtim = at
	s.Atim = at
	s.Ctim = at
	return 0, nil
}
