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

// interruption returns the error for reading within a context that is done.
func interruption(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errTimeLimit
	}
	return errInterrupted
}

// clock gives each history the time of --timeout anew. All inputs may be opened at the start, to see
// what they are, so they ask the clock for the current context whenever they read.
type clock struct {
	parent  context.Context
	limit   time.Duration
	current atomic.Pointer[context.Context]
	cancel  context.CancelFunc
}

func startClock(parent context.Context, limit time.Duration) *clock {
	c := &clock{parent: parent, limit: limit, cancel: func() {}}
	c.restartClock()
	return c
}

// restartClock begins the time for the next history.
func (c *clock) restartClock() {
	c.cancel()
	ctx := c.parent
	if c.limit > 0 {
		ctx, c.cancel = context.WithTimeout(ctx, c.limit)
	}
	c.current.Store(&ctx)
}

// context returns the context for the current history.
func (c *clock) context() context.Context { return *c.current.Load() }

func (c *clock) close() { c.cancel() }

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
		return nil, fmt.Errorf("%s: %w", name, interruption(ctx))
	}
}

// alwaysRead is how much of a file is read however short the time limit is. That takes no time to
// speak of, and so a small file gets a verdict on every machine.
const alwaysRead = 128 << 10

// interruptible is a regular file whose reading ends when the current context is done.
type interruptible struct {
	fs.File
	current func() context.Context
	read    int64
}

func (f *interruptible) Read(b []byte) (int, error) {
	if ctx := f.current(); ctx.Err() != nil {
		if err := interruption(ctx); !errors.Is(err, errTimeLimit) || f.read > alwaysRead {
			return 0, err
		}
	}
	n, err := f.File.Read(b)
	f.read += int64(n)
	return n, err
}

// patient reads input that may take long to arrive, and waits no longer than the current context.
// A blocked read cannot be interrupted, so another goroutine does it.
type patient struct {
	*io.PipeReader
	writer  *io.PipeWriter
	current func() context.Context
}

func newPatient(r io.Reader, current func() context.Context) patient {
	out, in := io.Pipe()
	go func() {
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	return patient{out, in, current}
}

func (p patient) Read(b []byte) (int, error) {
	ctx := p.current()
	if ctx.Err() != nil {
		p.writer.CloseWithError(interruption(ctx))
	}
	stop := context.AfterFunc(ctx, func() { p.writer.CloseWithError(interruption(ctx)) })
	defer stop()
	return p.PipeReader.Read(b)
}
