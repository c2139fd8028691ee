package helper

import (
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// A tracer holds some processes still, as a debugger does.
//
// Signals cannot do that. A server is usually the first process of its container, and the kernel drops
// SIGSTOP and SIGKILL that are sent to it from inside. Tracing also ends with the thread that traces, so no
// process stays frozen, however the helper ends.
type tracer struct {
	// processes lists the processes anew, since they may fork until they stand still.
	processes func() []int
	// kills makes the kernel kill them when the tracing ends.
	kills bool

	seized []int // threads
}

const (
	// threadStopTimeout is how long a thread may take to stop.
	threadStopTimeout = 20 * time.Second
	// frozenPollInterval is the pause between two looks at frozen threads.
	frozenPollInterval = 100 * time.Millisecond
)

// stopAllThreads returns once all threads stand still. They do until release is called.
func (t *tracer) stopAllThreads() (release func(), err error) {
	stopped := make(chan error)
	released := make(chan struct{})
	go inOwnThread(func() {
		err := t.stopAll()
		stopped <- err
		// The parent of a process that somebody has killed learns that only after the tracer has ended.
		for err == nil && slices.ContainsFunc(t.seized, func(thread int) bool { return !hasEnded(thread) }) {
			select {
			case <-released:
				return
			case <-time.After(frozenPollInterval):
			}
		}
	})
	return func() { close(released) }, <-stopped
}

// inOwnThread calls do in a thread that lasts exactly as long as the call. It must be the only
// function of its goroutine.
func inOwnThread(do func()) {
	runtime.LockOSThread()
	if unix.Gettid() != unix.Getpid() {
		do()
		return
	}
	// Go never ends the main thread. While it is locked, the next goroutine gets another.
	defer runtime.UnlockOSThread()
	done := make(chan struct{})
	go inOwnThread(func() {
		defer close(done)
		do()
	})
	<-done
}

// stopAll stops threads until two rounds in a row have found none that runs. One is not enough, since a
// thread may start another after the list was made, and stop before its own turn.
func (t *tracer) stopAll() error {
	end := time.Now().Add(threadStopTimeout)
	for stillRounds := 0; stillRounds < 2; time.Sleep(time.Millisecond) {
		stillRounds++
		for _, thread := range t.listThreads() {
			known := slices.Contains(t.seized, thread)
			if hasEnded(thread) || (known && isStill(thread)) {
				continue
			}
			stillRounds = 0
			if time.Now().After(end) {
				return fmt.Errorf("thread %d did not stop within %v", thread, threadStopTimeout)
			}
			if known {
				continue
			}
			if err := t.seizeThread(thread); err != nil && !hasEnded(thread) {
				return fmt.Errorf("tracing thread %d: %w", thread, err)
			}
		}
	}
	if len(t.seized) == 0 {
		return errNoProcess
	}
	return nil
}

// isStill reports whether a thread that was seized runs no more of its program. One that sleeps in the
// kernel stops when it returns, which the parent in a vfork never does while its child is frozen.
func isStill(thread int) bool {
	state := stateOf(thread)
	return state == traced || state == diskSleep
}

func (t *tracer) seizeThread(thread int) error {
	var options uintptr
	if t.kills {
		options = unix.PTRACE_O_EXITKILL
	}
	if _, _, errno := unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_SEIZE, uintptr(thread), 0, options, 0, 0); errno != 0 {
		return errno
	}
	t.seized = append(t.seized, thread)
	return unix.PtraceInterrupt(thread)
}

func (t *tracer) listThreads() (all []int) {
	for _, process := range t.processes() {
		all = append(all, numbersIn(fmt.Sprintf("/proc/%d/task", process))...)
	}
	return all
}

// numbersIn lists the processes or threads of a directory under /proc, in ascending order.
func numbersIn(dir string) (all []int) {
	paths, _ := filepath.Glob(dir + "/[0-9]*")
	for _, path := range paths {
		n, _ := strconv.Atoi(filepath.Base(path))
		all = append(all, n)
	}
	slices.Sort(all)
	return all
}

// Some states of a thread: see proc_pid_stat(5).
const (
	traced    = 't'
	diskSleep = 'D'
	zombie    = 'Z'
	dead      = 'X'
)

func stateOf(thread int) byte {
	fields := statFields(fmt.Sprintf("/proc/%d/task/%[1]d/stat", thread))
	if len(fields) == 0 {
		return dead
	}
	return fields[0][0]
}

func hasEnded(thread int) bool {
	state := stateOf(thread)
	return state == zombie || state == dead
}
