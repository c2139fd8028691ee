package local

import (
	"fmt"
	"path/filepath"
	"slices"
)

// isRunning reports whether some thread of a process has yet to act on a signal that stops it. One that waits in the
// kernel, as the caller of vfork does, will not return from there before it has.
func isRunning(pid int) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	return slices.ContainsFunc(threads, func(thread string) bool {
		fields := statFields(thread)
		return len(fields) > 0 && (fields[0] == "R" || fields[0] == "S")
	})
}
