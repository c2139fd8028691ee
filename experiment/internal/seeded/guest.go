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

// QuitRunningGuest makes the guest that has the turn print its stacks and end. It reports whether there is one. It is
// called from outside the run.
func QuitRunningGuest() bool {
	pid := runningGuest.Load()
	if pid == 0 {
		return false
	}
	p, err := os.FindProcess(int(pid))
	return err == nil && p.Signal(syscall.SIGQUIT) == nil
}
