package kernel

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// children are the real processes that a node has started, and their descendants. They inherit a mark, so
// they are found even after they have left their session and lost their parent.
type children struct {
	// parent is the real process that starts them.
	parent int
	// mark is their RLIMIT_LOCKS, a limit that Linux keeps but does not enforce.
	mark uint64
	// lifelines has a pipe for each that has been seen. Linux kills the child when its pipe is closed.
	lifelines map[int][2]int
	// areAtRest is set if all were waiting at the last look, and the node has not woken them since.
	areAtRest bool
	// anyLives is from the last look too. areStarting counts the children that may have started since.
	anyLives    bool
	areStarting int
}

// marks counts the marks that have been handed out. The kernel's lock guards it.
var marks uint64

func newChildren(parent int) *children {
	marks++
	return &children{parent: parent, mark: uint64(syscall.Getpid())<<32 | marks, lifelines: map[int][2]int{}, areAtRest: true}
}

// markParent gives the mark to the next child. Nodes in one process have the same parent.
func (all *children) markParent() {
	// This fails only under a hard limit, which nobody has a reason to set.
	_ = unix.Prlimit(all.parent, unix.RLIMIT_LOCKS, &unix.Rlimit{Cur: all.mark, Max: unix.RLIM_INFINITY}, nil)
}

func (all *children) listPIDs() (pids []int) {
	entries, _ := os.ReadDir("/proc") // no worker runs without it
	for _, entry := range entries {
		var limit unix.Rlimit
		pid, err := strconv.Atoi(entry.Name())
		if err == nil && pid != all.parent && unix.Prlimit(pid, unix.RLIMIT_LOCKS, nil, &limit) == nil && limit.Cur == all.mark {
			pids = append(pids, pid)
		}
	}
	return pids
}

// haveFileOpen reports whether a child has a file open, given its name in /proc, such as pipe:[4711].
func (all *children) haveFileOpen(file string) bool {
	for _, pid := range all.listPIDs() {
		links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
		for _, link := range links {
			if name, err := os.Readlink(link); err == nil && name == file {
				return true
			}
		}
	}
	return false
}

// childActivity is what the threads of the children do at one look.
type childActivity struct {
	anyLives, anyRuns bool
	// switches differs between two looks if a thread has run in between.
	switches string
}

var threadStatus = regexp.MustCompile(`(?s)\nState:\t(.).*\nvoluntary_ctxt_switches:\t(\d+)`)

func (all *children) sampleActivity() (a childActivity) {
	for _, pid := range all.listPIDs() {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid)) // the pattern is valid
		for _, thread := range threads {
			text, _ := os.ReadFile(thread) // it may have ended
			if found := threadStatus.FindStringSubmatch(string(text)); found != nil {
				state := found[1]
				a.anyLives = a.anyLives || state != "Z"
				a.anyRuns = a.anyRuns || state == "R" || state == "D"
				a.switches += thread + state + found[2]
			}
		}
	}
	return a
}

// tieLifelines makes the present children end with this process, even if that is killed.
func (all *children) tieLifelines() {
	for pid := range all.lifelines {
		if errors.Is(unix.Kill(pid, 0), syscall.ESRCH) {
			all.cutLifeline(pid)
		}
	}
	for _, pid := range all.listPIDs() {
		ends, isTied := all.lifelines[pid]
		if isTied || unix.Pipe2(ends[:], unix.O_CLOEXEC) != nil {
			continue
		}
		all.lifelines[pid] = ends
		for _, end := range ends { // either may be closed first
			_ = seeded.KillAtEndOf(end, pid) // the child may have ended
		}
	}
}

func (all *children) cutLifeline(pid int) {
	for _, end := range all.lifelines[pid] {
		_ = unix.Close(end) // it is open
	}
	delete(all.lifelines, pid)
}

// kill returns when all have ended. It may be called on nil.
func (all *children) kill() {
	if all == nil {
		return
	}
	for began := realTime(); ; pauseForChildren() { // a child may start another just before it is killed
		for _, pid := range all.listPIDs() {
			_ = unix.Kill(pid, unix.SIGKILL)    // it may have ended
			_, _ = unix.Wait4(pid, nil, 0, nil) // it may be the child of another
		}
		if !all.sampleActivity().anyLives || realTime()-began > childWaitTimeout {
			break
		}
	}
	for pid := range all.lifelines {
		all.cutLifeline(pid)
	}
}
