package bubble

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
)

// This file tells what the nodes waited for when a cluster did not recover, which shows a deadlock.

// waitsFile is in the folder of such a run. Its first paragraph is about mutexes, and each other one is a stack.
const waitsFile = "goroutines.txt"

// describeWaits returns the text of that file for the nodes that run now.
func (w *worker) describeWaits() string {
	w.mu.Lock()
	running := maps.Clone(w.running)
	w.mu.Unlock()
	var stacks, holders []string
	var locking []goroutine
	// Each real process numbers its goroutines and its mutexes for itself.
	addProcess := func(all []goroutine, locks string) {
		first := len(locking)
		for _, g := range all {
			if !running[g.start] {
				continue
			}
			stacks = append(stacks, g.String())
			if waitOf(g) == onMutex {
				locking = append(locking, g)
			}
		}
		holders = addHolders(holders, locksThatBlock(locking[first:], all, locks), all, running)
	}
	for _, s := range slices.SortedFunc(maps.Keys(running), func(a, b virtual.IncarnationID) int { return cmp.Compare(a.Node, b.Node) }) {
		dump, locks := w.kernel.GoroutinesOfProgram(seeded.Process(s.Number))
		addProcess(parseDump(dump, s), locks)
	}
	addProcess(allGoroutines(), seeded.Locks())
	opening := "At the end of the wait for a recovery, no goroutine waited for a mutex."
	if locking != nil {
		opening = "At the end of the wait for a recovery, goroutines waited for a mutex. That may be a deadlock.\n" +
			distinctGoroutines(locking) + strings.Join(holders, "")
	}
	slices.Sort(stacks)
	return opening + "\n\n" + strings.Join(slices.Compact(stacks), "\n\n") + "\n"
}

// lock is a line of seeded.Locks.
type lock struct {
	mutex, goroutine uint64
	place            string
}

// addHolders says who has taken some locks.
func addHolders(texts []string, locks []lock, all []goroutine, running map[virtual.IncarnationID]bool) []string {
	const maxTexts = 4
	for _, l := range locks {
		text := "\nThe holder has locked it at " + l.place
		switch i := slices.IndexFunc(all, func(g goroutine) bool { return g.id == l.goroutine }); {
		case i < 0:
			text += ", and has returned without unlocking it."
		case all[i].start.Node != "" && !running[all[i].start]:
			text += ", and was then killed. So the nodes share this mutex, which real processes would not:\n  " + all[i].String()
		default:
			text += ":\n  " + all[i].String()
		}
		if len(texts) < maxTexts && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

// locksThatBlock returns the calls that have got the mutexes which some goroutines wait for.
func locksThatBlock(waiters, all []goroutine, locks string) (held []lock) {
	waits := map[uint64]bool{}
	for _, g := range all {
		waits[g.id] = waitOf(g) == onMutex
	}
	wanted := map[uint64]bool{}
	for _, line := range slices.Backward(slices.Collect(strings.Lines(locks))) {
		var l lock
		_, _ = fmt.Sscanf(line, "%d %d %q", &l.mutex, &l.goroutine, &l.place) // which is how they are written
		if !waits[l.goroutine] {
			held = append(held, l)
		} else if slices.ContainsFunc(waiters, func(g goroutine) bool { return g.id == l.goroutine }) {
			wanted[l.mutex] = true
		}
		waits[l.goroutine] = false // it holds its earlier ones
	}
	slices.Reverse(held)
	return slices.DeleteFunc(held, func(l lock) bool { return !wanted[l.mutex] })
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
