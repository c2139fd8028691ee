//go:build linux && (amd64 || arm64)

package disk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// byteRange is a part of a file.
type byteRange struct{ from, to int64 }

var wholeFile = byteRange{0, math.MaxInt64}

func (s byteRange) covers(t byteRange) bool   { return s.from <= t.from && t.to <= s.to }
func (s byteRange) overlaps(t byteRange) bool { return s.from < t.to && t.from < s.to }

// heldCall is a system call that waits for our answer.
type heldCall struct {
	request
	signature
	from *listener

	path    string // empty unless the call is on a file or folder
	inode   inode
	size    int64 // of the file
	offset  int64 // of a write; -1 for the end of the file
	durable bool  // it is a sync, or a write that includes one
	deleted bool  // the file has no name any more, so a restart does not see what the call did

	syncsWholeDisk bool
	reachUnknown   bool     // it may sync the whole disk, or its names are not known
	regions        []region // that msync syncs
	names          []string // that it changes, without symbolic links in their folders

	delayed bool
	allowed bool // it was told to continue
}

// isPureSync reports whether a call syncs, and changes no file.
func (c *heldCall) isPureSync() bool { return c.durable && c.kind != writes }

// procPath returns a path in the caller's folder of /proc.
func (c *heldCall) procPath(path string) string {
	return "/proc/" + strconv.Itoa(int(c.thread)) + "/" + path
}

// descriptorName returns the descriptor in an argument, as /proc names it.
func (c *heldCall) descriptorName(arg int) string { return strconv.Itoa(int(int32(c.args[arg]))) }

// lastingDescriptorPath returns a path of the call's descriptor that stays valid when the calling thread ends, as it soon
// does in a server with one thread for each request.
func (c *heldCall) lastingDescriptorPath() string {
	descriptor := "fd/" + c.descriptorName(c.fd)
	status, _ := os.ReadFile(c.procPath("status"))
	_, rest, hasProcess := strings.Cut(string(status), "\nTgid:\t")
	if !hasProcess {
		return c.procPath(descriptor)
	}
	process, _, _ := strings.Cut(rest, "\n")
	return "/proc/" + process + "/" + descriptor
}

// inspectEffect finds out what the call is about to do to a disk.
func (c *heldCall) inspectEffect(disk *Config) error {
	if c.thread == 0 {
		return errors.New("its processes are outside of stalemate's PID namespace")
	}
	switch c.kind {
	case syncsAll:
		c.durable, c.syncsWholeDisk = true, true
		return nil
	case syncsFileSystem:
		return c.inspectFileSystem(disk)
	case syncsMemory:
		return c.inspectMemory(disk)
	}
	if c.paths != nil {
		c.inspectNames(disk)
		return nil
	}
	link := c.procPath("fd/" + c.descriptorName(c.fd))
	var stat unix.Stat_t
	if err := unix.Stat(link, &stat); err != nil {
		return err
	}
	if kind := stat.Mode & unix.S_IFMT; kind != unix.S_IFREG && kind != unix.S_IFDIR {
		return nil
	}
	path, err := os.Readlink(link)
	c.path, c.inode, c.size, c.durable = path, inodeOf(&stat), stat.Size, c.kind == syncsFile
	c.deleted = stat.Nlink == 0
	if err != nil || c.kind != writes {
		return err
	}
	flags, err := c.readInfo()
	if at := int64(c.args[3]); c.at && at >= 0 {
		c.offset = at
	}
	var own uint64
	if c.number == unix.SYS_PWRITEV2 {
		own = c.args[5]
	}
	if (flags&unix.O_APPEND != 0 && own&unix.RWF_NOAPPEND == 0) || own&unix.RWF_APPEND != 0 {
		c.offset = -1
	}
	c.durable = flags&unix.O_SYNC != 0 || own&(unix.RWF_SYNC|unix.RWF_DSYNC) != 0 // O_SYNC includes O_DSYNC
	return err
}

