package kernel

import (
	"cmp"
	"os"
	"runtime"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

func (c call) getPid() (pid int, _ error) {
	c.asNode(func() { pid = os.Getpid() })
	return pid, nil
}

// namesItself reports whether the first argument is the caller's process or group. syscall.Getpid does not reach
// our kernel, so the real identifier counts too.
func (c call) namesItself() bool {
	own, _ := c.getPid()
	pid := max(c.intArg(0), -c.intArg(0))
	return c.isOfNode() && (pid == 0 || pid == own || pid == c.realPid())
}

func (c call) realPid() int {
	if g := c.process.guest; g != nil {
		return g.Pid()
	}
	return syscall.Getpid()
}

// openProcess answers pidfd_open. Without such a descriptor, package os uses kill.
func (c call) openProcess() (int, error) {
	if c.process.guest != nil || !c.isChild(c.intArg(0)) {
		return 0, syscall.ENOSYS
	}
	return c.newFile()
}

func (c call) isChild(pid int) bool {
	c.SystemCall = &seeded.SystemCall{Number: unix.SYS_WAITID, Args: [6]uintptr{unix.P_PID, uintptr(pid), 0, unix.WEXITED | unix.WNOHANG | unix.WNOWAIT}}
	_, err := c.inCaller()
	return err == nil
}

// fatalSignals end a Go program that does not catch them.
var fatalSignals = []syscall.Signal{
	unix.SIGHUP, unix.SIGINT, unix.SIGQUIT, unix.SIGILL, unix.SIGTRAP, unix.SIGABRT, unix.SIGBUS, unix.SIGFPE,
	unix.SIGKILL, unix.SIGSEGV, unix.SIGTERM, unix.SIGSTKFLT, unix.SIGSYS,
}

// killHandler returns the handler of kill or tgkill, given the argument that has the signal. A node sees only itself
// and real children.
func killHandler(argument int) handler {
	return func(c call) (int, error) {
		switch signal := syscall.Signal(c.intArg(argument)); {
		case c.isChild(max(c.intArg(0), -c.intArg(0))):
			c.beforeWakingChildren()
			c.wakePollers()
			return c.PassOn()
		case !c.namesItself():
			return 0, syscall.ESRCH
		case signal == unix.SIGSTOP:
			return 0, c.refuseUnsupported("SIGSTOP", syscall.EINVAL)
		case signal != 0:
			c.kernel.deliverSignal(c.process, signal)
		}
		return 0, nil
	}
}

// statusOfSignals is added to a signal that ends a process, as a shell does.
const statusOfSignals = 128

// Terminate sends SIGTERM to the caller's node. It does not return if that ends the node.
func (k *Kernel) Terminate() {
	p := k.callingProcess()
	seeded.AsKernel(func() {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.deliverSignal(p, unix.SIGTERM)
	})
}

// deliverSignal is called by a goroutine of the node.
func (k *Kernel) deliverSignal(p *Process, signal syscall.Signal) {
	catches := seeded.Current().Signal
	if g := cmp.Or(p.guest, p.program); g != nil {
		catches = g.Signal
		g.wakeUp()
	}
	if (signal == unix.SIGKILL || !catches(int(signal))) && slices.Contains(fatalSignals, signal) {
		k.withLockReleased(func() { k.Exit(statusOfSignals + int(signal)) })
	}
}

func (c call) exit() (int, error) {
	if c.isOfNode() {
		c.kernel.withLockReleased(func() { c.kernel.Exit(c.intArg(0)) })
	}
	return c.PassOn()
}

func (c call) yield() (int, error) {
	c.asNode(runtime.Gosched)
	return 0, nil
}
