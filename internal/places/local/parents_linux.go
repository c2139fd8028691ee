package local

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// parents returns the parent of every process.
func parents() map[int]int {
	all := map[int]int{}
	processes, _ := os.ReadDir("/proc")
	for _, p := range processes {
		pid, err := strconv.Atoi(p.Name())
		if err != nil {
			continue // not a process
		}
		if fields := statFields(filepath.Join("/proc", p.Name())); len(fields) > 1 {
			all[pid], _ = strconv.Atoi(fields[1])
		}
	}
	return all
}

// statFields returns the state, the parent and so on of a process or a thread. It has none if it has just ended.
func statFields(dir string) []string {
	// pid (name) state parent …, where a name may contain anything
	text, _ := os.ReadFile(filepath.Join(dir, "stat"))
	return strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
}
