package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt"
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
	Code int
	Err  error
}

func (e *exitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

func (e *exitError) Unwrap() error { return e.Err }

// exitCode prints err, unless it is empty, and returns the exit code for it. An error
// without a code comes from cobra's parsing and means bad usage.
func exitCode(stderr io.Writer, err error) int {
	if err == nil {
		return exitHolds
	}
	code := exitUsage
	var e *exitError
	if errors.As(err, &e) {
		code = e.Code
		if e.Err == nil {
			return code
		}
	}
	_ = printMessage(stderr, err.Error())
	return code
}

// severity orders exit codes: a violation has priority over bad input, that over
// undecided, and that over nothing checked.
var severity = map[int]int{exitHolds: 0, exitFailed: 1, exitUndecided: 2, exitUsage: 3, exitViolated: 4}

func worse(a, b int) int {
	if severity[b] > severity[a] {
		return b
	}
	return a
}

// failureCode returns the exit code of an experiment without a verdict: for a refused
// one, that of bad usage.
func failureCode(err error) int {
	var refused *experiment.RefusedError
	if errors.As(err, &refused) || errors.As(err, new(*hunt.RefusedError)) {
		return exitUsage
	}
	return exitFailed
}

// exitWith returns an error that ends the program with an exit code. err is printed, unless it is nil.
func exitWith(code int, err error) error { return &exitError{Code: code, Err: err} }
