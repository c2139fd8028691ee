package main

import (
	"cmp"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// limitMemory has garbage collected before the process grows by more than a check may use. The
// searches count what they keep, but not what they have dropped. A lower GOMEMLIMIT takes
// precedence. The returned function restores the old limit.
func limitMemory(o checker.Options) (restore func()) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	old := debug.SetMemoryLimit(-1)
	if used, more := int64(m.Sys-m.HeapReleased), int64(cmp.Or(o.MemoryMB, defaultMemoryMB)); more < (old-used)>>20 {
		debug.SetMemoryLimit(used + more<<20/16*15) // the limit is soft
	}
	return func() { debug.SetMemoryLimit(old) }
}

// defaultMemoryMB is what zero means in checker.Options.
const defaultMemoryMB = 2048

// minLargeHistory is the number of operations from which saving memory matters more than saving time.
const minLargeHistory = 1_000_000

// useDefaultGCUnlessLarge restores Go's default rate of garbage collection for the check of a history. Explaining many
// violations needs tables with many pointers, and scanning them more often takes a tenth of the time.
func useDefaultGCUnlessLarge(h *histories.History) (restore func()) {
	if h == nil || len(h.Operations) >= minLargeHistory {
		return func() {}
	}
	return setGCPercent(100)
}

// setGCPercent is like debug.SetGCPercent, but GOGC in the environment takes precedence. The returned
// function restores the old setting.
func setGCPercent(percent int) (restore func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	old := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(old) }
}
