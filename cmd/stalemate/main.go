// Command stalemate shows when the nodes of a cluster disagree about who leads.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/stalemate-io/stalemate/internal/judging/judge"
)

// The exit codes. The first three are Jepsen's. 255 is avoided because ssh uses
// it for its own failures.
const (
	exitHolds     = 0                // every promise held
	exitViolated  = 1                // some promise was broken; has priority over everything else
	exitUndecided = 2                // some answer ran out of time, memory or knowledge
	exitFailed    = judge.ExitFailed // the run itself failed: no result
	exitUsage     = 254              // bad usage or bad input
)

// exitError passes an exit code to main. A nil err means that everything was already
// printed.
type exitError struct {
	code int
	err  error
}

// exitWith returns an error that ends the program with an exit code. err is printed, unless it is nil.
func exitWith(code int, err error) error { return &exitError{code: code, err: err} }

func (e *exitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

func main() {
	// Go's runtime exits with 2 after a crash, which means undecided here. With this
	// setting it aborts, which a shell reports as 134.
	debug.SetTraceback("crash")
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	root := newRootFor(os.Args[1:])
	escapeOutput(root, os.Stdout, os.Stderr)
	log.SetOutput(root.ErrOrStderr()) // for libraries
	err := execute(ctx, root, os.Args[1:])
	stop()
	os.Exit(exitCode(root.ErrOrStderr(), err))
}

// exitCode prints err, unless it is empty, and returns the exit code for it. An error
// without a code comes from cobra's parsing and means bad usage.
func exitCode(stderr io.Writer, err error) int {
	if err == nil {
		return exitHolds
	}
	code := exitUsage
	var e *exitError
	if errors.As(err, &e) {
		code = e.code
		if e.err == nil {
			return code
		}
	}
	_ = printMessage(stderr, err.Error())
	return code
}

// collectLess makes garbage collection less frequent while many short runs are
// simulated, each of which allocates much and keeps little: otherwise that takes a
// third of the time. The returned function restores the old setting.
func collectLess() (restore func()) { return setGCPercent(400) }
