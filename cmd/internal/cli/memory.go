package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/machine/memory"
)

// This file tunes Go's garbage collector for the duration of a check. Each function returns a
// function that restores the previous setting, and is used as in "defer LimitMemory(o)()".

// LimitMemory sets Go's soft memory limit, so that the process grows by no more than --memory
// during a check. The checker's searches count only their live data against that budget, and
// uncollected garbage would come on top.
func LimitMemory(o checker.Options) (restore func()) {
	return memory.SetSoftLimit(bytesIn(cmp.Or(o.MemoryMB, defaultMemoryMB)))
}

// bytesIn converts megabytes. It caps a number that would overflow.
func bytesIn(megabytes int) int64 { return min(int64(megabytes), 1<<40) << 20 }

// WithMemoryLimit returns a context that is done once the process needs more memory than --memory allows, or than the
// machine has. limitMB is 0 if the flag is not given. InterruptionError then says which limit was reached.
func WithMemoryLimit(parent context.Context, limitMB int) (_ context.Context, stop func()) {
	limit := memory.Available()
	advice := "which is about all that this machine allows; check a shorter history, or use a machine with more memory"
	if limitMB > 0 && bytesIn(limitMB) < limit {
		limit = bytesIn(limitMB)
		advice = "which is the limit of --memory; raise it"
	}
	cause := &memoryError{fmt.Sprintf("stopped without a result, because the check needs more than %d MB of memory, %s", limit>>20, advice)}
	ctx, cancel := context.WithCancelCause(parent)
	stopWatching := memory.Watch(limit, func() { cancel(ExitWith(ExitUndecided, cause)) })
	return ctx, func() {
		stopWatching()
		cancel(nil)
	}
}

// A memoryError is the cause with which WithMemoryLimit ends its context.
type memoryError struct{ text string }

func (e *memoryError) Error() string { return e.text }
func (*memoryError) Unwrap() error   { return judge.ErrInterrupted }

// IsOutOfMemory reports whether WithMemoryLimit has ended a context.
func IsOutOfMemory(ctx context.Context) bool {
	_, is := errors.AsType[*memoryError](context.Cause(ctx))
	return is
}

// defaultMemoryMB is the checker's memory budget if checker.Options.MemoryMB is zero.
const defaultMemoryMB = 2048

// minLargeHistory is the number of operations from which saving memory matters more than saving time.
const minLargeHistory = 1_000_000

// sizeOf returns the size of a history in operations. An election has only other events, which take far more memory.
func sizeOf(h *histories.History) int {
	const operationsPerEvent = 10
	return len(h.Operations) + operationsPerEvent*len(h.Faults)
}

// UseDefaultGCUnlessLarge restores Go's default GC rate while a history is checked, unless the
// history is large. The command check otherwise collects more often, to save memory. But explaining
// many violations builds tables with many pointers, and the additional scans of them take a tenth
// of the time.
func UseDefaultGCUnlessLarge(h *histories.History) (restore func()) {
	if h == nil || sizeOf(h) >= minLargeHistory {
		return func() {}
	}
	const defaultGCPercent = 100
	return SetGCPercent(defaultGCPercent)
}

// CollectIfLarge collects garbage if a history is large. Converting a log leaves as much garbage as the history
// takes, and the check can then use that memory instead of new memory.
func CollectIfLarge(h *histories.History) {
	if sizeOf(h) >= minLargeHistory/10 {
		runtime.GC()
	}
}

// SetGCPercent is like debug.SetGCPercent, but GOGC in the environment takes precedence. The returned
// function restores the old setting.
func SetGCPercent(percent int) (restore func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	old := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(old) }
}

// CollectLess makes garbage collection less frequent while many short runs are
// simulated, each of which allocates much and keeps little: otherwise that takes a
// third of the time. The returned function restores the old setting.
func CollectLess() (restore func()) { return SetGCPercent(400) }
