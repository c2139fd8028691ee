package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/reports"
)

// input is a text that a command reads: a file, a pipe or the standard input. It is
// opened only once, since a pipe can be read only once; Head shows how the text
// begins without consuming it.
type input struct {
	*histories.Plaintext
	name   string
	files  []io.Closer
	isFile bool // it is a regular file, which can be opened again by its name
}

// open opens the file that an argument names, or the standard input for "-".
func open(c *cobra.Command, name string) (*input, error) { return openWithin(c, name, c.Context) }

// openWithin is like open. Reading is interrupted while the context that current returns is done.
func openWithin(c *cobra.Command, name string, current func() context.Context) (*input, error) {
	in := &input{name: name}
	r := c.InOrStdin()
	if name == "-" {
		in.name = reports.StandardInput
	} else {
		file, err := openFile(current(), name)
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
			pipe := newInterruptiblePipe(file, current)
			r, in.files = pipe, append(in.files, pipe)
		default:
			r = &interruptibleFile{File: file, current: current}
			// On some systems, opening /dev/stdin again continues where the last reader stopped.
			in.isFile = name != "-" && !strings.HasPrefix(name, "/dev/")
		}
	}
	text, err := histories.Decompress(r)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", in.name, err), in.Close())
	}
	in.Plaintext = text
	return in, nil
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
	// failed has the inputs that ran out of time while they were looked at. What a pipe had delivered
	// by then is gone, so it must not be opened again.
	failed map[string]error
	*inputTimer
}

// newInputs starts the clock for the first history. A limit of 0 means none.
func newInputs(c *cobra.Command, limit time.Duration) *inputs {
	return &inputs{c: c, seen: map[string]*input{}, failed: map[string]error{}, inputTimer: startInputTimer(c.Context(), limit)}
}

// look opens an input without consuming it.
func (all *inputs) look(name string) (*input, error) {
	if in := all.seen[name]; in != nil {
		return in, nil
	}
	if err := all.failed[name]; err != nil {
		return nil, err
	}
	in, err := openWithin(all.c, name, all.context)
	if err == nil {
		all.seen[name] = in
	} else if errors.Is(err, judge.ErrInterrupted) {
		all.failed[name] = err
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
