//go:build !unix

package local

import (
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"syscall"
)

type signal string

const (
	signalKill      signal = "kill"
	signalTerminate signal = "terminate"
	signalStop      signal = "stop"
	signalContinue  signal = "continue"
)

func groupLeader() *syscall.SysProcAttr { return nil }

type guard struct{}

// newGuard is not supported: without process groups and signals a process could
// neither be paused nor be kept from outliving this program.
func newGuard(...string) (*guard, error) {
	return nil, fmt.Errorf("nodes run as processes on Linux, macOS and other Unix systems, found %s; use --on docker: %w", runtime.GOOS, errors.ErrUnsupported)
}

func (*guard) watch(int, mark) error { return errors.ErrUnsupported }

func (*guard) stop() {}

func signalGroup(int, mark, signal) ([]int, error) { return nil, errors.ErrUnsupported }

func (p *Process) reap() {
	_ = p.cmd.Process.Kill()
	err := p.cmd.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exited = true
	p.err = err
}

// Nobody is not supported: no such program runs here.
func Nobody() (uid, gid int, err error) { return 0, 0, errors.ErrUnsupported }

// AsNobody is not supported either.
func AsNobody(*exec.Cmd) error { return errors.ErrUnsupported }
