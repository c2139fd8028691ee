//go:build linux && (amd64 || arm64)

package disk

import (
	"context"
	"fmt"
	"maps"
	"os"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// runningCalls has the last call of each thread that was allowed to change the disk, and may not have ended. The kernel
// does not tell us when a call ends. But it has once its thread is seen doing something else.
type runningCalls map[uint32]*heldCall

func (all runningCalls) add(c *heldCall) {
	if len(all) >= maxLedger { // a server may have a new thread for each request
		maps.DeleteFunc(all, func(thread uint32, c *heldCall) bool { return hasLeftCall(thread, c.number) })
	}
	all[c.thread] = c
}

// callPollInterval is the pause between two looks at a call that is under way.
const callPollInterval = 100 * time.Microsecond

// awaitRunningCalls returns when all calls that were allowed so far have ended.
func (d *Disk) awaitRunningCalls(ctx context.Context) error {
	d.mu.Lock()
	calls := maps.Clone(d.running)
	d.mu.Unlock()
	for _, c := range calls {
		for hasEnded := d.followCall(c); !hasEnded(); {
			if !sleep.For(ctx, callPollInterval) {
				return fmt.Errorf("a call on %s has not ended: %w", c.path, context.Cause(ctx))
			}
		}
	}
	return nil
}

// followCall returns a function that reports whether a call which was allowed to continue has ended.
func (d *Disk) followCall(c *heldCall) (hasEnded func() bool) {
	_, timeBefore := stateOfThread(c.thread)
	return func() bool {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.running[c.thread] != c {
			return true
		}
		// A thread that never sleeps shows by its time in user mode that it has left the kernel.
		state, timeNow := stateOfThread(c.thread)
		isStoppedOrDead := strings.ContainsAny(state, "TZX")
		if !isStoppedOrDead && timeNow == timeBefore && !hasLeftCall(c.thread, c.number) {
			return false
		}
		delete(d.running, c.thread)
		return true
	}
}

// stateOfThread returns the fields state and utime of proc_pid_stat(5). They are empty if the thread is gone.
func stateOfThread(thread uint32) (state, userTime string) {
	const stateField, userTimeField = 0, 11 // after the name of the command
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/stat", thread))
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	if len(fields) <= userTimeField {
		return "", ""
	}
	return fields[stateField], fields[userTimeField]
}
