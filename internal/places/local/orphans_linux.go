package local

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// orphanPollInterval is how often a node's orphans are looked for.
const orphanPollInterval = 100 * time.Millisecond

// tendOrphans reaps the processes of a node that have lost their parent, until the node has ended.
// Otherwise a daemon that was stopped would keep its id, and the node would wait for it for ever.
//
// It never waits for just any child, since that would take exit statuses from os/exec.
func (p *Process) tendOrphans() {
	p.markDescendants()
	ticker := time.NewTicker(orphanPollInterval)
	defer ticker.Stop()
	var children map[int]childState
	for {
		select {
		case <-ticker.C:
			children = p.reapOrphans(children)
		case <-p.done:
			return
		}
	}
}

// markDescendants marks the processes that the node started before it was marked itself. They have
// the mark only in their environment, which is gone once they have ended.
func (p *Process) markDescendants() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.exited {
		return
	}
	for _, pid := range descendants(p.Pid(), p.mark) {
		p.mark.applyTo(pid)
	}
}

// childState is what was last seen of a child of this program.
type childState struct{ isOrphanOfNode, hasEnded bool }

// reapOrphans reaps the node's orphans that have ended, and returns the other children of this program.
// before is the result of the last call. It asks /proc about a child only when that appears, and again
// when it ends.
func (p *Process) reapOrphans(before map[int]childState) (others map[int]childState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.exited {
		return nil
	}
	others = map[int]childState{}
	for _, pid := range possibleOrphans() {
		child, seen := before[pid]
		ended := hasEnded(pid)
		if !child.isOrphanOfNode && (!seen || ended != child.hasEnded) {
			child.isOrphanOfNode = isOrphanOf(pid, p.Pid(), p.mark)
		}
		child.hasEnded = ended
		if !child.isOrphanOfNode || !ended {
			others[pid] = child
			continue
		}
		bury(pid)
		p.outside = slices.DeleteFunc(p.outside, func(other int) bool { return other == pid })
	}
	return others
}

// hasEnded reports whether a child waits to be reaped.
func hasEnded(pid int) bool {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return err == nil && info.Signo != 0
}

// possibleOrphans lists children of this program, including all that it has adopted. Linux gives
// adopted children to the main thread.
func possibleOrphans() (pids []int) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/self/task/%d/children", os.Getpid()))
	if err != nil { // not every kernel has the file
		return childrenByParent()[os.Getpid()]
	}
	for word := range strings.FieldsSeq(string(text)) {
		if pid, err := strconv.Atoi(word); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}
