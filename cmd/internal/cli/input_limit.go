package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/judging/judge"
)

// This file makes the reading of input stop on a signal, or when --timeout expires. Regular files
// and pipes need different treatment, because a read from a pipe can block forever. OpenInputWithin in
// input.go chooses the wrapper.

// errInterrupted reports that a signal arrived before the input was read completely.
var errInterrupted = ExitWith(ExitUndecided, judge.ErrInterrupted)

// errTimeLimit reports that --timeout expired before the input was read completely.
var errTimeLimit = ExitWith(ExitUndecided, fmt.Errorf("%w, because the time of --timeout was over; nothing was checked", judge.ErrInterrupted))

// InterruptionError returns errTimeLimit or errInterrupted, depending on why ctx is done.
func InterruptionError(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errTimeLimit
	}
	return errInterrupted
}

// InputTimer gives each history its own --timeout. All inputs may be opened at the start, to detect
// their formats, long before their turn comes. So a reader cannot keep one context, and instead
// gets the current one from the timer on every read.
type InputTimer struct {
	parent  context.Context
	limit   time.Duration
	current atomic.Pointer[context.Context]
	cancel  context.CancelFunc
}

// StartInputTimer starts the timeout for the first history. A limit of 0 means no timeout.
func StartInputTimer(parent context.Context, limit time.Duration) *InputTimer {
	c := &InputTimer{parent: parent, limit: limit, cancel: func() {}}
	c.RestartTimer()
	return c
}

// RestartTimer starts the timeout for the next history.
func (c *InputTimer) RestartTimer() {
	c.cancel()
	ctx := c.parent
	if c.limit > 0 {
		ctx, c.cancel = context.WithTimeout(ctx, c.limit)
	}
	c.current.Store(&ctx)
}

// Context returns the context for the current history.
func (c *InputTimer) Context() context.Context { return *c.current.Load() }

func (c *InputTimer) Close() { c.cancel() }

// openFile opens a file for reading. Opening a named pipe blocks until another program opens it for
// writing, so openFile gives up when ctx is done.
func openFile(ctx context.Context, name string) (*os.File, error) {
	if info, err := os.Stat(name); err != nil || info.Mode().IsRegular() {
		return os.Open(name)
	}
	var file *os.File
	var err error
	if interrupted := UnlessInterrupted(ctx, func() { file, err = os.Open(name) }); interrupted != nil {
		return nil, fmt.Errorf("%s: %w", name, interrupted)
	}
	return file, err
}

// UnlessInterrupted calls work, which cannot be cancelled. If ctx is done first, it returns InterruptionError, and
// work goes on until the program ends.
func UnlessInterrupted(ctx context.Context, work func()) error {
	done := make(chan struct{})
	go func() {
		work()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return InterruptionError(ctx)
	}
}

// MinBytesBeforeTimeout is how much of a file is read even after the timeout has expired. Reading
// this much takes almost no time, and it means that a small file gets a verdict even on a slow
// machine.
const MinBytesBeforeTimeout = 128 << 10

// interruptibleFile wraps a regular file. Read fails once the current context is done, except that
// a timeout spares the first MinBytesBeforeTimeout bytes.
type interruptibleFile struct {
	fs.File
	current   func() context.Context
	bytesRead int64
}

func (f *interruptibleFile) Read(b []byte) (int, error) {
	if ctx := f.current(); ctx.Err() != nil {
		err := InterruptionError(ctx)
		isSpared := errors.Is(err, errTimeLimit) && f.bytesRead <= MinBytesBeforeTimeout
		if !isSpared {
			return 0, err
		}
	}
	n, err := f.File.Read(b)
	f.bytesRead += int64(n)
	return n, err
}

// interruptiblePipe wraps an input whose reads can block, such as a pipe or a terminal. A blocked
// read cannot be cancelled, so a goroutine copies the input into an io.Pipe. Read closes that pipe
// with an error when the current context is done.
type interruptiblePipe struct {
	*io.PipeReader
	writer  *io.PipeWriter
	current func() context.Context
}

func newInterruptiblePipe(r io.Reader, current func() context.Context) interruptiblePipe {
	out, in := io.Pipe()
	go func() {
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	return interruptiblePipe{out, in, current}
}

func (p interruptiblePipe) Read(b []byte) (int, error) {
	ctx := p.current()
	if ctx.Err() != nil {
		p.writer.CloseWithError(InterruptionError(ctx))
	}
	stop := context.AfterFunc(ctx, func() { p.writer.CloseWithError(InterruptionError(ctx)) })
	defer stop()
	return p.PipeReader.Read(b)
}
