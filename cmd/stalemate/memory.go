package main

import (
	"cmp"
	"os"
	"runtime"
	"runtime/debug"

	"github.com/stalemate-io/stalemate/checker"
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

// setGCPercent is like debug.SetGCPercent, but GOGC in the environment takes precedence. The returned
// function restores the old setting.
func setGCPercent(percent int) (restore func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	old := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(old) }
}
