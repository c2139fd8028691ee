package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/reports"
)

// input is a text that a command reads: a file, a pipe or the standard input. It is
// opened only once, since a pipe can be read only once; Head shows how the text
// begins without consuming it.
type input struct {
	*histories.Plaintext
	name  string
	files []io.Closer
}

// errInterrupted reports that the command was interrupted before the text arrived.
var errInterrupted = &exitError{exitUndecided, errors.New("interrupted while reading")}

// open opens the file that an argument names, or the standard input for "-".
func open(c *cobra.Command, name string) (*input, error) {
	in := &input{name: name}
	r := c.InOrStdin()
	if name == "-" {
		in.name = reports.StandardInput
	} else {
		file, err := openFile(c.Context(), name)
		if err != nil {
			return nil, err
		}
		r, in.files = file, []io.Closer{file}
	}
	if file, ok := r.(*os.File); ok {
		info, err := file.Stat()
		switch {
		case err != nil:
			return nil, errors.Join(err, in.Close())
		case info.IsDir():
			return nil, errors.Join(fmt.Errorf("%s: expected a file, found a folder", name), in.Close())
		case !info.Mode().IsRegular():
			pipe := patient(c.Context(), file)
			r, in.files = pipe, append(in.files, pipe)
		default:
			r = interruptible{file, c.Context()}
		}
	}
	text, err := histories.Decompress(r)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", in.name, err), in.Close())
	}
	in.Plaintext = text
	return in, nil
}

// openFile opens a file. Opening a named pipe waits until a program writes to it, but
// not longer than ctx.
func openFile(ctx context.Context, name string) (*os.File, error) {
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
		return nil, fmt.Errorf("%s: %w", name, errInterrupted)
	}
}

// interruptible is a file whose reading ends when ctx is done.
type interruptible struct {
	fs.File
	ctx context.Context
}

func (f interruptible) Read(b []byte) (int, error) {
	if f.ctx.Err() != nil {
		return 0, errInterrupted
	}
	return f.File.Read(b)
}

// patient returns a reader for r whose reads wait no longer than ctx. This is for
// input that may take long to arrive, since a blocked read cannot be interrupted.
func patient(ctx context.Context, r io.Reader) io.ReadCloser {
	out, in := io.Pipe()
	go func() {
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	context.AfterFunc(ctx, func() { in.CloseWithError(errInterrupted) })
	return out
}

// Close closes the file, and leaves the standard input open.
func (in *input) Close() (err error) {
	if in.Plaintext != nil {
		in.Plaintext.Close()
	}
	for _, f := range in.files {
		err = errors.Join(err, f.Close())
	}
	return err
}

// inputs are the texts that a command reads, by name. A text that was looked at is
// kept until it is taken.
type inputs struct {
	c    *cobra.Command
	seen map[string]*input
}

// look opens an input without consuming it.
func (all *inputs) look(name string) (*input, error) {
	if in := all.seen[name]; in != nil {
		return in, nil
	}
	in, err := open(all.c, name)
	if err == nil {
		if all.seen == nil {
			all.seen = make(map[string]*input)
		}
		all.seen[name] = in
	}
	return in, err
}

// take returns an input for reading, which the caller has to close.
func (all *inputs) take(name string) (*input, error) {
	in, err := all.look(name)
	delete(all.seen, name)
	return in, err
}

// readSmall reads the whole of a text that is always small.
func readSmall(c *cobra.Command, name string) ([]byte, error) {
	in, err := open(c, name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	const most = 256 << 20
	text, err := io.ReadAll(io.LimitReader(in, most+1))
	if err == nil && len(text) > most {
		err = fmt.Errorf("the input is larger than %d MB", most>>20)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", in.name, err)
	}
	return text, nil
}
