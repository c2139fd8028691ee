//go:build linux && (amd64 || arm64)

package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// inspectNames finds the names that a call may create, remove, rename or truncate.
func (c *heldCall) inspectNames(disk *Config) {
	if c.number == unix.SYS_OPENAT2 { // which has its flags in memory
		var memory [8]byte
		n, _ := c.read(c.args[2], memory[:])
		flags := binary.NativeEndian.Uint64(memory[:])
		if n == len(memory) && flags&changingOpenFlags == 0 {
			return
		}
		c.empties = flags&unix.O_TRUNC != 0
	} else if c.flags != 0 {
		c.empties = c.args[c.flags]&unix.O_TRUNC != 0
	}
	var names []string
	for _, args := range c.paths {
		name, err := c.resolvePath(args)
		for _, fails := range []error{unix.ENOENT, unix.ENOTDIR, unix.ELOOP, unix.EFAULT, unix.ENAMETOOLONG} {
			if errors.Is(err, fails) { // and so will the call
				return
			}
		}
		if err != nil {
			c.reachUnknown = true
			return
		}
		names = append(names, name)
	}
	for _, name := range names {
		if disk.containsPath(name) {
			c.path, c.names = name, names
		}
	}
}

// resolvePath returns the absolute path in some arguments, with no symbolic links in its folder.
func (c *heldCall) resolvePath(args pathArguments) (string, error) {
	text := make([]byte, unix.PathMax)
	n, err := c.read(c.args[args.path], text)
	if err != nil {
		return "", err
	}
	text, _, ends := bytes.Cut(text[:n], []byte{0})
	if !ends {
		return "", unix.ENAMETOOLONG
	}
	name := string(text)
	if !path.IsAbs(name) {
		link := "cwd"
		if args.folder != cwd && int32(c.args[args.folder]) != unix.AT_FDCWD {
			link = "fd/" + c.descriptorName(args.folder)
		}
		start, err := os.Readlink(c.procPath(link))
		if err != nil {
			return "", err
		}
		name = start + "/" + name
	}
	folder, last := path.Split(strings.TrimRight(name, "/"))
	if len(text) == 0 || last == "" || last == "." || last == ".." {
		return "", unix.ENOENT
	}
	root, err := pinPath(c.procPath("root"), 0)
	if err != nil {
		return "", err
	}
	defer root.close()
	fd, err := unix.Openat2(int(root), folder, &unix.OpenHow{Flags: unix.O_PATH | unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT})
	if err != nil {
		return "", err
	}
	defer pin(fd).close()
	folder, err = os.Readlink(pin(fd).path())
	return path.Join(folder, last), err
}

// lstat describes what has one of the call's names. It returns zeros if nothing has.
func (c *heldCall) lstat(name string) *unix.Stat_t {
	var stat unix.Stat_t
	_ = unix.Lstat(c.procPath("root"+name), &stat)
	return &stat
}
