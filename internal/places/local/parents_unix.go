//go:build unix && !linux

package local

import (
	"fmt"
	"os/exec"
	"strings"
)

// parents returns the parent of every process.
func parents() map[int]int {
	all := map[int]int{}
	out, _ := exec.Command("ps", "-A", "-o", "pid=,ppid=").Output()
	for line := range strings.Lines(string(out)) {
		var pid, parent int
		if _, err := fmt.Sscan(line, &pid, &parent); err == nil {
			all[pid] = parent
		}
	}
	return all
}

// isRunning reports false, since only Linux shows the states of threads.
func isRunning(int) bool { return false }
