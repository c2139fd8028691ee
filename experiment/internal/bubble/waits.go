package bubble

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file tells what the nodes waited for when a cluster did not recover, which shows a deadlock.

// waitsFile is in the folder of such a run. Its first paragraph is about mutexes, and each other one is a stack.
const waitsFile = "goroutines.txt"

// describeWaits returns the text of that file for the nodes that run now.
func (w *worker) describeWaits() string {
	all := allGoroutines()
	w.mu.Lock()
	all = slices.DeleteFunc(all, func(g goroutine) bool { return !w.running[g.start] })
	w.mu.Unlock()
	var stacks []string
	var locking []goroutine
	for _, g := range all {
		stacks = append(stacks, g.String())
		if waitOf(g) == onMutex {
			locking = append(locking, g)
		}
	}
	opening := "At the end of the wait for a recovery, no goroutine waited for a mutex."
	if locking != nil {
		opening = "At the end of the wait for a recovery, goroutines waited for a mutex. That may be a deadlock.\n" +
			"If the mutex is a package variable, a killed node may hold it, which cannot happen between real processes.\n" + distinctGoroutines(locking)
	}
	slices.Sort(stacks)
	return opening + "\n\n" + strings.Join(slices.Compact(stacks), "\n\n") + "\n"
}

// Waits returns some lines on what the nodes of a run waited for, or "" if the run has not recorded that.
func Waits(dir string) string {
	file := filepath.Join(dir, waitsFile)
	text, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	opening, _, _ := strings.Cut(string(text), "\n\n")
	return opening + "\nAll stacks are in " + file + "\n"
}
