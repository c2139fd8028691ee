package kernel

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestUnixSocketsAnswerAsOnLinux(t *testing.T) {
	needs.Declare(t, needs.Slow)
	compareWithLinux(t, runUnixProgram, func(f func(world)) {
		onLinuxDisk(func(w world) {
			check(unix.Unshare(unix.CLONE_NEWNET)) // for its abstract names
			f(w)
		})
	})
}

// unixProgram has sockets as its files.
type unixProgram struct{ fileProgram }

func runUnixProgram(base *program) {
	p := &unixProgram{fileProgram{program: base}}
	p.try(0, unix.SYS_UMASK, oneOf(base, 0, 0o077))
	kind := oneOf(base, unix.SOCK_STREAM, unix.SOCK_STREAM, unix.SOCK_DGRAM, unix.SOCK_SEQPACKET)
	open := func() int { return p.try(0, unix.SYS_SOCKET, unix.AF_UNIX, kind|unix.SOCK_NONBLOCK) }
	p.files = []int{open(), open(), open()}
	for range 60 {
		i := p.IntN(len(p.files))
		if p.IntN(15) == 0 {
			p.do(unix.SYS_CLOSE, fmt.Sprint(i), p.files[i])
			p.files[i] = open()
		}
		oneOf(base, p.useName, p.useName, p.send, p.askForName, p.askForName)(i)
	}
	for _, fd := range p.files {
		p.try(0, unix.SYS_CLOSE, fd)
	}
	p.list()
}

func (p *unixProgram) name() string {
	return oneOf(p.program, "a", "a", "./a", "b", "\x00a", "absent/a")
}

func (p *unixProgram) useName(i int) {
	name := p.name()
	details := fmt.Sprintf("%d %q", i, name)
	switch address := unixFamily + name; p.IntN(14) {
	case 0:
		p.do(unix.SYS_UNLINK, details, p.text(name))
	case 1:
		p.do(unix.SYS_RENAME, details, p.text(name), p.text("b"))
	case 2, 3, 4, 5:
		if p.do(unix.SYS_BIND, details, p.files[i], p.text(address), len(address)) == 0 && p.IntN(4) > 0 {
			p.do(unix.SYS_LISTEN, details, p.files[i], 1)
		}
	default:
		p.do(unix.SYS_CONNECT, details, p.files[i], p.text(address), len(address))
	}
}

func (p *unixProgram) send(i int) {
	kind := new(int32)
	p.try(0, unix.SYS_GETSOCKOPT, p.files[i], unix.SOL_SOCKET, unix.SO_TYPE, addressOf(p.program, kind), addressOf(p.program, new(uint32(4))))
	m := &unix.Msghdr{Iov: p.vector(p.data(6)), Iovlen: 2}
	if *kind == unix.SOCK_DGRAM && p.IntN(2) == 0 {
		address := []byte(unixFamily + p.name())
		m.Name = &address[0]
		m.Namelen = uint32(len(address))
	}
	p.do(unix.SYS_SENDMSG, fmt.Sprint(i), p.files[i], addressOf(p.program, m), unix.MSG_NOSIGNAL)
}

func (p *unixProgram) askForName(i int) {
	name := make([]byte, 20)
	size := new(uint32(len(name)))
	data := make([]byte, 10)
	switch p.IntN(3) {
	case 0:
		p.do(oneOf[uintptr](p.program, unix.SYS_GETSOCKNAME, unix.SYS_GETPEERNAME), fmt.Sprint(i), p.files[i], p.buffer(name), addressOf(p.program, size))
	case 1:
		p.do(unix.SYS_RECVFROM, fmt.Sprint(i), p.files[i], p.buffer(data), len(data), 0, p.buffer(name), addressOf(p.program, size))
	default:
		fd := p.try(0, unix.SYS_ACCEPT4, p.files[i], p.buffer(name), addressOf(p.program, size), unix.SOCK_NONBLOCK)
		if p.noteResult(unix.SYS_ACCEPT4, fmt.Sprint(i), min(fd, 0)) == 0 {
			p.files = append(p.files, fd)
		}
	}
	p.note("  %q %x", name[:*size], data)
}
