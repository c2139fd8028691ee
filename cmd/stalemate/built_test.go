package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// Some tests run the program as it is built: what it reads are real files and
// pipes, and its exit code is the one that a shell sees.

// builtIn is the folder of the program, once a test needed it.
var builtIn string

var build = sync.OnceValues(func() (program string, err error) {
	if builtIn, err = os.MkdirTemp("", "stalemate-test-"); err != nil {
		return "", err
	}
	program = filepath.Join(builtIn, "stalemate")
	// The go command does not link again if what make build has built is up to date.
	if made, err := os.ReadFile("../../bin/stalemate"); err == nil {
		if err := os.WriteFile(program, made, 0o755); err != nil {
			return "", err
		}
	}
	c := exec.Command("go", "build", "-o", program, ".")
	c.Env = append(os.Environ(), "CGO_ENABLED=0") // as make build does
	if out, err := c.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return program, nil
})

// program is a command line of the built program, in a folder of its own.
func program(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), path, args...)
	c.Dir = runtest.Store(t)
	return c
}

// outcome runs a command and gives what it printed and its exit code.
func outcome(t *testing.T, c *exec.Cmd) (out, said string, code int) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	c.Stdout, c.Stderr = &stdout, &stderr
	var exit *exec.ExitError
	if err := c.Run(); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return stdout.String(), stderr.String(), c.ProcessState.ExitCode()
}
