package main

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

// This file ends the reading of an input at a signal, or when the time of --timeout is over.

// errInterrupted reports that the command was interrupted before the text arrived.
var errInterrupted = &exitError{exitUndecided, judge.ErrInterrupted}

// errTimeLimit reports that the time of --timeout was over before the text arrived.
var errTimeLimit = &exitError{exitUndecided, fmt.Errorf("%w, because the time of --timeout was over; nothing was checked", judge.ErrInterrupted)}

// interruptionError returns the error for reading within a context that is done.
func interruptionError(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errTimeLimit
	}
	return errInterrupted
}

// inputTimer gives each history the time of --timeout anew. All inputs may be opened at the start, to see
// what they are, so they ask the clock for the current context whenever they read.
type inputTimer struct {
	parent  context.Context
	limit   time.Duration
	current atomic.Pointer[context.Context]
	cancel  context.CancelFunc
}

func startInputTimer(parent context.Context, limit time.Duration) *inputTimer {
	c := &inputTimer{parent: parent, limit: limit, cancel: func() {}}
	c.restartTimer()
	return c
}

// restartTimer begins the time for the next history.
func (c *inputTimer) restartTimer() {
	c.cancel()
	ctx := c.parent
	if c.limit > 0 {
		ctx, c.cancel = context.WithTimeout(ctx, c.limit)
	}
	c.current.Store(&ctx)
}

// context returns the context for the current history.
func (c *inputTimer) context() context.Context { return *c.current.Load() }

func (c *inputTimer) close() { c.cancel() }

// openFile opens a file. Opening a named pipe waits until a program writes to it, but
// not longer than ctx.
func openFile(ctx context.Context, name string) (*os.File, error) {
	if info, err := os.Stat(name); err != nil || info.Mode().IsRegular() {
		return os.Open(name)
	}
	var file *os.File
	var err error
	opened := make(chan struct{})
	go func() {
		file, err = os.Open(name)
		close(opened)
	}()
	select {
	case <-opened:
		return file, err
	case <-ctx.Done():
		return nil, fmt.Errorf("%s: %w", name, interruptionError(ctx))
	}
}

// minBytesBeforeTimeout is how much of a file is read however short the time limit is. That takes no time to
// speak of, and so a small file gets a verdict on every machine.
const minBytesBeforeTimeout = 128 << 10

// interruptibleFile is a regular file whose reading ends when the current context is done.
type interruptibleFile struct {
	fs.File
	current   func() context.Context
	bytesRead int64
}

func (f *interruptibleFile) Read(b []byte) (int, error) {
	if ctx := f.current(); ctx.Err() != nil {
		if err := interruptionError(ctx); !errors.Is(err, errTimeLimit) || f.bytesRead > minBytesBeforeTimeout {
			return 0, err
		}
	}
	n, err := f.File.Read(b)
	f.bytesRead += int64(n)
	return n, err
}

// interruptiblePipe reads input that may take long to arrive, and waits no longer than the current context.
// A blocked read cannot be interrupted, so another goroutine does it.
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
		p.writer.CloseWithError(interruptionError(ctx))
	}
	stop := context.AfterFunc(ctx, func() { p.writer.CloseWithError(interruptionError(ctx)) })
	defer stop()
	return p.PipeReader.Read(b)
}
