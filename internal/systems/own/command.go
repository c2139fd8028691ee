package own

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// commandLog is the file for the error output of the file's commands.
const commandLog = "commands.log"

// maxErrorOutput is how much of the end of a command's error output is kept.
const maxErrorOutput = 1 << 20

// commandRunner runs the commands of a file that end by themselves.
type commandRunner struct {
	folder, log string
	starter     func(*exec.Cmd) error // as in local.Command
	mask        mask
}

// transcript is the output of a command that has run, and the end of its error output.
type transcript struct{ out, log string }

// run runs a command until it ends or ctx is over. Its background processes are then killed, unless they have left
// its process group with setsid. The error does not quote the command, so the caller has to name it.
func (r commandRunner) run(ctx context.Context, command string) (t transcript, err error) {
	// A pipe would end such a background process as soon as it prints after the end of this program.
	errorOutput, err := os.CreateTemp("", "stalemate-")
	if err != nil {
		return t, err
	}
	defer errorOutput.Close()
	if err := os.Remove(errorOutput.Name()); err != nil {
		return t, err
	}
	var out strings.Builder
	failed := local.Run(ctx, local.Command{Path: shell, Args: []string{"-c", command}, Dir: r.folder, Err: errorOutput, Starter: r.starter}, &out)
	logged, err := r.copyToLog(errorOutput)
	t.log = strings.TrimSpace(crash.Tail(strings.TrimSpace(logged), crash.TailLines))
	if ctx.Err() != nil {
		return t, context.Cause(ctx)
	}
	t.out = out.String()
	if failed != nil && t.log != "" {
		return t, fmt.Errorf("%w: %s", failed, strings.TrimSpace(crash.Tail(t.log, 1)))
	}
	return t, errors.Join(failed, err)
}

// copyToLog appends the error output of a command to the log, without secrets, and returns it.
func (r commandRunner) copyToLog(errorOutput *os.File) (string, error) {
	info, err := errorOutput.Stat()
	if err != nil {
		return "", err
	}
	start := max(0, info.Size()-maxErrorOutput)
	printed, err := io.ReadAll(io.NewSectionReader(errorOutput, start, maxErrorOutput))
	if err != nil {
		return "", err
	}
	log, err := os.OpenFile(r.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return "", err
	}
	hidden := r.mask.Hide(string(printed))
	_, err = log.WriteString(hidden)
	return hidden, errors.Join(err, log.Close())
}

// notFound reports whether the shell ended because it could not run a program.
func notFound(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && (exit.ExitCode() == 126 || exit.ExitCode() == 127)
}
