package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/internal/judging/judge"
)

// This file makes the reading of input stop on a signal, or at the limits of --timeout and --memory.
// Regular files and pipes need different treatment, because a read from a pipe can block forever. OpenInputWithin in
// input.go chooses the wrapper.

// errInterrupted reports that a signal arrived before there was a result.
var errInterrupted = ExitWith(ExitUndecided, fmt.Errorf("%w before there was a result", judge.ErrInterrupted))

// errTimeLimit reports that --timeout expired before there was a result.
var errTimeLimit = ExitWith(ExitUndecided, fmt.Errorf("%w before there was a result, because the time of --timeout was over", judge.ErrInterrupted))

// InterruptionError returns the error that says why ctx is done.
func InterruptionError(ctx context.Context) error {
	switch {
	case IsOutOfMemory(ctx):
		return context.Cause(ctx)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return errTimeLimit
	}
	return errInterrupted
}

// openFile opens a file for reading. Opening a named pipe blocks until another program opens it for
// writing, so openFile gives up when ctx is done.
func openFile(ctx context.Context, name string) (*os.File, error) {
	if info, err := os.Stat(name); err != nil || info.Mode().IsRegular() {
		return os.Open(name)
	}
	return UnlessInterrupted(ctx, func() (*os.File, error) { return os.Open(name) })
}

// gracePeriod is how long work may go on once its context is done, so that it can return what it has found by then.
const gracePeriod = 500 * time.Millisecond

// UnlessInterrupted returns the result of work, which may be slow to notice that ctx is done, or may never do so. Soon
// after ctx is done, it gives up and returns InterruptionError. work then goes on until it ends or the program does, so it
// must change nothing that the caller still uses.
func UnlessInterrupted[T any](ctx context.Context, work func() (T, error)) (T, error) {
	var result, none T
	var err error
	done := make(chan struct{})
	go func() {
		result, err = work()
		close(done)
	}()
	select {
	case <-done:
		return result, err
	case <-ctx.Done():
	}
	if IsOutOfMemory(ctx) { // it could take much more meanwhile
		return none, InterruptionError(ctx)
	}
	select {
	case <-done:
		return result, err
	case <-time.After(gracePeriod):
		return none, InterruptionError(ctx)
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
