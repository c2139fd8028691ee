package bubble

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual"
	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

// This file tells what the nodes waited for when a cluster did not recover, which shows a deadlock.

// waitsFile is in the folder of such a run. Its first paragraph is about mutexes, and each other one is a stack.
const waitsFile = "goroutines.txt"

// describeWaits returns the text of that file for the nodes that run now.
func (w *worker) describeWaits() string {
	all := allGoroutines()
	w.mu.Lock()
	running := maps.Clone(w.running)
	w.mu.Unlock()
	var stacks []string
	var locking []goroutine
	for _, g := range all {
		if !running[g.start] {
			continue
		}
		stacks = append(stacks, g.String())
		if waitOf(g) == onMutex {
			locking = append(locking, g)
		}
	}
	opening := "At the end of the wait for a recovery, no goroutine waited for a mutex."
	if locking != nil {
		opening = "At the end of the wait for a recovery, goroutines waited for a mutex. That may be a deadlock.\n" +
			distinctGoroutines(locking) + describeHolders(locking, all, running)
	}
	slices.Sort(stacks)
	return opening + "\n\n" + strings.Join(slices.Compact(stacks), "\n\n") + "\n"
}

// describeHolders says who has locked the mutexes that some goroutines wait for.
func describeHolders(waiters, all []goroutine, running map[virtual.Start]bool) string {
	const most = 4
	var texts []string
	for _, l := range locksThatBlock(waiters, all) {
		file, line := runtime.FuncForPC(l.Caller - 1).FileLine(l.Caller - 1)
		text := fmt.Sprintf("\nThe holder has locked it at %s:%d", file, line)
		switch i := slices.IndexFunc(all, func(g goroutine) bool { return g.id == l.Goroutine }); {
		case i < 0:
			text += ", and has returned without unlocking it."
		case all[i].start.Node != "" && !running[all[i].start]:
			text += ", and was then killed. So the nodes share this mutex, which real processes would not:\n  " + all[i].String()
		default:
			text += ":\n  " + all[i].String()
		}
		if len(texts) < most && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "")
}

// locksThatBlock returns the calls that have got the mutexes which some goroutines wait for.
func locksThatBlock(waiters, all []goroutine) (held []seeded.Lock) {
	waits := map[uint64]bool{}
	for _, g := range all {
		waits[g.id] = waitOf(g) == onMutex
	}
	wanted := map[uintptr]bool{}
	for _, l := range slices.Backward(seeded.Locks()) {
		if !waits[l.Goroutine] {
			held = append(held, l)
		} else if slices.ContainsFunc(waiters, func(g goroutine) bool { return g.id == l.Goroutine }) {
			wanted[l.Mutex] = true
		}
		waits[l.Goroutine] = false // it holds its earlier ones
	}
	slices.Reverse(held)
	return slices.DeleteFunc(held, func(l seeded.Lock) bool { return !wanted[l.Mutex] })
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
