package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/memnet"
)

// A Unix socket is a real one, which its node awaits like a pipe. Only its address is simulated. Linux chooses the real
// address, so nodes and trials can use the same name, and no node can reach a server of the real machine.

type unixSocket struct {
	// Both are zero until it is bound.
	boundTo unixPlace
	real    string
}

// unixPlace is what a name leads to. Within the node's Dir that is a file, so a socket can be renamed. Other nodes
// may remove a file outside of Dir, so there it is the path.
type unixPlace struct {
	node  *memnet.Sockets
	inode uint64
	name  string
}

// unixFamily begins each struct sockaddr_un. A name follows. It is abstract, and has no file, if it begins with a zero.
const unixFamily = "\x01\x00"

func isAbstract(name string) bool { return name == "" || name[0] == 0 }

func readUnixName(address []byte) (string, error) {
	if len(address) < len(unixFamily) || len(address) > unix.SizeofSockaddrUnix || string(address[:len(unixFamily)]) != unixFamily {
		return "", syscall.EINVAL
	}
	name := address[len(unixFamily):]
	if end := slices.Index(name, 0); end > 0 {
		name = name[:end]
	}
	return string(name), nil
}

func (c call) newUnixFile() *openFile {
	return &openFile{opener: c.process, pipes: map[uintptr]*pipe{}, unix: new(unixSocket)}
}

// byFamily returns the handler of a call that takes or returns an address.
func byFamily(onUnix fileHandler, onNetwork socketHandler) handler {
	return byDescriptor(func(c call, f *openFile) (int, error) {
		if f.unix == nil {
			return c.useRealFile(f)
		}
		return onUnix(c, f)
	}, onNetwork)
}

// asMknod returns the call that creates the file of a socket.
func (c call) asMknod(name string) call {
	c.SystemCall = &seeded.SystemCall{Number: unix.SYS_MKNOD, Args: [6]uintptr{1: unix.S_IFSOCK | 0o777}}
	c.SetPointer(0, unsafe.Pointer(unsafe.StringData(name+"\x00")))
	return c
}

// fileOfSocket returns the real path for a name, or "" if its directory is missing.
func (c call) fileOfSocket(name string) string {
	return c.asMknod(name).resolvePathArg(pathIn(0), toRead).destinationPath()
}

func (c call) placeOf(name string) (unixPlace, error) {
	place := unixPlace{node: c.process.Sockets, name: name}
	if isAbstract(name) {
		return place, nil
	}
	place.name = c.fileOfSocket(name)
	if place.name != "" && !isWithin(c.process.Dir, place.name) {
		return place, nil
	}
	var info unix.Stat_t
	err := unix.Stat(place.name, &info)
	if err == nil && info.Mode&unix.S_IFMT != unix.S_IFSOCK {
		err = syscall.ECONNREFUSED
	}
	return unixPlace{node: place.node, inode: info.Ino}, err
}

// socketAt returns the open socket that is bound to a place, or nil.
func (d *descriptors) socketAt(place unixPlace) *unixSocket {
	for _, f := range d.files {
		if f.unix != nil && f.unix.boundTo == place {
			return f.unix
		}
	}
	return nil
}

// takePlace creates the file for a name, unless the name is in use.
func (c call) takePlace(name string) (unixPlace, error) {
	isNew := false
	if !isAbstract(name) {
		_, err := makesNode(pathIn(0))(c.asMknod(name))
		if err != nil && !errors.Is(err, syscall.EEXIST) {
			return unixPlace{}, err
		}
		isNew = err == nil
	}
	place, err := c.placeOf(name)
	former := c.kernel.socketAt(place)
	isOwnFile := place.inode != 0 || isWithin(cmp.Or(c.process.tempDir, c.process.Dir), name) // any other may belong to another node
	if err != nil || (!isNew && (isOwnFile || former != nil)) {
		return unixPlace{}, syscall.EADDRINUSE
	}
	if former != nil { // its file was removed
		former.boundTo = unixPlace{}
	}
	return place, nil
}

func (c call) bindUnix(f *openFile) (int, error) {
	name, err := readUnixName(c.bytesArg(1))
	if err != nil {
		return 0, err
	}
	if f.unix.real != "" {
		return 0, c.errorOfSecondBind(name)
	}
	if name == "" { // the caller leaves the name to Linux
		name = fmt.Sprintf("\x00%05x", len(c.kernel.unixNames))
	}
	if f.unix.boundTo, err = c.takePlace(name); err != nil {
		return 0, err
	}
	if err := unix.Bind(c.intArg(0), new(unix.SockaddrUnix)); err != nil {
		return 0, err
	}
	chosen, err := unix.Getsockname(c.intArg(0))
	if err != nil {
		return 0, err
	}
	f.unix.real = unixFamily + "\x00" + chosen.(*unix.SockaddrUnix).Name[len("@"):]
	if c.kernel.unixNames == nil {
		c.kernel.unixNames = map[string]string{}
	}
	c.kernel.unixNames[f.unix.real] = name
	return 0, nil
}

