package local

import (
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// adopt makes this program the parent of the processes that its children leave behind.
// Otherwise that is the first process of the machine, which in many containers does not reap
// any: dead processes would stay in the process table.
var adopt = sync.OnceFunc(func() { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) })

// reap waits until the process has ended and, while no other process can have its id,
// ends what it left behind.
func (p *Process) reap() {
	if p.mark != 0 {
		go p.tendOrphans()
	}
	for {
		err := unix.Waitid(unix.P_PID, p.Pid(), nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	// A shell that wraps a server dies of SIGTERM at once, while the server has only begun to shut down.
	for p.isShuttingDown.Load() && p.hasOrphans() {
		time.Sleep(shutdownPoll)
	}
	p.isEnding.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exited = true
	p.leftOrphans = p.mark != 0 && p.hasOrphans()
	_ = unix.Kill(-p.Pid(), signalKill)
	// A process may start another just before it is killed.
	for range killRounds {
		outside := family(p.Pid(), p.mark)
		if len(outside) == 0 {
			break
		}
		for _, left := range outside {
			_ = unix.Kill(left, signalKill)
		}
		for _, left := range outside {
			bury(left)
		}
	}
	p.err = p.cmd.Wait()
	for _, left := range append([]int{-p.Pid()}, p.outside...) {
		bury(left)
	}
}

// shutdownPoll is how often reap looks whether the rest of a group has shut down.
const shutdownPoll = 10 * time.Millisecond

// hasOrphans reports whether processes that descend from p have lost their parent, and still run.
func (p *Process) hasOrphans() bool {
	return slices.ContainsFunc(possibleOrphans(), func(pid int) bool { return isOrphanOf(pid, p.Pid(), p.mark) && !hasEnded(pid) })
}

// killRounds limits the search for processes, some of which we may not be allowed to kill.
const killRounds = 5

// bury waits for the end of a process, or of a group if the id is negative, that was killed and
// may have become a child of this program.
func bury(who int) {
	for end := time.Now().Add(time.Second); time.Now().Before(end); {
		switch pid, err := unix.Wait4(who, nil, unix.WNOHANG, nil); {
		case err != nil && !errors.Is(err, unix.EINTR):
			return // there is none, or no longer
		case pid == 0:
			time.Sleep(time.Millisecond)
		}
	}
}
