package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
)

// The exit codes. The first three are Jepsen's. 255 is avoided because ssh uses
// it for its own failures.
const (
	ExitHolds     = 0                // every promise held
	ExitViolated  = 1                // some promise was broken; has priority over everything else
	ExitUndecided = 2                // some answer ran out of time, memory or knowledge
	ExitFailed    = judge.ExitFailed // the run itself failed: no result
	ExitUsage     = 254              // bad usage or bad input
)

// ExitError passes an exit code to main. A nil err means that everything was already
// printed.
type ExitError struct {
	Code int
	Err  error
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *ExitError) Unwrap() error { return e.Err }

// PrintError prints err, unless it is empty, and returns the exit code for it. An error
// without a code comes from cobra's parsing and means bad usage.
func PrintError(stderr io.Writer, err error) int {
	if err == nil {
		return ExitHolds
	}
	code := ExitUsage
	var e *ExitError
	if errors.As(err, &e) {
		code = e.Code
		if e.Err == nil {
			return code
		}
	}
	_ = PrintMessage(stderr, err.Error())
	return code
}

// severity orders exit codes: a violation has priority over bad input, that over
// undecided, and that over nothing checked.
var severity = map[int]int{ExitHolds: 0, ExitFailed: 1, ExitUndecided: 2, ExitUsage: 3, ExitViolated: 4}

func WorseExitCode(a, b int) int {
	if severity[b] > severity[a] {
		return b
	}
	return a
}

// FailureCode returns the exit code of an experiment without a verdict: for a refused
// one, that of bad usage.
func FailureCode(err error) int {
	var refused *experiment.RefusedError
	if errors.As(err, &refused) || errors.As(err, new(*hunt.RefusedError)) {
		return ExitUsage
	}
	return ExitFailed
}

// ExitWith returns an error that ends the program with an exit code. err is printed, unless it is nil.
// For ExitHolds without an error, it returns nil.
func ExitWith(code int, err error) error {
	if code == ExitHolds && err == nil {
		return nil
	}
	return &ExitError{Code: code, Err: err}
}

// ExitOnError is like ExitWith, but returns nil if err is nil.
func ExitOnError(code int, err error) error {
	if err == nil {
		return nil
	}
	return ExitWith(code, err)
}
