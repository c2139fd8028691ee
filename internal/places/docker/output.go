package docker

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/stamped"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// logCopier appends what a container prints to a file while it runs, also after its restarts.
type logCopier struct {
	engine *Engine
	id     string
	tty    bool
	file   *os.File
	// ended, if not nil, is called when the file has all lines of a process.
	ended    func()
	instance *stamped.Instance
	// stdout and stderr are the last line of each stream that the file has.
	stdout, stderr stamped.Position

	stop func()
}

// restartPollInterval is how often an output asks whether a container that has ended runs again.
const restartPollInterval = 50 * time.Millisecond

// logPollInterval is the pause between two requests for a log that is polled.
const logPollInterval = 100 * time.Millisecond

// followOutput copies what a container prints after a time of the engine's clock, until Close.
func (e *Engine) followOutput(id string, tty bool, after time.Time, path string, ended func(), instance *stamped.Instance) (*logCopier, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	start := stamped.Position{Time: after}
	o := &logCopier{engine: e, id: id, tty: tty, file: file, stdout: start, stderr: start, ended: ended, instance: instance}
	o.stop = background.Start(context.Background(), o.followRestarts)
	return o, nil
}

// followRestarts asks for the output of each start, since the engine ends its answer with the process. It asks again if an
// answer ends earlier.
func (o *logCopier) followRestarts(ctx context.Context) {
	// finished is the start of the last process whose lines the file has.
	finished := ""
	for ; ctx.Err() == nil; sleep.For(ctx, restartPollInterval) {
		before, err := o.engine.inspectContainer(ctx, o.id)
		if err != nil || before.State.StartedAt == finished {
			continue
		}
		if o.followProcess(ctx, before.State.StartedAt) && o.ended != nil {
			o.ended()
		}
		finished = before.State.StartedAt
	}
}

// followProcess copies lines until the process with some start has ended, and reports whether ctx allowed that.
func (o *logCopier) followProcess(ctx context.Context, startedAt string) bool {
	hasEnded := func() bool {
		now, err := o.engine.inspectContainer(ctx, o.id)
		return err == nil && (!now.State.Running || now.State.Restarting || now.State.StartedAt != startedAt)
	}
	for ctx.Err() == nil {
		if o.instance.HasWholeSeconds() {
			return o.pollProcess(ctx, hasEnded)
		}
		_ = o.instance.Stream(func() error { return o.copyNewLines(ctx, true) }) // Close fetches what is missing, and reports the error
		// A stamp in whole seconds cuts the stream short, so lines may be missing even if the process has ended.
		if o.instance.HasWholeSeconds() {
			continue
		}
		// The engine may end the stream before it shows the end. Without a second look, the next stream
		// could come from a process which a restart policy has begun meanwhile.
		if hasEnded() || (sleep.For(ctx, restartPollInterval) && hasEnded()) {
			return true
		}
	}
	return false
}

// pollProcess is like followProcess for an engine whose stamps are too coarse: see stamped.Instance.
func (o *logCopier) pollProcess(ctx context.Context, hasEnded func() bool) bool {
	for ; ctx.Err() == nil; sleep.For(ctx, logPollInterval) {
		isLastPoll := hasEnded()
		_ = o.instance.Poll(func() error { return o.copyNewLines(ctx, false) }) // the next poll or Close fetches what is missing
		if isLastPoll {
			return true
		}
	}
	return false
}

// copyNewLines appends the lines that the file lacks.
func (o *logCopier) copyNewLines(ctx context.Context, follow bool) error {
	options := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true, Follow: follow}
	latest := o.stdout.Time
	if o.stderr.Time.After(latest) {
		latest = o.stderr.Time
	}
	if !latest.IsZero() { // the two streams may overtake each other
		options.Since = latest.Add(-time.Second).Format(time.RFC3339Nano)
	}
	r, err := o.engine.api.ContainerLogs(ctx, o.id, options)
	if err != nil {
		return err
	}
	defer r.Close()
	log := secrets.Writer{To: o.file, Hide: o.engine.hideSecrets.OrDefault()}
	return o.copyMessages(log, r)
}

// copyMessages passes the messages of the engine to log, in whole lines.
func (o *logCopier) copyMessages(log io.Writer, messages io.Reader) (err error) {
	stdoutLines := &wholeLines{to: log}
	stderrLines := &wholeLines{to: log}
	stdout := stamped.NewWriter(stdoutLines, &o.stdout, o.instance)
	if o.tty {
		err = stdout.CopyLines(messages)
	} else {
		_, err = stdcopy.StdCopy(stdout, stamped.NewWriter(stderrLines, &o.stderr, o.instance), messages)
	}
	return errors.Join(err, stdoutLines.flush(), stderrLines.flush())
}

// wholeLines joins the parts of a line. The engine splits one after 16 KB, and a secret in two parts would not be masked.
type wholeLines struct {
	to      io.Writer
	pending []byte
}

// maxJoinedLine bounds the memory for a process that prints no line ends.
const maxJoinedLine = 16 << 20

func (w *wholeLines) Write(part []byte) (int, error) {
	w.pending = append(w.pending, part...)
	if bytes.HasSuffix(part, []byte("\n")) || len(w.pending) >= maxJoinedLine {
		return len(part), w.flush()
	}
	return len(part), nil
}

func (w *wholeLines) flush() error {
	_, err := w.to.Write(w.pending)
	w.pending = w.pending[:0]
	return err
}

// Close copies the rest.
func (o *logCopier) Close(ctx context.Context) error {
	o.stop()
	return errors.Join(o.copyNewLines(ctx, false), o.file.Close())
}
