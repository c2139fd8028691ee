package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A result is what a program answered in one case.
type result struct {
	exitCode int
	output   []byte
	// mayBeIncomplete is set if a limit may have ended a search. The output then depends on the machine's speed.
	mayBeIncomplete bool
}

// A runner runs cases.
type runner struct {
	// scratch is a folder for what the program writes.
	scratch      string
	checkTimeout time.Duration
}

// runAll returns a program's result for each case, by the name of the case.
func (r runner) runAll(ctx context.Context, program string, cases []testCase) (map[string]result, error) {
	results := make([]result, len(cases))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i, c := range cases {
		group.Go(func() (err error) {
			if results[i], err = r.runCase(ctx, program, c); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
			return ctx.Err() // the exit code of a program that was killed is no result
		})
	}
	err := group.Wait()
	byName := make(map[string]result, len(cases))
	for i, c := range cases {
		byName[c.name] = results[i]
	}
	return byName, err
}

func (r runner) runCase(ctx context.Context, program string, c testCase) (result, error) {
	tempDir, err := os.MkdirTemp(r.scratch, "case")
	if err != nil {
		return result{}, err
	}
	defer os.RemoveAll(tempDir)
	command := exec.CommandContext(ctx, program, r.commandArgs(c)...)
	command.Dir, err = workingDir(c, tempDir)
	if err != nil {
		return result{}, err
	}
	command.Stdin = strings.NewReader(c.stdin)
	start := time.Now()
	output, err := command.Output()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		return result{}, err
	}
	return result{
		exitCode:        command.ProcessState.ExitCode(),
		output:          output,
		mayBeIncomplete: r.mayHaveHitLimit(c, output, time.Since(start)),
	}, nil
}

func (r runner) commandArgs(c testCase) []string {
	if c.kind == simulatedRun {
		return slices.Concat([]string{"run"}, c.args, []string{"--json", "--timeout", "1h"})
	}
	return slices.Concat([]string{"check", "--json", "--timeout", r.checkTimeout.String()}, c.args)
}

// mayHaveHitLimit reports whether a search in a check may have ended early. A search for an explanation gets only a
// share of the timeout, and the result does not always say that it gave up. So a slow check counts too.
func (r runner) mayHaveHitLimit(c testCase, output []byte, elapsed time.Duration) bool {
	if c.kind == simulatedRun {
		return false
	}
	gaveUp := bytes.Contains(output, []byte(`"`+verdicts.CodeSearchLimit+`"`))
	return gaveUp || c.hasOwnTimeout() || elapsed > r.checkTimeout/8
}

func (c *testCase) hasOwnTimeout() bool {
	return slices.ContainsFunc(c.args, func(arg string) bool { return strings.HasPrefix(arg, "--timeout") })
}

// workingDir returns the folder in which to run a case. A corpus row runs in its own folder, unless that has stored
// runs. check rewrites their verdicts, which would change the corpus and what the next program finds there. Such a
// folder is copied to tempDir.
func workingDir(c testCase, tempDir string) (string, error) {
	if c.kind != corpusRow {
		return tempDir, nil
	}
	for _, arg := range c.args {
		if containsStoredRun(filepath.Join(c.dir, arg)) {
			return tempDir, os.CopyFS(tempDir, os.DirFS(c.dir))
		}
	}
	return c.dir, nil
}

// containsStoredRun reports whether a path is the folder of a run, or a folder above one.
func containsStoredRun(path string) bool {
	entries, err := os.ReadDir(path)
	if err != nil {
		return false // a file or a flag
	}
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		if entry.IsDir() {
			return containsStoredRun(filepath.Join(path, entry.Name()))
		}
		return entry.Name() == runs.InfoFile
	})
}