// errorOfSecondBind looks at the path first, as Linux does.
func (c call) errorOfSecondBind(name string) error {
	switch file := c.fileOfSocket(name); {
	case isAbstract(name):
	case file == "":
		return syscall.ENOENT
	case pathExists(file):
		return syscall.EADDRINUSE
	}
	return syscall.EINVAL
}

// realAddress returns the real address of the socket which the caller knows by an address.
func (c call) realAddress(address []byte) ([]byte, error) {
	name, err := readUnixName(address)
	if err != nil {
		return nil, err
	}
	place, err := c.placeOf(name)
	switch s := c.kernel.socketAt(place); {
	case err != nil:
		return nil, err
	case s != nil:
		return []byte(s.real), nil
	case place.inode != 0, isAbstract(name):
		return nil, syscall.ECONNREFUSED
	case pathExists(place.name):
		c.reportRemark(foreignUnixSocket, name)
	}
	return nil, syscall.ENOENT
}

// toUnixAddress returns the handler of connect or sendto, given the argument that has the address.
func toUnixAddress(argument int) fileHandler {
	return func(c call, f *openFile) (int, error) {
		if given := c.bytesArg(argument); len(given) > 0 {
			address, err := c.realAddress(given)
			if err != nil {
				return 0, err
			}
			c.SetPointer(argument, unsafe.Pointer(&address[0]))
			c.Args[argument+1] = uintptr(len(address))
		}
		return c.useRealFile(f)
	}
}

func (c call) sendUnixMessage(f *openFile) (int, error) {
	m := (*unix.Msghdr)(c.Pointer(1))
	if m.Controllen > 0 {
		return 0, c.refuseUnsupported("a control message on a Unix socket", syscall.EINVAL)
	}
	data := slices.Clone(buffers{vector: unsafe.Slice(m.Iov, m.Iovlen)}.joinedBytes())
	address := slices.Clone(unsafe.Slice(m.Name, m.Namelen))
	c.SystemCall = &seeded.SystemCall{Number: unix.SYS_SENDTO, Args: [6]uintptr{c.Args[0], 2: uintptr(len(data)), c.Args[2], 5: uintptr(len(address))}}
	c.SetPointer(1, unsafe.Pointer(unsafe.SliceData(data)))
	c.SetPointer(4, unsafe.Pointer(unsafe.SliceData(address)))
	return toUnixAddress(4)(c, f)
}

// returnUnixName passes on a call that returns an address, and puts the node's own name in its place.
func (c call) returnUnixName(f *openFile, address resultBuffer) (int, error) {
	if address.start == nil || address.size == nil {
		return c.useRealFile(f)
	}
	room := unsafe.Slice(address.start, *address.size)
	n, err := c.useRealFile(f)
	real := room[:min(len(room), int(*address.size))]
	if name, isBound := c.kernel.unixNames[string(real)]; err == nil && isBound {
		if !isAbstract(name) {
			name += "\x00"
		}
		clear(real)
		*address.size = uint32(copy(room, unixFamily+name))
	}
	return n, err
}

// getUnixName answers getsockname and getpeername.
func (c call) getUnixName(f *openFile) (int, error) { return c.returnUnixName(f, c.resultBufferArg(1)) }

func (c call) acceptUnix(f *openFile) (int, error) {
	c.awaitBlockingPipe(f)
	fd, err := c.returnUnixName(f, c.resultBufferArg(1))
	if err != nil {
		return 0, err
	}
	accepted := c.newUnixFile()
	accepted.unix.real = f.unix.real
	return c.addFile(fd, accepted)
}

func (c call) receiveUnixFrom(f *openFile) (int, error) {
	return c.receiveUnix(f, c.resultBufferArg(4), c.intArg(3))
}

func (c call) receiveUnixMessage(f *openFile) (int, error) {
	m := (*unix.Msghdr)(c.Pointer(1))
	return c.receiveUnix(f, resultBuffer{m.Name, &m.Namelen}, c.intArg(2))
}

func (c call) receiveUnix(f *openFile, sender resultBuffer, flags int) (int, error) {
	if flags&unix.MSG_DONTWAIT == 0 {
		c.awaitBlockingPipe(f)
	}
	return c.returnUnixName(f, sender)
}

func (c call) refuseUnixBatch(*openFile) (int, error) {
	return 0, c.refuseUnsupported("a batch of messages on a Unix socket", syscall.ENOSYS)
}
