package kernel

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memdisk"
)

// This file finds the real file for a path.
//
// A node's working directory is the test's working directory, with the node's Dir laid over it. So a
// server that keeps its data in ./data writes to Dir/data, and a test still reads testdata/cert.pem,
// which Dir lacks. A program works in Dir itself, since its C code has to find the same paths. It gets
// only testdata from the test.

// nodePath is a path as a node knows it.
type nodePath struct {
	name string
	// overlaid is set if it begins with the test's directory, so that the node's Dir comes first.
	overlaid bool
}

// pathArgument says which arguments of a call are a path, and the open directory to which that is relative.
type pathArgument struct{ dir, name int }

const noDir = -1

func pathIn(i int) pathArgument       { return pathArgument{noDir, i} }
func dirAndPathIn(i int) pathArgument { return pathArgument{i, i + 1} }

// pathAccess is what a call is going to do at a path.
type pathAccess uint8

const (
	toRead pathAccess = iota
	// toReplace creates, replaces or removes the name, and toChange keeps some of the file.
	toReplace
	toChange
)

// location is a path as the real kernel gets it.
type location struct {
	dir   int
	name  string
	known nodePath
	// inSource is set if it leads to the test's own file.
	inSource bool
}

func isWithin(dir, name string) bool {
	rest, found := strings.CutPrefix(name, dir)
	return found && (rest == "" || rest[0] == '/')
}

func (c call) workingDir() nodePath {
	return cmp.Or(c.process.workingDir, nodePath{c.kernel.source, true})
}

// resolvePathArg returns where an argument leads, and changes the argument to match.
func (c call) resolvePathArg(a pathArgument, use pathAccess) location {
	l := location{dir: unix.AT_FDCWD, name: c.stringArg(a.name)}
	if a.dir != noDir {
		l.dir = c.intArg(a.dir)
	}
	source := c.kernel.source
	switch {
	case l.name == "", !c.isOfNode():
		return l
	case l.name == "/proc/self/exe" && c.process.guest != nil:
		l.name = c.process.guest.command.Path
	case path.IsAbs(l.name): // a test that runs in / or /tmp keeps its absolute paths
		l.known = nodePath{l.name, isWithin(source, l.name) && !isWithin(source, c.process.Dir)}
	case l.dir == unix.AT_FDCWD:
		l.known = c.workingDir()
		l.known.name += "/" + l.name
		l.name = l.known.name
	default:
		l.known = c.fileArg(a.dir).path
		l.known.name += "/" + l.name
		l.known.overlaid = l.known.overlaid && c.fileArg(a.dir).owner == nil
	}
	if g := c.process.guest; g != nil && isWithin(g.command.Dir+"/testdata", path.Clean(l.known.name)) {
		l.known = nodePath{source + path.Clean(l.known.name)[len(g.command.Dir):], true}
	}
	if l.known.overlaid {
		l.name = c.chooseLayer(l.known.name, use)
		l.inSource = l.name == l.known.name
	}
	c.SetPointer(a.name, unsafe.Pointer(unsafe.StringData(l.name+"\x00")))
	return l
}

// parentInDir stands for .. in a node's Dir, so that ../data is the node's own too.
const parentInDir = "_parent"

func (c call) twinInDir(inSource string) string {
	below := "." + inSource[len(c.kernel.source):]
	if filepath.IsLocal(below) {
		return c.process.Dir + below[1:]
	}
	parts := strings.Split(path.Clean(below), "/")
	for i := 0; i < len(parts) && parts[i] == ".."; i++ {
		parts[i] = parentInDir
	}
	return c.process.Dir + "/" + path.Join(parts...)
}

func pathExists(name string) bool { return unix.Lstat(name, new(unix.Stat_t)) == nil }

// chooseLayer returns a path of the test's directory, or its twin in the node's Dir.
func (c call) chooseLayer(inSource string, use pathAccess) string {
	own := c.twinInDir(inSource)
	switch {
	case pathExists(own):
	case use == toRead && pathExists(inSource):
		return inSource
	case use != toRead && !c.process.ended:
		if use == toChange && pathExists(inSource) {
			c.copyUp(inSource)
		} else {
			c.copyUp(parentOf(inSource))
		}
	}
	return own
}

// parentOf is like path.Dir, but keeps each .. in the path.
func parentOf(name string) string {
	parent, _ := path.Split(strings.TrimRight(name, "/"))
	return strings.TrimSuffix(parent, "/")
}

