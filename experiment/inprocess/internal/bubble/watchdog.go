package bubble

import (
	"cmp"
	"fmt"
	"math/bits"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
)

const (
	// heartbeatInterval is in virtual time, and all other times here are real.
	heartbeatInterval = 200 * time.Millisecond
	watchdogInterval  = 20 * time.Millisecond
	// A goroutine outside the bubble may still end a wait. So all in it must have waited for stuckLooks, or
	// for diskLooks if the disk is the likely cause. Goroutines that run get busyLooks.
	diskLooks  = 2
	stuckLooks = 32
	busyLooks  = 512
	// seededLooks is the least under the seeded runtime, where a dump has the goroutines of all killed nodes too.
	seededLooks = 128
)

// signalClockAdvances shows the watchdog that the virtual clock advances, until stop is called.
func (w *worker) signalClockAdvances() (stop func()) {
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		ticker := time.NewTicker(heartbeatInterval)
		defer ticker.Stop()
		for {
			w.ticks.Add(1)
			select {
			case <-ticker.C:
			case <-stopped:
				return
			}
		}
	})
	return func() {
		close(stopped)
		running.Wait()
	}
}

// watchForStoppedClock runs outside the bubble, and ends the process if the virtual clock has stopped. It counts its own
// looks rather than time, so a machine that is overloaded or suspended does not alarm it.
func (w *worker) watchForStoppedClock() {
	var ticks int64
	looks := 0 // since the last tick
	for {
		time.Sleep(watchdogInterval)
		looks++
		// On an overloaded machine, each turn of a program waits for a processor, and ticks alone would be too rare.
		if now := w.ticks.Load() + seeded.LastTurn(); now != ticks || !w.busy.Load() {
			ticks = now
			looks = 0
		}
		if looks < w.minStalledChecks() || bits.OnesCount(uint(looks)) > 1 { // a dump stops the program, so they get rarer
			continue
		}

		if looks == busyLooks && len(w.store.Programs) > 0 { // if one of them is to blame, its stacks come to ProgramEnded
			seeded.QuitBusyGuest()
			time.Sleep(seededLooks * watchdogInterval)
		}
		all := allGoroutines()
		waits := !slices.ContainsFunc(all, func(g goroutine) bool { return !g.letsTimePass() && waitOf(g) == noWait })
		stuck := waits && slices.ContainsFunc(all, func(g goroutine) bool { return !g.letsTimePass() })
		onDisk := stuck && w.stopsForLocks() && w.diskWaits.Load() > 0
		if onDisk || (stuck && looks >= stuckLooks) || looks >= busyLooks {
			exitAsStalled(all, onDisk)
		}
	}
}

func exitAsStalled(all []goroutine, onDisk bool) {
	why, blamed := whyStalled(all)
	sendNote(workerMessage{Stalled: &clockStall{Why: why, Start: blamed, OnDisk: onDisk}})
	os.Exit(1)
}

func (w *worker) ProgramEnded(s virtual.IncarnationID, lastWords string) {
	if !seeded.IsQuittingGuests() {
		return
	}
	w.kernel.KillPrograms()
	all := parseDump(lastWords, s)
	anyRuns := slices.ContainsFunc(all, func(g goroutine) bool { return g.state == "running" })
	for i, g := range all {
		if !anyRuns && g.isInSystemCall() { // it may be a loop of such calls
			all[i].state = "syscall"
		}
	}
	exitAsStalled(all, false)
}

// waitKind is something that a goroutine may wait for, and that keeps the clock from moving.
type waitKind int

// The waits, in the order in which they are blamed.
const (
	onSocket waitKind = iota
	onForeignChannel
	onMutex
	noWait
)

func waitOf(g goroutine) waitKind {
	switch g.state {
	case "IO wait":
		return onSocket
	case "chan receive", "chan send", "select", "sync.WaitGroup.Wait":
		return onForeignChannel
	case "sync.Mutex.Lock", "sync.RWMutex.Lock", "sync.RWMutex.RLock":
		return onMutex
	}
	return noWait
}

var stallTexts = map[waitKind]string{
	onSocket:         "waits for a real socket.\nUse Node.Listener, Node.Dial and Node.Packets. An http.Client needs a Transport whose DialContext is Node.Dial.",
	onForeignChannel: "waits for a channel or a WaitGroup that was made outside of Start.\nMake all that nodes wait for inside of Start.",
	onMutex: "waits for a mutex. Its holder is asleep, waits for the network, or will never unlock it.\n" +
		"Unlock before such a wait, or use a channel with room for one value as the lock.",
	noWait: "has not waited for ten seconds of real time.\nA loop must sleep, or wait for a channel, a timer or the network.",
}

// whyStalled says which goroutines stop the clock, and what to do.
func whyStalled(all []goroutine) (string, virtual.IncarnationID) {
	awake := slices.DeleteFunc(slices.Clone(all), goroutine.letsTimePass)
	if len(awake) == 0 {
		return "virtual time stands still: goroutines keep waking each other, and none waits for a time", virtual.IncarnationID{}
	}
	blamed := waitOf(slices.MinFunc(awake, func(a, b goroutine) int { return cmp.Compare(waitOf(a), waitOf(b)) }))
	if slices.ContainsFunc(awake, func(g goroutine) bool { return waitOf(g) == noWait }) {
		blamed = noWait
	}
	awake = slices.DeleteFunc(awake, func(g goroutine) bool { return waitOf(g) != blamed })
	why := stallTexts[blamed]
	if blamed == onSocket && seeded.Active() {
		why = "waits for a child process, or for a real pipe that was opened outside of Start."
	}
	text := fmt.Sprintf("virtual time stands still: %s %s\n%s", cmp.Or(awake[0].start.Node, "a goroutine"), why, distinctGoroutines(awake))
	if holders := possibleHolders(all, awake[0]); blamed == onMutex && len(holders) > 0 {
		text += "\nThe holder may be:\n" + distinctGoroutines(holders)
	}
	return text, awake[0].start
}

// possibleHolders returns the goroutines of a node that wait within the package which wants a mutex.
// Goroutines that sleep come first.
func possibleHolders(all []goroutine, waiter goroutine) []goroutine {
	if len(waiter.frames) == 0 {
		return nil
	}
	wanting := seeded.PackageOf(waiter.ownFrames()[0])
	holders := slices.DeleteFunc(slices.Clone(all), func(g goroutine) bool {
		inPackage := slices.ContainsFunc(g.frames, func(frame string) bool { return seeded.PackageOf(frame) == wanting })
		return g.start != waiter.start || !g.letsTimePass() || !inPackage
	})
	rank := func(g goroutine) int {
		if g.state == "sleep (durable)" {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(holders, func(a, b goroutine) int { return cmp.Compare(rank(a), rank(b)) })
	return holders
}
