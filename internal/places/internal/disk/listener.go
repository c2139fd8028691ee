//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"fmt"
	"net"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// listener receives the calls of one start of a program.
type listener struct {
	fd   int // -1 once it is closed
	stop int // an eventfd that ends next
	done chan struct{}
}

// request is the kernel's struct seccomp_notif.
type request struct {
	id        uint64
	thread, _ uint32
	number, _ uint32
	_         uint64
	args      [6]uint64
}

// read copies from the caller's memory into a buffer that is not empty.
func (r *request) read(address uint64, into []byte) (int, error) {
	return unix.ProcessVMReadv(int(r.thread), []unix.Iovec{{Base: &into[0], Len: uint64(len(into))}},
		[]unix.RemoteIovec{{Base: uintptr(address), Len: len(into)}}, 0)
}

// response is the kernel's struct seccomp_notif_resp.
type response struct {
	id    uint64
	_     int64
	errno int32
	flags uint32
}

// wrapperTimeout limits how long a wrapper may take to send its listener.
const wrapperTimeout = time.Minute

// startListener starts a wrapper and returns its listener. See Disk.Start.
func startListener(c Config, start, died func() error) (*listener, error) {
	dir, err := os.Open(c.Control)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	name := ownPath(dir) + "/" + socketName // the real path may be too long for a socket
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: name})
	if err != nil {
		return nil, fmt.Errorf("disk faults need a socket in %s: %w", c.Control, err)
	}
	defer os.Remove(name)
	defer conn.Close()
	if err := errors.Join(os.Chmod(name, 0o600), os.Chown(name, c.Owner, -1)); err != nil {
		return nil, err
	}
	if err := start(); err != nil {
		return nil, err
	}
	rights := make([]byte, unix.CmsgSpace(4))
	for end := time.Now().Add(wrapperTimeout); ; {
		dead := died()
		_ = conn.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
		_, n, _, _, err := conn.ReadMsgUnix(make([]byte, 1), rights)
		switch {
		case err == nil:
			return newListener(rights[:n])
		case dead != nil:
			return nil, dead
		case !errors.Is(err, os.ErrDeadlineExceeded) || time.Now().After(end):
			return nil, fmt.Errorf("the node has not connected to its disk: %w", err)
		}
	}
}

// newListener returns the listener in a control message.
func newListener(rights []byte) (*listener, error) {
	var fds []int
	if messages, _ := unix.ParseSocketControlMessage(rights); len(messages) == 1 {
		fds, _ = unix.ParseUnixRights(&messages[0])
	}
	if len(fds) != 1 {
		return nil, errors.New("the node's seccomp listener has not arrived: too many open files?")
	}
	stop, err := unix.Eventfd(0, unix.EFD_CLOEXEC)
	if err != nil {
		return nil, errors.Join(err, unix.Close(fds[0]))
	}
	// From Linux 6.6 on, caller and listener can take turns on one processor, which is faster.
	_ = unix.IoctlSetInt(fds[0], unix.SECCOMP_IOCTL_NOTIF_SET_FLAGS, unix.SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP)
	return &listener{fd: fds[0], stop: stop, done: make(chan struct{})}, nil
}

// next waits for a call. It returns false when all processes have ended, or after interrupt.
func (l *listener) next() (r request, ok bool) {
	for {
		fds := []unix.PollFd{{Fd: int32(l.fd), Events: unix.POLLIN}, {Fd: int32(l.stop), Events: unix.POLLIN}}
		_, _ = unix.Poll(fds, -1) // after a signal there are no events
		if fds[0].Revents&unix.POLLHUP != 0 || fds[1].Revents != 0 {
			return r, false
		}
		if fds[0].Revents&unix.POLLIN != 0 && l.ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&r)) {
			return r, true
		}
	}
}

// isCallWaiting reports whether a call still waits, so that its thread's id is not yet another's.
func (l *listener) isCallWaiting(id uint64) bool {
	return l.ioctl(unix.SECCOMP_IOCTL_NOTIF_ID_VALID, unsafe.Pointer(&id))
}

// answerCall fails a call, or lets it continue if errno is 0.
func (l *listener) answerCall(id uint64, errno unix.Errno) {
	r := response{id: id, errno: -int32(errno)}
	if errno == 0 {
		r.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
	}
	l.ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&r)) // fails if the caller was killed
}

func (l *listener) ioctl(op uintptr, arg unsafe.Pointer) bool {
	for {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(l.fd), op, uintptr(arg)); errno != unix.EINTR {
			return errno == 0
		}
	}
}

func (l *listener) interrupt() { _, _ = unix.Write(l.stop, []byte{1, 7: 0}) }

func (l *listener) close() {
	unix.Close(l.fd)
	unix.Close(l.stop)
	l.fd = -1
	close(l.done)
}

// ownPath returns a path of an open file that is short, and valid even if the file is renamed.
func ownPath(f *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", f.Fd()) }
