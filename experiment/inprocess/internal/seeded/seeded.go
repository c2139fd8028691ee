// Package seeded builds a test with a runtime that does the same for each seed, and controls that runtime.
//
// [Build] passes the go command an overlay: copies of a few files of the installed Go, with calls inserted at the
// places that places.go lists. The functions that they call are in the directory _goroot. Within [Run], such a
// program differs from an ordinary one:
//
//   - One goroutine has the turn, and keeps it until it waits for another or for a time. So preemption, garbage
//     collection and slow system calls do not change the order.
//   - The clock jumps to the next timer when no goroutine wants the turn.
//   - Each goroutine has random numbers of its own, so one that draws more changes nothing for the others.
//   - Goroutines belong to a [Process], which has a [Clock], and their system calls go to a [Kernel].
//
// [BuildMain] builds any main package with the same overlay. Such a program runs as a guest: a real process that is
// one Process of a run in another process, its host. mailbox_linux_amd64.go describes how the two take turns.
//
// In an ordinary program, the methods of Process do nothing.
//
// # Porting to another version of Go
//
// Each place in places.go must match Go's source exactly once.
//
//  1. Run "make port-go NEXT_GO=<version>". It lists the places that no longer match, the compiler's errors, and each
//     patched function whose source has changed.
//  2. Fix those places, and read those functions. Then run it again with RECORD=1, and add the version to testedVersions.
//  3. Run "make test-long PART=next-go NEXT_GO=<version>", and the subjects virtual-plays of "make hunt-bench".
package seeded

import (
	"runtime"
	"runtime/debug"
	"testing/synctest"
	"time"
)

// Kernel stands in for the operating system. Its methods are called on the goroutine that needs them.
type Kernel interface {
	// SystemCall must not keep the call, nor any pointer in it.
	SystemCall(*SystemCall) (result, errno uintptr)
	// Poll does for a socket what the runtime's poller would. mode is 'r', 'w' or their sum.
	Poll(op PollOp, fd uintptr, mode int, timeout int64) PollResult
	// Lookup returns the address of a host. The name "" stands for the caller's own host.
	Lookup(name string) (ip [4]byte, found bool)
	// NameOf returns the name of the host with an address, or "".
	NameOf(ip string) string
	Notice(Occurrence)
	// Recovered is told of a panic whose stack the node is about to log.
	Recovered(value any)
	// Exit and Panic end the caller's process, and do not return.
	Exit(status int)
	Panic(value any)
}

// Run calls f in virtual time. The goroutines that are left when f returns never run again. It needs the seeded
// runtime, and works once in a program.
func Run(k Kernel, f func()) {
	SeededHooks.systemCall = k.SystemCall
	SeededHooks.poll = k.Poll
	SeededHooks.Lookup = k.Lookup
	SeededHooks.NameOf = k.NameOf
	SeededHooks.notice = k.Notice
	SeededHooks.recovered = k.Recovered
	SeededHooks.Exit = k.Exit
	SeededHooks.panicked = k.Panic
	SeededHooks.kindOf = kindOfCaller
	_, _ = time.Now().Zone() // loading the zone reads the clock, which the first line of a log must not
	runtime.Gosched()        // goroutines from before reach their first wait
	SeededHooks.run(f)
}

// Current returns the process of the calling goroutine. It needs the seeded runtime.
func Current() Process { return SeededHooks.process() }

// Go calls f in a new goroutine of the process.
func (p Process) Go(f func()) {
	if Active() {
		defer SeededHooks.setProcess(Current())
		SeededHooks.setProcess(p)
	}
	go f()
}

// Pause holds the goroutines of the process until Resume. They then see the timers that have expired meanwhile.
func (p Process) Pause()  { p.set(processPaused) }
func (p Process) Resume() { p.set(processRuns) }

// Kill holds them for ever. If the caller is one of them, it goes on until it waits.
func (p Process) Kill() { p.set(processKilled) }

func (p Process) set(state processState) {
	if Active() {
		SeededHooks.setState(p, state)
	}
}

// AsNode is the inverse of AsKernel, for a kernel that has to read its caller's clock or sleep by it.
func AsNode(f func()) {
	if Active() {
		defer SeededHooks.setInKernel(SeededHooks.setInKernel(false))
	}
	f()
}

// OutsideOfNodes is like AsKernel, and the timers that f sets belong to no process.
func OutsideOfNodes(f func()) {
	if Active() {
		defer SeededHooks.setProcess(Current())
		SeededHooks.setProcess(0)
	}
	AsKernel(f)
}

// SetPreemption sets the preemption for all processes. At first there is none. Only the goroutine with the turn
// can call it, which the race detector does not know.
//
//go:norace
func SetPreemption(p Preemption) {
	if Active() {
		SeededHooks.preemption = p
	}
}

// ForbidPreemption exempts the calling goroutine, as if it held a lock.
func ForbidPreemption() {
	if Active() {
		SeededHooks.noteLocks(1)
	}
}

// AwaitQuiet returns when all other goroutines of the run wait. No time passes meanwhile.
func AwaitQuiet() {
	if Active() {
		runtime.Gosched()
	} else {
		synctest.Wait()
	}
}

// ourFolders have the packages that simulate the nodes' network and disks, and the packages that drive a run.
var ourFolders = []string{
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/",
	"github.com/stalemate-io/stalemate/internal/experiment/",
}

// mainModule is the path of the test's module. Like the paths of the standard library, it may have no dot.
var mainModule = func() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return info.Main.Path
	}
	return ""
}()
