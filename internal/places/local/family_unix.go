//go:build unix

package local

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"
)

type signal = syscall.Signal

const (
	signalKill      = syscall.SIGKILL
	signalTerminate = syscall.SIGTERM
	signalStop      = syscall.SIGSTOP
	signalContinue  = syscall.SIGCONT
)

// groupLeader makes the child the leader of a new group.
func groupLeader() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// signalGroup sends a signal to a process group, and to the processes that its leader has
// started outside of it: each server process of PostgreSQL leads its own session. It looks
// for them before the leader may have ended, and again when the leader can no longer start
// any.
func signalGroup(leader int, m mark, s signal) (outside []int, err error) {
	if s != signalStop { // which ends nothing, and is to come at the moment that was chosen for it
		outside = family(leader, m)
	}
	err = syscall.Kill(-leader, s)
	if err != nil && isGone(leader) {
		err = ErrExited
	}
	outside = append(outside, family(leader, m)...)
	err = errors.Join(err, signalEach(outside, s))
	if len(outside) == 0 || (s != signalStop && s != signalKill) {
		return outside, err
	}
	// A process outside the group has run until now, and may have started others, as PostgreSQL does for each client.
	for deadline := time.Now().Add(stopTimeout); err == nil && time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		mayFork := slices.ContainsFunc(outside, isRunning)
		born := slices.DeleteFunc(family(leader, m), func(pid int) bool { return slices.Contains(outside, pid) })
		if len(born) == 0 && !mayFork {
			break
		}
		outside = append(outside, born...)
		err = signalEach(born, s)
	}
	return outside, err
}

// isGone reports whether the system no longer knows a process.
//
// Outside Linux, a leader can be gone before Process knows of its end. For example, Terminate sends SIGTERM, the leader
// exits, and the SIGCONT that follows finds no group. The error of kill does not reliably say so: it is ESRCH once the
// leader was reaped, but macOS gives EPERM until then.
func isGone(pid int) bool {
	_, err := syscall.Getpgid(pid)
	return errors.Is(err, syscall.ESRCH)
}

// stopTimeout limits how long processes are waited for that somebody else keeps continuing.
const stopTimeout = 5 * time.Second

func signalEach(pids []int, s signal) (err error) {
	for _, pid := range pids {
		if one := syscall.Kill(pid, s); one != nil && !errors.Is(one, syscall.ESRCH) {
			err = errors.Join(err, fmt.Errorf("its process %d: %w", pid, one))
		}
	}
	return err
}

// family lists the descendants of a process that are in other groups.
func family(leader int, m mark) (outside []int) {
	return slices.DeleteFunc(descendants(leader, m), func(pid int) bool {
		group, err := syscall.Getpgid(pid)
		return err != nil || group == leader
	})
}

// descendants lists those of a group's leader, including the ones that have lost their parent.
func descendants(leader int, m mark) []int {
	children := childrenByParent()
	all := slices.Clone(children[leader])
	for _, pid := range children[os.Getpid()] {
		if isOrphanOf(pid, leader, m) {
			all = append(all, pid)
		}
	}
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i]]...)
	}
	return all
}

// isOrphanOf reports whether a child of this program descends from a group's leader.
func isOrphanOf(pid, leader int, m mark) bool {
	group, _ := syscall.Getpgid(pid)
	return pid != leader && (group == leader || m.isOn(pid))
}

func childrenByParent() map[int][]int {
	children := map[int][]int{}
	for pid, parent := range allProcesses.readParents() {
		children[parent] = append(children[parent], pid)
	}
	return children
}
