package own

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/places/local"
)

// wound is what a command of a file has broken, and how to heal it. From before the
// command runs until all is healed, it is recorded in a file of the run's folder, which
// the run has locked. So Clean heals what a killed run left, and leaves running ones
// alone.
type wound struct {
	Command string        `json:"heal"`
	Folder  string        `json:"folder"`
	Timeout time.Duration `json:"timeout"`

	file *journal.File[wound]
}

// woundFile is the name of that file. Stored runs may have a second one, to-heal-2.json, which ends
// a Compose project.
const woundFile = "to-heal-1.json"

// healTries is how many times healing is tried, with healPause between tries: healing may
// have to wait for the fault to finish, as with a pod that is gone and not yet replaced.
const (
	healTries = 3
	healPause = time.Second
)

// wound runs a command that breaks something.
func (c *cluster) wound(ctx context.Context, command string, w wound) error {
	open, err := c.writeDown(w)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.open = open
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, w.Timeout)
	defer cancel()
	_, err = run(ctx, open.Folder, command, c.log())
	return err
}

// writeDown records in a file of the run's folder what has to be healed.
func (c *cluster) writeDown(w wound) (_ *wound, err error) {
	if w.Folder, err = c.folder(); err != nil {
		return nil, err
	}
	if w.file, err = journal.Create(filepath.Join(c.dir, woundFile), &w); err != nil {
		return nil, err
	}
	return &w, nil
}

// healNow heals what is broken, if anything is. If two callers call it, only one
// heals.
func (c *cluster) healNow() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		return nil
	}
	w := c.open
	c.open = nil
	return w.heal(c.log())
}

// heal runs the command until it succeeds, and otherwise returns an error that says
// what to do. It heals even if the run was canceled.
func (w *wound) heal(log string) error {
	defer w.file.Close()
	var err error
	for try := range healTries {
		if try > 0 {
			time.Sleep(healPause)
		}
		ctx, cancel := context.WithTimeout(context.Background(), w.Timeout)
		_, err = run(ctx, w.Folder, w.Command, log)
		cancel()
		if err == nil {
			return w.file.Remove()
		}
	}
	return fmt.Errorf("%w; it was tried %d times. Do it by hand:\ncd %s && %s", err, healTries, w.Folder, w.Command)
}

// Clean heals what killed runs in a store left broken by commands of their files.
func Clean(store string, w io.Writer) error {
	dirs, err := fs.Glob(os.DirFS(store), "*/*/*")
	for _, dir := range dirs {
		dir = filepath.Join(store, dir)
		if failed := Heal(dir, w); errors.Is(failed, journal.ErrInUse) {
			fmt.Fprintf(w, "%s is still in progress: skipped\n", filepath.Dir(dir))
		} else {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// Heal is like Clean for one run. dir is the folder that System.Start was given. It returns
// docker.ErrInUse if the run is still in progress.
func Heal(dir string, out io.Writer) error {
	names, err := fs.Glob(os.DirFS(dir), "to-heal-?.json")
	for _, name := range names {
		f, w, failed := journal.Take[wound](filepath.Join(dir, name))
		if f != nil {
			w.file = f
			fmt.Fprintf(out, "healing: %s\n", w.Command)
			failed = w.heal(filepath.Join(dir, commandLog))
		}
		err = errors.Join(err, failed)
	}
	return err
}

// HasCommandFaults reports whether the file describes faults by commands. What those break does not
// end with this program.
func (s *System) HasCommandFaults() bool { return len(s.faults) > 0 }

// commandLog is the file for the output of the file's commands.
const commandLog = "commands.log"

func (c *cluster) log() string { return filepath.Join(c.dir, commandLog) }

// run runs a command in a folder until it ends or ctx is over, and returns its output.
// When the command ends, its background processes are killed, unless they have left its process group with setsid.
func run(ctx context.Context, folder, command, log string) (string, error) {
	t, err := transcribe(ctx, local.Command{Dir: folder, Log: log}, command)
	return t.out, err
}

// transcript is a command that has run, with its output and the end of its error output.
type transcript struct{ command, out, log string }

// transcribe is like run, with a folder, a log and more from c.
func transcribe(ctx context.Context, c local.Command, command string) (transcript, error) {
	var out strings.Builder
	c.Path, c.Args = shell, []string{"-c", command}
	logged := sizeOf(c.Log)
	err := local.Run(ctx, c, &out)
	t := transcript{command: command}
	if added := sizeOf(c.Log) - logged; added > 0 { // the rest is from other commands
		tail := local.Tail(c.Log, crash.TailLines) + "\n"
		t.log = secretsOf(command).hide(strings.TrimSpace(tail[max(0, int64(len(tail))-added):]))
	}
	if ctx.Err() != nil {
		return t, fmt.Errorf("%s: %w", command, context.Cause(ctx))
	}
	t.out = out.String()
	switch {
	case err == nil:
		return t, nil
	case t.log == "":
		return t, fmt.Errorf("%s: %w", command, err)
	}
	return t, fmt.Errorf("%s: %w: %s", command, err, strings.TrimSpace(crash.Tail(t.log, 1)))
}

// sizeOf returns the size of a file, and 0 if there is none.
func sizeOf(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// notFound reports whether the shell ended because it could not run a program.
func notFound(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && (exit.ExitCode() == 126 || exit.ExitCode() == 127)
}
