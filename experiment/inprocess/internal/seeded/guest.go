package seeded

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
)

// GuestCommand says how to start a guest.
type GuestCommand struct {
	Main Main
	// Path leads to the file of Main, and is the first argument. Dir is the working directory.
	Path, Dir string
	// Of two variables with one name, the last counts.
	Args, Env []string
	Debugging Debugging
}

// ofRun has the variables that a guest shares with its host.
var ofRun = []string{seedVariable + "=" + os.Getenv(seedVariable), clockVariable + "=" + os.Getenv(clockVariable), "GOMAXPROCS=1"}

func (c GuestCommand) environment() []string {
	return (&exec.Cmd{Env: slices.Concat(c.Env, ofRun, []string{fmt.Sprint(guestVariable, "=", Current())})}).Environ()
}

// runningGuest is the real identifier of the one that has the turn, or 0.
var runningGuest atomic.Int64

var lastTurn atomic.Int64

// LastTurn returns the time of the latest turn of a guest, in nanoseconds. It is called from outside the run.
func LastTurn() int64 { return lastTurn.Load() }

var quitting atomic.Bool

// IsQuittingGuests reports whether QuitBusyGuest has been called.
func IsQuittingGuests() bool { return quitting.Load() }

// QuitBusyGuest makes the guest that has the turn, or else the next to get one, print its stacks and end. It is
// called from outside the run.
func QuitBusyGuest() {
	quitting.Store(true)
	if pid := runningGuest.Load(); pid != 0 {
		p, _ := os.FindProcess(int(pid)) // which cannot fail on Linux
		_ = p.Signal(syscall.SIGQUIT)    // it may have ended
	}
}
