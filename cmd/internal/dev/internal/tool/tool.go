// Package tool runs programs such as go and git.
package tool

import (
	"errors"
	"fmt"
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