// inspectFileSystem finds out whether syncfs is for the disk. Another device does not rule that
// out: one btrfs has many, and an overlay syncs what is below it.
func (c *heldCall) inspectFileSystem(disk *Config) error {
	var its, ours unix.Stat_t
	var itsKind, ourKind unix.Statfs_t
	link := c.procPath("fd/" + c.descriptorName(c.fd))
	if err := errors.Join(unix.Stat(link, &its), unix.Statfs(link, &itsKind)); err != nil {
		return err
	}
	for _, folder := range disk.Folders {
		err := errors.Join(unix.Stat(c.procPath("root"+folder), &ours), unix.Statfs(c.procPath("root"+folder), &ourKind))
		overlay := itsKind.Type == unix.OVERLAYFS_SUPER_MAGIC || ourKind.Type == unix.OVERLAYFS_SUPER_MAGIC
		c.syncsWholeDisk = c.syncsWholeDisk || err != nil || overlay || itsKind.Type == ourKind.Type
		c.reachUnknown = c.reachUnknown || err != nil || its.Dev != ours.Dev
	}
	c.durable = c.syncsWholeDisk
	c.reachUnknown = c.reachUnknown && c.syncsWholeDisk
	return nil
}

// readInfo sets the offset to the descriptor's position, and returns the descriptor's flags.
func (c *heldCall) readInfo() (flags int64, err error) {
	fd, err := unix.Open(c.procPath("fdinfo/"+c.descriptorName(c.fd)), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	defer unix.Close(fd)
	var text [64]byte
	n, err := unix.Read(fd, text[:])
	if err != nil {
		return 0, err
	}
	words := strings.Fields(string(text[:n]))
	if len(words) < 4 || words[0] != "pos:" || words[2] != "flags:" {
		return 0, fmt.Errorf("unexpected fdinfo %q", words)
	}
	if c.offset, err = strconv.ParseInt(words[1], 10, 64); err != nil {
		return 0, err
	}
	return strconv.ParseInt(words[3], 8, 64)
}

// discardsContent reports whether a call is an fallocate that clears or moves a part of its file.
func (c *heldCall) discardsContent() bool {
	const modes = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_ZERO_RANGE | unix.FALLOC_FL_COLLAPSE_RANGE | unix.FALLOC_FL_INSERT_RANGE
	return c.number == unix.SYS_FALLOCATE && c.args[1]&modes != 0
}

// farthest is an offset beyond any file, and is safe to add.
const farthest = 1 << 61

// allocatedRange returns the range that an fallocate names.
func (c *heldCall) allocatedRange() byteRange {
	from := int64(min(c.args[2], farthest))
	return byteRange{from, from + int64(min(c.args[3], farthest))}
}

// writtenRange returns what a write may change. If the caller's memory cannot be read, known is false and
// the range is wide enough for any content of it.
func (c *heldCall) writtenRange() (s byteRange, known bool) {
	const maxWrite, maxBuffers, iovec = 1 << 31, 1024, 16 // the kernel's
	from, length := c.offset, min(c.args[2], maxWrite)
	if from < 0 {
		from = c.size
	}
	switch {
	case c.number == unix.SYS_SENDFILE:
		length = min(c.args[3], maxWrite)
	case c.copies:
		length = min(c.args[4], maxWrite)
		if c.args[3] != 0 {
			var at [8]byte
			if n, _ := c.read(c.args[3], at[:]); n != len(at) {
				return wholeFile, false
			}
			from = int64(min(binary.NativeEndian.Uint64(at[:]), farthest))
		}
	case c.vector && c.args[2] > 0:
		list := make([]byte, iovec*min(c.args[2], maxBuffers))
		if n, _ := c.read(c.args[1], list); n != len(list) {
			return byteRange{from, wholeFile.to}, false
		}
		for length = 0; len(list) > 0; list = list[iovec:] {
			length += min(binary.NativeEndian.Uint64(list[8:]), maxWrite)
		}
	}
	from = min(from, farthest)
	return byteRange{from, from + int64(length)}, true
}

// errClosed is about a call that will fail, or go to another file.
var errClosed = errors.New("the descriptor was closed meanwhile")

func (c *heldCall) pinFile() (pin, error) {
	p, err := pinPath(c.procPath("fd/"+c.descriptorName(c.fd)), 0)
	if stat := p.stat(); errors.Is(err, unix.ENOENT) || (err == nil && (inodeOf(stat) != c.inode || stat.Mode&unix.S_IFMT != unix.S_IFREG)) {
		p.close()
		return noPin, errClosed
	}
	return p, err
}
