package cli

import (
	"cmp"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file tunes Go's garbage collector for the duration of a check. Each function returns a
// function that restores the previous setting, and is used as in "defer LimitMemory(o)()".

// LimitMemory sets Go's soft memory limit, so that the process grows by no more than --memory
// during a check. The checker's searches count only their live data against that budget, and
// uncollected garbage would come on top. An existing lower limit, such as GOMEMLIMIT, is kept.
func LimitMemory(o checker.Options) (restore func()) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	// A negative argument only reads the limit.
	old := debug.SetMemoryLimit(-1)
	const bytesPerMB = 1 << 20
	usedBytes := int64(m.Sys - m.HeapReleased) // what the runtime counts against the limit
	budgetMB := int64(cmp.Or(o.MemoryMB, defaultMemoryMB))
	// Compare in megabytes, because a huge budget would overflow in bytes.
	if roomMB := (old - usedBytes) / bytesPerMB; budgetMB < roomMB {
		// The runtime may overshoot a soft limit, so aim at 15/16 of the budget.
		debug.SetMemoryLimit(usedBytes + budgetMB*bytesPerMB/16*15)
	}
	return func() { debug.SetMemoryLimit(old) }
}

// defaultMemoryMB is the checker's memory budget if checker.Options.MemoryMB is zero.
const defaultMemoryMB = 2048

// minLargeHistory is the number of operations from which saving memory matters more than saving time.
const minLargeHistory = 1_000_000

// UseDefaultGCUnlessLarge restores Go's default GC rate while a history is checked, unless the
// history is large. The command check otherwise collects more often, to save memory. But explaining
// many violations builds tables with many pointers, and the additional scans of them take a tenth
// of the time.
func UseDefaultGCUnlessLarge(h *histories.History) (restore func()) {
	if h == nil || len(h.Operations) >= minLargeHistory {
		return func() {}
	}
	const defaultGCPercent = 100
	return SetGCPercent(defaultGCPercent)
}

// CollectIfLarge collects garbage if a history is large. Converting a log leaves as much garbage as the history
// takes, and the check can then use that memory instead of new memory.
func CollectIfLarge(h *histories.History) {
	if len(h.Operations) >= minLargeHistory/10 {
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
