package kernel

import (
	"os"
	"runtime"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

func (c call) getPid() (pid int, _ error) {
	c.asNode(func() { pid = os.Getpid() })
	return pid, nil
}

// namesItself reports whether the first argument is the caller's process or group. syscall.Getpid does not reach
// our kernel, so the real identifier counts too.
func (c call) namesItself() bool {
	own, _ := c.getPid()
	pid := max(c.number(0), -c.number(0))
	return c.isOfNode() && (pid == 0 || pid == own || pid == syscall.Getpid())
}

// openProcess answers pidfd_open. Without such a descriptor, package os uses kill.
func (c call) openProcess() (int, error) {
	if !isChild(c.number(0)) {
		return 0, syscall.ENOSYS
	}
	return c.newFile()
}

func isChild(pid int) bool {
	return unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) == nil
}

// fatalSignals end a Go program that does not catch them.
var fatalSignals = []syscall.Signal{
	unix.SIGHUP, unix.SIGINT, unix.SIGQUIT, unix.SIGILL, unix.SIGTRAP, unix.SIGABRT, unix.SIGBUS, unix.SIGFPE,
	unix.SIGKILL, unix.SIGSEGV, unix.SIGTERM, unix.SIGSTKFLT, unix.SIGSYS,
}

// signals returns the handler of kill or tgkill, given the argument that has the signal. A node sees only itself
// and real children.
func signals(argument int) handler {
	return func(c call) (int, error) {
		const statusOfSignals = 128 // as a shell has it
		switch signal := syscall.Signal(c.number(argument)); {
		case isChild(max(c.number(0), -c.number(0))):
			return c.PassOn()
		case !c.namesItself():
			return 0, syscall.ESRCH
		case signal == unix.SIGSTOP:
			return 0, c.refuse("SIGSTOP", syscall.EINVAL)
		case signal == 0, signal != unix.SIGKILL && seeded.Current().Signal(int(signal)):
		case slices.Contains(fatalSignals, signal):
			c.kernel.unlocked(func() { c.kernel.Exit(statusOfSignals + int(signal)) })
		}
		return 0, nil
	}
}

func (c call) exit() (int, error) {
	if c.isOfNode() {
		c.kernel.unlocked(func() { c.kernel.Exit(c.number(0)) })
	}
	return c.PassOn()
}

func (c call) yield() (int, error) {
	c.asNode(runtime.Gosched)
	return 0, nil
}
