package netns

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os/exec"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Dialer connects this program to others from a namespace. A process in the namespace makes the
// sockets. It ends when the Dialer is closed or this program ends.
type Dialer struct {
	cmd *exec.Cmd

	mu      sync.Mutex
	wrapper *net.UnixConn
}

// NewDialer returns a Dialer in a new namespace with an address, and the namespace's wire.
func NewDialer(address netip.Prefix) (*Dialer, Wire, error) {
	// In its own group it survives an interrupt typed at the terminal, as the nodes do.
	cmd := &exec.Cmd{SysProcAttr: &syscall.SysProcAttr{Setpgid: true}}
	wire, wrapper, err := startWrapper(cmd, address, nil)
	if err != nil {
		return nil, wire, err
	}
	return &Dialer{cmd: cmd, wrapper: wrapper}, wire, nil
}

// Dial opens a TCP connection.
func (d *Dialer) Dial(ctx context.Context, address string) (net.Conn, error) {
	// Package net does all the work, with a socket of the namespace in place of its own.
	dialer := net.Dialer{Control: func(_, _ string, c syscall.RawConn) error {
		fd, err := d.requestSocket()
		if err != nil {
			return err
		}
		defer unix.Close(fd)
		closed := c.Control(func(own uintptr) { err = unix.Dup3(fd, int(own), unix.O_CLOEXEC) })
		return errors.Join(closed, err)
	}}
	return dialer.DialContext(ctx, "tcp4", address)
}

func (d *Dialer) requestSocket() (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, err := d.wrapper.Write([]byte{0}); err != nil {
		return -1, err
	}
	return receiveDescriptor(d.wrapper)
}

// Close ends the process. Connections stay open as long as the wire does. It is safe to call twice.
func (d *Dialer) Close() {
	if d.wrapper.Close() == nil {
		_ = d.cmd.Process.Kill()
		_ = d.cmd.Wait()
	}
}
