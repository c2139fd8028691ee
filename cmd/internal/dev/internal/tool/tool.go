// Package tool has what the commands for developers share to run programs such as go and git, and to exit.
package tool

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// Run runs a command. If it fails, the error includes all that it printed.
func Run(c *exec.Cmd) error {
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", c, err, out)
	}
	return nil
}

// Output runs a command, and returns its standard output without surrounding white space. If it fails, the error
// includes its standard error.
func Output(c *exec.Cmd) (string, error) {
	out, err := c.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w\n%s", c, err, exit.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// ExitOnError prints an error after the name of the command, and exits with the code 1. It does nothing if err is nil.
func ExitOnError(command string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", command, err)
		os.Exit(1)
	}
}
