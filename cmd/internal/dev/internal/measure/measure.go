// Package measure runs stalemate as a user would, for the commands that measure it or compare its answers.
package measure

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Main calls run with a context that a signal cancels, and with a temporary folder that it removes afterwards.
// It exits if run fails.
func Main(command string, run func(ctx context.Context, scratch string) error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	scratch, err := os.MkdirTemp("", "stalemate-"+command+"-")
	tool.ExitOnError(command, err)
	err = run(ctx, scratch)
	os.RemoveAll(scratch)
	stop()
	tool.ExitOnError(command, err)
}

// A Job is one measurement.
type Job[R any] struct {
	Name string
	Do   func(context.Context) (R, error)
}

// All does the jobs in order, up to atOnce at a time, and passes their results to keep, one at a time.
// A job that fails does not stop the others. One that is interrupted has no result.
func All[R any](ctx context.Context, jobs []Job[R], atOnce int, keep func(name string, result R) error) (failed error) {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	var mu sync.Mutex
	for _, job := range jobs {
		group.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			fmt.Fprintln(os.Stderr, time.Now().Format(time.TimeOnly), job.Name)
			result, err := job.Do(ctx)
			mu.Lock()
			defer mu.Unlock()
			if ctx.Err() != nil {
				return ctx.Err()
			} else if err != nil {
				fmt.Fprintln(os.Stderr, "  no result:", err)
				failed = errors.Join(failed, fmt.Errorf("%s has no result", job.Name))
				return nil
			}
			return keep(job.Name, result)
		})
	}
	stopped := group.Wait()
	return errors.Join(failed, stopped)
}

// Run runs stalemate, and returns an error unless it exits with the code of an answer.
// When ctx is done, the program is interrupted and cleans up.
func Run(ctx context.Context, c *exec.Cmd) error {
	var said strings.Builder
	if c.Stderr == nil {
		c.Stderr = &said
	}
	if err := c.Start(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = c.Process.Signal(os.Interrupt) })() // it may have ended
	err := c.Wait()
	if code := c.ProcessState.ExitCode(); code < 0 || code > 2 {
		return fmt.Errorf("%s%w", &said, err)
	}
	return nil
}

// Verdict runs stalemate, whose arguments must include --json, and returns the verdict that it prints.
func Verdict(ctx context.Context, c *exec.Cmd) (*verdicts.Verdict, error) {
	var out bytes.Buffer
	c.Stdout = &out
	if err := Run(ctx, c); err != nil {
		return nil, err
	}
	return migrate.ParseVerdict(out.Bytes(), c.String())
}

// Hunt runs a hunt in dir, and interrupts it once enough reports true.
func Hunt(ctx context.Context, c *exec.Cmd, dir string, enough func(*hunt.State) bool) (*hunt.State, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			if state, err := hunt.Read(dir); err == nil && enough(state) {
				stop()
			}
		}
	}()
	c.Args = append(c.Args, "--out", dir)
	if err := Run(ctx, c); err != nil && (ctx.Err() == nil || c.Process == nil) {
		return nil, err
	}
	state, err := hunt.Read(dir)
	for i := 0; err == nil && i < len(state.Findings); i++ {
		state.Findings[i].Line = folderInPath.ReplaceAllString(state.Findings[i].Line, "")
	}
	return state, err
}

// folderInPath matches the folder of a file in a server's error. It belongs to one machine, and so in no table.
var folderInPath = regexp.MustCompile(`\B/\S*/`)