// copyUp gives the node its own copy of a file of the test, or an empty twin of a directory. If that fails, so does
// the call that needs it.
func (c call) copyUp(inSource string) {
	info, err := os.Stat(inSource)
	if err != nil || len(inSource) <= len(c.kernel.source) {
		return
	}
	own := path.Clean(c.twinInDir(inSource))
	if pathExists(own) {
		return
	}
	c.copyUp(parentOf(inSource))
	twin := c.kernel.mirrorOf(own)
	if info.IsDir() && twin.owner.Files.Mkdir(twin.name, 0o700) == nil {
		_ = os.Mkdir(own, 0o700)
	}
	if !info.Mode().IsRegular() {
		return
	}
	c.remarkOnSource(inSource)
	if data, err := os.ReadFile(inSource); err == nil && os.WriteFile(own, data, 0o600) == nil {
		_ = twin.owner.Files.Import(twin.name, data, 0o600)
	}
}

// remarkOnSource names a file that may be left from a real run of the server, and not be meant for the test.
func (c call) remarkOnSource(name string) {
	below := path.Clean("." + name[len(c.kernel.source):])
	if !slices.Contains(strings.Split(below, "/"), "testdata") {
		c.reportRemark(readSource, below)
	}
}

// protectSource refuses a change of the test's own file. The overlay goes by names, so a node can get past it through a
// symbolic link or an open file.
func (c call) protectSource(realPath string) error {
	source := c.kernel.source
	if !c.isOfNode() || !isWithin(source, realPath) || isWithin(source, c.process.Dir) {
		return nil
	}
	c.reportRemark(changedSource, path.Clean("."+realPath[len(source):]))
	return syscall.EROFS
}

func (c call) changeDir() (int, error) {
	l := c.resolvePathArg(pathIn(0), toRead)
	if l.name == "" {
		return 0, syscall.ENOENT
	}
	return 0, c.changeDirectory(unix.AT_FDCWD, l.name+"/.", l.known)
}

func (c call) changeDirTo(f *openFile) (int, error) {
	return 0, c.changeDirectory(c.intArg(0), ".", cmp.Or(f.path, nodePath{name: pathOf(c.intArg(0))}))
}

func (c call) changeDirectory(dir int, name string, known nodePath) error {
	if !c.isOfNode() {
		return c.refuseUnsupported("a change of the directory outside of nodes", syscall.ENOSYS)
	}
	err := unix.Faccessat(dir, name, unix.X_OK, 0)
	if g := c.process.guest; err == nil && g != nil { // for its C code and its children
		_, err = g.MakeCall(unix.SYS_CHDIR, location{dir: dir, name: name}.realPath(true), [6]uintptr{})
	}
	if err == nil {
		c.process.workingDir = known
	}
	return err
}

func (c call) getWorkingDir() (int, error) {
	name := path.Clean("/"+c.workingDir().name) + "\x00"
	if len(name) > len(c.bytesArg(0)) {
		return 0, syscall.ERANGE
	}
	return copy(c.bytesArg(0), name), nil
}

// pathOf returns the absolute path of an open file, without symbolic links.
func pathOf(fd int) string {
	name, _ := os.Readlink("/proc/self/fd/" + strconv.Itoa(fd)) // without one it is in no directory
	return name
}

// realPath resolves the symbolic links that lead to the location, and with follow also one that it names.
// It returns "" if the directory is missing, or with follow if the file is.
func (l location) realPath(follow bool) string {
	if l.name == "" {
		return pathOf(l.dir)
	}
	opened, rest := path.Split(strings.TrimRight(l.name, "/"))
	if follow {
		opened = l.name
		rest = ""
	}
	fd, err := unix.Openat(l.dir, cmp.Or(opened, "."), unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return ""
	}
	defer unix.Close(fd)
	return path.Join(pathOf(fd), rest)
}

// destinationPath returns the real path of the file that an open would change or create.
func (l location) destinationPath() string {
	const maxLinks = 40 // as on Linux
	name := l.realPath(false)
	for range maxLinks {
		next, err := os.Readlink(name)
		if err != nil {
			break
		}
		if !path.IsAbs(next) {
			next = path.Dir(name) + "/" + next
		}
		name = location{dir: unix.AT_FDCWD, name: next}.realPath(false)
	}
	return name
}

// mirrorPath is a name in the mirror of a process's directory. It is zero for a path outside these directories.
type mirrorPath struct {
	owner *Process
	name  string
}

// mirrorOf goes by the path and not by the caller, since a library's goroutine may write for all nodes.
func (k *Kernel) mirrorOf(realPath string) mirrorPath {
	for _, p := range k.running {
		if isWithin(p.Dir, realPath) {
			return mirrorPath{p, memdisk.MirrorRoot + realPath[len(p.Dir):]}
		}
	}
	return mirrorPath{}
}

// open returns nil if the mirror has no such file.
func (m mirrorPath) open() *memdisk.File {
	if m.owner == nil {
		return nil
	}
	return m.owner.Files.OpenMirror(m.name, 0, 0)
}
